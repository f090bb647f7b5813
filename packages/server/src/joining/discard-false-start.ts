import { DataDirectory, type FileSystem } from '@quorate/storage';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import { ask, findOwn, type JoinOptions } from './join-cluster.ts';

export type FalseStartOptions = Pick<JoinOptions, 'links' | 'clock' | 'logger' | 'signal'> & {
  readonly configuration: Pick<
    ServerConfiguration,
    'dataDir' | 'initialCluster' | 'initialClusterState' | 'initialAdvertisePeerUrls'
  >;
  readonly fileSystem: FileSystem;
};

const answerTimeoutMs = 2_000;

/**
 * A member that has lost its directory first starts as a founding member, and writes a new one before the others refuse
 * it. When it is then added again and told to join, this deletes that directory.
 *
 * Two conditions make that safe. The directory is unpublished, so its member has never served a client. And a committed
 * configuration has another member at this URL that has not run yet, and does not have the directory's member any more.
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
  const isReplaced = answers.some((answer) => {
    const added = 'description' in answer ? findOwn(answer.description, peerUrl) : null;
    if (added === null || added.isVoter || added.hasStarted) return false;
    return [added.address, ...added.peers].every(({ id }) => id !== identity.memberId);
  });
  if (!isReplaced) return;
  await DataDirectory.discard(fileSystem, dataDir);
  logger.info({}, `joining as a new member: deleted what a refused start had written to ${dataDir}`);
}
