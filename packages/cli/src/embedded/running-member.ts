import type { QuorateClient } from '@quorate/client';
import { type RunningServer, ServerError, startServer } from '@quorate/server';
import { ConfigurationError, type ServerConfiguration } from '@quorate/server/configuration';
import { readVersion } from '../version.ts';
import { checkOptions } from './check-options.ts';
import type { EmbeddedMember } from './embedded-member.ts';
import { saveMemberBackup } from './member-backup.ts';
import { MemberClient } from './member-client.ts';
import { configure } from './member-configuration.ts';
import { memberLogger } from './member-logger.ts';
import type { OpenMemberOptions } from './member-options.ts';
import { findTrouble, stopped } from './member-trouble.ts';
import { OptionWords } from './option-words.ts';

/** Does the work of `openMember`. */
export async function startMember(given: OpenMemberOptions, surplus: unknown): Promise<EmbeddedMember> {
  const options = checkOptions('openMember', given, surplus);
  const configuration = configure(options);
  const { settings = {}, signal } = options;
  const words = new OptionWords(settings, configuration.initialAdvertisePeerUrls[0]);
  const server = await startServer(configuration, {
    logger: memberLogger(options, configuration, words),
    version: readVersion(),
    isEmbedded: true,
    ...(signal === undefined ? {} : { signal }),
  }).catch((error: unknown) => {
    throw words.error(error);
  });
  let member: EmbeddedMember | null = null;
  try {
    member = embed(server, configuration, options, words);
    if (options.members !== undefined) await settleAddress(server, member.client, configuration);
    return member;
  } catch (error) {
    await (member ?? server).close();
    throw error;
  }
}

function embed(
  server: RunningServer,
  configuration: ServerConfiguration,
  options: OpenMemberOptions,
  words: OptionWords,
): EmbeddedMember {
  const { name } = configuration;
  const ready = Promise.withResolvers<void>();
  // A program need not look at `ready`. It learns of a failure from `failed` and from its calls.
  ready.promise.catch(() => undefined);
  void server.ready.then(ready.resolve);
  let failure: Error | null = null;
  const failed = server.failed.then((error) => {
    failure = words.error(error);
    ready.reject(failure);
    return failure;
  });
  const trouble = () => (failure === null ? findTrouble(server, configuration, words) : stopped(failure));
  const client = new MemberClient(
    { api: server, name, trouble },
    {
      ...options,
      clientUrls: configuration.advertiseClientUrls ?? server.clientUrls,
      peerUrls: configuration.initialAdvertisePeerUrls,
    },
  );
  const close = async (): Promise<void> => {
    const reason = trouble()?.cause;
    const message = `member ${name} was closed before it was ready${reason === undefined ? '' : `: it ${reason}`}`;
    ready.reject(new ServerError('start-cancelled', message));
    await client.close();
    await server.close();
  };
  return {
    client,
    ready: ready.promise,
    failed,
    get clientUrls() {
      return server.clientUrls;
    },
    get isLeader() {
      return server.status().role === 'leader';
    },
    saveBackup: async (file) => saveMemberBackup(client, file),
    close,
    [Symbol.asyncDispose]: close,
  };
}

/** Lets a member that is alone in its cluster take the address in its options, so that a second one can reach it. */
async function settleAddress(
  server: RunningServer,
  client: QuorateClient,
  { initialCluster, initialAdvertisePeerUrls: peerUrls }: ServerConfiguration,
): Promise<void> {
  const { memberId, configuration } = server.status();
  const [own, ...others] = configuration.addresses;
  if (own?.id !== memberId || others.length > 0) return;
  if (initialCluster.length > 1) throw new ConfigurationError([growingTooFast]);
  if (own.peerUrls.join() !== peerUrls.join()) await client.updateMember(memberId, peerUrls);
}

/** The others would found a cluster of their own, without the data of this member. */
const growingTooFast = {
  source: 'members',
  message:
    'this member is alone in its cluster so far; open it with its own address only, call client.addMember with the URL of each other member, and open those with joins: true and an empty dataDir',
};
