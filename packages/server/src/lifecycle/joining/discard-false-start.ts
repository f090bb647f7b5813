import { findOwn, sourcesOf } from '@quorate/replica/internal';
import { DataDirectory, type FileSystem, inspectLog } from '@quorate/storage';
import { discardMember } from '@quorate/storage/internal';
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
 * A member that has lost its directory first starts as an initial member, and writes a new one before the others refuse
 * it. When it is then added again and told to join, this deletes that directory.
 *
 * Three conditions make that safe. The directory is unpublished. A committed configuration has another member at this URL
 * that has not run yet, and does not have the directory's member any more. And the directory belongs to that cluster and timeline, which
 * has all that it acknowledged, or no leader has written to it: a crash can leave a member unpublished that has served.
 * In every other case, also if nobody answers, the directory stays. Rejects with a StorageError.
 */
export async function discardFalseStart(options: FalseStartOptions): Promise<void> {
  const { configuration, fileSystem, logger } = options;
  const { dataDir, initialCluster, initialClusterState, initialAdvertisePeerUrls } = configuration;
  if (initialClusterState !== 'existing') return;
  const identity = await DataDirectory.identityOf(fileSystem, dataDir);
  if (identity?.unpublished !== true) return;
  const [peerUrl = ''] = initialAdvertisePeerUrls;
  const others = initialCluster.map((member) => member.peerUrl).filter((url) => url !== peerUrl);
  const answers = await Promise.all(others.map(async (url) => ask(url, options, { answerTimeoutMs })));
  const isUnused = sourcesOf(identity) === null && !(await hasEntriesOfLeader(fileSystem, dataDir));
  const isReplaced = answers.some((answer) => {
    if (!('description' in answer)) return false;
    if (!isUnused && answer.description.clusterId !== identity.clusterId) return false;
    if (identity.history !== undefined && answer.description.history?.id !== identity.history.id)
      return false;
    const added = findOwn(answer.description, peerUrl);
    if (added === null || added.isVoter || added.hasStarted) return false;
    return [added.address, ...added.peers].every(({ id }) => id !== identity.memberId);
  });
  if (!isReplaced) return;
  await discardMember(fileSystem, dataDir);
  logger.info({}, `joining as a new member: deleted what a refused start had written to ${dataDir}`);
}

/** Whether the log may have more than its first entry, which names the initial members. */
async function hasEntriesOfLeader(fileSystem: FileSystem, dataDir: string): Promise<boolean> {
  for await (const { type, index } of inspectLog({ fileSystem, directory: `${dataDir}/log` })) {
    if (type === 'damage' || (index ?? 0) > 1) return true;
  }
  return false;
}
