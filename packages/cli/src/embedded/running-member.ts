import { type QuorateClient, QuorateError } from '@quorate/client';
import { adviceOf, canonicalUrl } from '@quorate/protocol/internal';
import { type RunningServer, ServerError } from '@quorate/server';
import { ConfigurationError, type ServerConfiguration } from '@quorate/server/configuration';
import { readVersion } from '../version.ts';
import { checkOptions } from './check-options.ts';
import type { EmbeddedMember } from './embedded-member.ts';
import { saveMemberBackup } from './member-backup.ts';
import { MemberClient } from './member-client.ts';
import { configure } from './member-configuration.ts';
import { memberLogger } from './member-logger.ts';
import type { OpenMemberOptions } from './member-options.ts';
import { withClientTls } from './member-secret.ts';
import { MemberStart } from './member-start.ts';
import { findTrouble, stopped } from './member-trouble.ts';
import { OptionWords } from './option-words.ts';

/** Does the work of `openMember`. */
export async function startMember(given: OpenMemberOptions, surplus: unknown): Promise<EmbeddedMember> {
  const options = checkOptions('openMember', given, surplus);
  const configuration = configure(options);
  try {
    return await startConfigured(options, configuration);
  } catch (error) {
    if (!(error instanceof ServerError && error.code === 'runs-alone')) throw error;
    const canGrow = configuration.initialClusterState === 'auto' && configuration.clusterSecret !== undefined;
    if (!canGrow) throw new ConfigurationError([growingTooFast]);
    const mustMove = adviceOf(error).parts.some(
      (part) => typeof part !== 'string' && part.kind === 'move-member',
    );
    if (!mustMove) throw error;
  }
  // The member takes its address before it listens, because another that joined earlier would call it at the old one.
  const initialCluster = configuration.initialCluster.filter(({ name }) => name === configuration.name);
  const alone = { ...configuration, initialCluster, listenPeerUrls: [], listenClientUrls: [] };
  await (await startConfigured(options, alone)).close();
  return startConfigured(options, configuration);
}

async function startConfigured(
  options: OpenMemberOptions,
  configuration: ServerConfiguration,
): Promise<EmbeddedMember> {
  const { settings = {}, signal } = options;
  const words = new OptionWords(settings, configuration.initialAdvertisePeerUrls[0]);
  const start = new MemberStart(configuration, {
    logger: memberLogger(options, configuration, words),
    version: readVersion(),
    isEmbedded: true,
  });
  await start.underWay(signal).catch((error: unknown) => {
    throw words.error(error);
  });
  let member: EmbeddedMember | null = null;
  try {
    member = embed(start, configuration, await withClientTls(options, configuration), words);
    if (options.members !== undefined && start.server !== null) {
      await settleAddress(start.server, member.client, configuration);
    }
    return member;
  } catch (error) {
    await (member ?? start).close();
    throw error;
  }
}

function embed(
  start: MemberStart,
  configuration: ServerConfiguration,
  options: OpenMemberOptions,
  words: OptionWords,
): EmbeddedMember {
  const { name } = configuration;
  const ready = Promise.withResolvers<void>();
  // A program need not look at `ready`. It learns of a failure from `failed` and from its calls.
  ready.promise.catch(() => undefined);
  void start.ready.then(ready.resolve);
  let failure: Error | null = null;
  const failed = start.failed.then((error) => {
    failure = words.error(error);
    ready.reject(failure);
    return failure;
  });
  const trouble = () => {
    if (failure !== null) return stopped(failure);
    return start.waiting ?? (start.server && findTrouble(start.server, configuration, words));
  };
  const client = new MemberClient(
    { api: start, name, trouble },
    {
      ...options,
      clientUrls: configuration.advertiseClientUrls ?? start.clientUrls,
      peerUrls: configuration.initialAdvertisePeerUrls,
    },
  );
  const close = async (): Promise<void> => {
    const reason = trouble()?.cause;
    const message = `member ${name} was closed before it was ready${reason === undefined ? '' : `: it ${reason}`}`;
    ready.reject(new ServerError('start-cancelled', message));
    await client.close();
    await start.close();
  };
  return {
    client,
    ready: ready.promise,
    failed,
    get clientUrls() {
      return start.clientUrls;
    },
    get isLeader() {
      return start.server?.status().role === 'leader';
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

/** The others would bootstrap a cluster of their own, without the data of this member. */
const growingTooFast = {
  source: 'members',
  message:
    'this member is alone in its cluster so far; open it with its own address only, call client.addMember with the URL of each other member, and open those with joins: true and an empty dataDir',
};
