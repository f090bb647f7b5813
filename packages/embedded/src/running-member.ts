import { importOnce } from '@quorate/protocol/runtime';
import { ServerError } from '@quorate/server';
import { ConfigurationError, type ServerConfiguration } from '@quorate/server/configuration';
import type { DirectoryHost } from '@quorate/server/directory-host';
import { readVersion } from './version.ts';
import type { EmbeddedMember } from './embedded-member.ts';
import type { MemberSource } from './member-handle.ts';
import { memberLogger } from './member-logger.ts';
import type { OpenMemberOptions } from './member-options.ts';
import { findTrouble, stopped, type Trouble } from './member-trouble.ts';
import { OptionWords } from './option-words.ts';
import { StartingServer } from './starting-server.ts';

/** A member that runs in this process. */
export type RunningMember = Omit<MemberSource, 'connect'> & {
  /** Null for the host of a shared directory, unless `needsOwnClient`. */
  readonly member: EmbeddedMember | null;
};

/** The client is a quarter of the code, which the thread of a member can mostly do without. */
export const importLocalHandle = importOnce(async () => import('./local-handle.ts'));

/** Whether the host of a shared directory needs a client at its start, to update the member's address. */
export function needsOwnClient({ members }: OpenMemberOptions): boolean {
  return members !== undefined;
}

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
  await (await startConfigured(options, alone, host)).close();
  return startConfigured(options, configuration, host);
}

async function startConfigured(
  options: OpenMemberOptions,
  configuration: ServerConfiguration,
  directoryHost: DirectoryHost | undefined,
): Promise<RunningMember> {
  const { settings = {}, signal } = options;
  const handles = directoryHost === undefined || needsOwnClient(options) ? await importLocalHandle() : null;
  const words = new OptionWords(settings, configuration.initialAdvertisePeerUrls[0]);
  const start = new StartingServer(configuration, {
    logger: memberLogger(options, configuration, words),
    version: readVersion(),
    isEmbedded: true,
    directoryHost,
  });
  await start.underWay(signal).catch((error: unknown) => {
    throw words.error(error);
  });
  const source = sourceOf(start, configuration, words);
  try {
    const member = (await handles?.openLocalHandle(start, source, options, configuration)) ?? null;
    return { ...source, member, close: async () => (member ?? source).close() };
  } catch (error) {
    // What has failed the start may fail the close too, and that error must not replace the cause.
    await Promise.allSettled([start.close()]);
    throw error;
  }
}

function sourceOf(
  start: StartingServer,
  configuration: ServerConfiguration,
  words: OptionWords,
): Omit<MemberSource, 'connect'> {
  let failure: Error | null = null;
  const trouble = (): Trouble | null => {
    if (failure !== null) return stopped(failure);
    return start.waiting ?? (start.server && findTrouble(start.server, configuration, words));
  };
  return {
    ready: start.ready,
    failed: start.failed.then((error) => (failure = words.error(error))),
    trouble,
    clientUrls: () => start.clientUrls,
    isLeader: () => start.server?.status().role === 'leader',
    metrics: async () => start.server?.readMetrics() ?? null,
    close: async () => start.close(),
  };
}

/** Prevents split brain: the other listed members would bootstrap a cluster of their own, without this member's data. */
const growingTooFast = {
  source: 'members',
  message:
    'this member is alone in its cluster so far; open it with its own address only, call client.addMember with the URL of each other member, and open those with joins: true and an empty dataDir',
};
