import { isFalseStart, sourcesOf } from '@quorate/replica';
import { DataDirectory, discardMember, type FileSystem, inspectLog } from '@quorate/storage';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { ask, type AskOptions } from './ask-member.ts';

export type FalseStartOptions = Pick<AskOptions, 'links' | 'clock' | 'logger' | 'signal'> & {
  readonly configuration: Pick<
    ServerConfiguration,
    'dataDir' | 'initialCluster' | 'initialClusterState' | 'initialAdvertisePeerUrls'
  >;
  readonly fileSystem: FileSystem;
};

const answerTimeoutMs = 2_000;

/**
 * Deletes the data directory if it is left over from a false start (see `isFalseStart`). In a false start, a wiped
 * member creates the directory under its old member id. The member then stops, because a peer reports that this id has
 * run before. Later the member is added again under a new id.
 *
 * Rejects with a StorageError if a storage operation fails.
 */
export async function discardFalseStart(options: FalseStartOptions): Promise<void> {
  const { configuration, fileSystem, logger } = options;
  const { dataDir, initialCluster, initialClusterState: state, initialAdvertisePeerUrls } = configuration;
  // `isFalseStart` also checks the option `initial-cluster-state` and the flag `unpublished`. Check both early, so that
  // a normal start does not have to ask the peers or read the log.
  if (state !== 'existing') return;
  const identity = await DataDirectory.identityOf(fileSystem, dataDir);
  if (identity?.unpublished !== true) return;
  const [peerUrl = ''] = initialAdvertisePeerUrls;
  const others = initialCluster.map((member) => member.peerUrl).filter((url) => url !== peerUrl);
  const asked = await Promise.all(others.map(async (url) => ask(url, options, { answerTimeoutMs })));
  const isLogUnused = sourcesOf(identity) === null && !(await hasEntriesOfLeader(fileSystem, dataDir));
  if (!isFalseStart({ state, peerUrl, identity, isLogUnused, asked })) return;
  await discardMember(fileSystem, dataDir);
  logger.info({}, `joining as a new member: deleted what a refused start had written to ${dataDir}`);
}

/**
 * Whether the log is damaged, or has an entry after the first one. The first entry only names the initial members.
 */
async function hasEntriesOfLeader(fileSystem: FileSystem, dataDir: string): Promise<boolean> {
  for await (const { type, index } of inspectLog({ fileSystem, directory: `${dataDir}/log` })) {
    if (type === 'damage' || (index ?? 0) > 1) return true;
  }
  return false;
}
