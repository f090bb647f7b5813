import { type QuorateClient, QuorateError } from '@quorate/client';
import { canonicalUrl } from '@quorate/protocol/internal';
import { type RunningServer, ServerError } from '@quorate/server';
import { ConfigurationError, type ServerConfiguration } from '@quorate/server/configuration';
import type { DirectoryHost } from '@quorate/server/internal/directory-host';
import { readVersion } from '../version.ts';
import type { EmbeddedMember } from './embedded-member.ts';
import { LocalConnection } from './local-client.ts';
import { type MemberSource, toHandle } from './member-handle.ts';
import { memberLogger } from './member-logger.ts';
import type { OpenMemberOptions } from './member-options.ts';
import { withClientTls } from './member-secret.ts';
import { MemberStart } from './member-start.ts';
import { findTrouble, stopped, type Trouble } from './member-trouble.ts';
import { OptionWords } from './option-words.ts';

/** A member that runs in this process. */
export type RunningMember = { readonly member: EmbeddedMember; trouble(): Trouble | null };

/** Starts the member in this process. Resolves and rejects like `openMember`. */
export async function runMember(
  options: OpenMemberOptions,
  configuration: ServerConfiguration,
  host?: DirectoryHost,
): Promise<RunningMember> {
  try {
    return await startConfigured(options, configuration, host);
  } catch (error) {
    if (!(error instanceof ServerError && error.code === 'runs-alone')) throw error;
    const canGrow = configuration.initialClusterState === 'auto' && configuration.clusterSecret !== undefined;
    if (!canGrow) throw new ConfigurationError([growingTooFast]);
    if (error.hasOutdatedPeerUrl !== true) throw error;
  }
  // Start once without listening, to update the member's peer URL in its log. A peer that joined before that would
  // connect to the old URL.
  const initialCluster = configuration.initialCluster.filter(({ name }) => name === configuration.name);
  const alone = { ...configuration, initialCluster, listenPeerUrls: [], listenClientUrls: [] };
  await (await startConfigured(options, alone, host)).member.close();
  return startConfigured(options, configuration, host);
}

async function startConfigured(
  options: OpenMemberOptions,
  configuration: ServerConfiguration,
  directoryHost: DirectoryHost | undefined,
): Promise<RunningMember> {
  const { settings = {}, signal } = options;
  const words = new OptionWords(settings, configuration.initialAdvertisePeerUrls[0]);
  const start = new MemberStart(configuration, {
    logger: memberLogger(options, configuration, words),
    version: readVersion(),
    isEmbedded: true,
    directoryHost,
  });
  await start.underWay(signal).catch((error: unknown) => {
    throw words.error(error);
  });
  let member: EmbeddedMember | null = null;
  try {
    const source = sourceOf(start, configuration, words);
    member = toHandle(source, await withClientTls(options, configuration), configuration);
    if (options.members !== undefined && start.server !== null) {
      await settleAddress(start.server, member.client, configuration);
    }
    return { member, trouble: () => source.trouble() };
  } catch (error) {
    // What has failed the start may fail the close too, and that error must not replace the cause.
    await Promise.allSettled([(member ?? start).close()]);
    throw error;
  }
}

function sourceOf(start: MemberStart, configuration: ServerConfiguration, words: OptionWords): MemberSource {
  let failure: Error | null = null;
  const trouble = (): Trouble | null => {
    if (failure !== null) return stopped(failure);
    return start.waiting ?? (start.server && findTrouble(start.server, configuration, words));
  };
  const local = { api: start, name: configuration.name, trouble };
  return {
    ready: start.ready,
    failed: start.failed.then((error) => (failure = words.error(error))),
    trouble,
    connect: (credentials) => new LocalConnection(local, credentials),
    clientUrls: () => start.clientUrls,
    isLeader: () => start.server?.status().role === 'leader',
    close: async () => start.close(),
  };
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

/** Prevents split brain: the other listed members would bootstrap a cluster of their own, without this member's data. */
const growingTooFast = {
  source: 'members',
  message:
    'this member is alone in its cluster so far; open it with its own address only, call client.addMember with the URL of each other member, and open those with joins: true and an empty dataDir',
};
