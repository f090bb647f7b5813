import { type Credentials, type QuorateClient, QuorateError } from '@quorate/client';
import { canonicalUrl } from '@quorate/text';
import type { RunningServer } from '@quorate/server';
import type { ServerConfiguration } from '@quorate/server/configuration';
import type { EmbeddedMember } from './embedded-member.ts';
import { LocalConnection } from './local-client.ts';
import { type MemberSource, toHandle } from './member-handle.ts';
import type { OpenMemberOptions } from './member-options.ts';
import { withClientTls } from './member-secret.ts';
import type { StartingServer } from './starting-server.ts';

/** Gives a member that runs in this thread its client. If it rejects, the caller must close the member. */
export async function openLocalHandle(
  start: StartingServer,
  source: Omit<MemberSource, 'connect'>,
  options: OpenMemberOptions,
  configuration: ServerConfiguration,
): Promise<EmbeddedMember> {
  const local = { api: start, name: configuration.name, trouble: () => source.trouble() };
  const connect = (credentials: Credentials): LocalConnection => new LocalConnection(local, credentials);
  const member = toHandle({ ...source, connect }, await withClientTls(options, configuration), configuration);
  if (options.members === undefined || start.server === null) return member;
  await settleAddress(start.server, member.client, configuration).catch(async (error: unknown) => {
    await member.client.close();
    throw error;
  });
  return member;
}

/** Updates the peer URL of a single-member cluster to the one in its options, so that a second member can reach it. */
async function settleAddress(
  server: RunningServer,
  client: QuorateClient,
  { initialAdvertisePeerUrls: peerUrls }: ServerConfiguration,
): Promise<void> {
  const { memberId, configuration } = server.status();
  const [own, ...others] = configuration.addresses;
  if (own?.id !== memberId || others.length > 0) return;
  if (own.peerUrls.map(canonicalUrl).join() === peerUrls.join()) return;
  await client.updateMember(memberId, peerUrls).catch((error: unknown) => {
    if (!(error instanceof QuorateError && error.code === 'permission-denied')) throw error;
    const { message, stack = '' } = error;
    error.message += `: this member must change its address to ${peerUrls.join()}, so open it once with a user that has the role root`;
    error.stack = stack.replace(message, () => error.message);
    throw error;
  });
}
