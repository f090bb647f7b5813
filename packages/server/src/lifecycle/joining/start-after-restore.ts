import { advice, flags } from '@quorate/text';
import { defaultStartLimits, type Joined } from '@quorate/replica';
import { abandonRestore, type FileSystem } from '@quorate/storage';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { ServerError } from '../../server-error.ts';
import { removeScratchFolders } from '../killed-restore.ts';
import { ask } from './ask-member.ts';
import { bootstrapOrJoin, type BootstrapOrJoinOptions } from './bootstrap-or-join.ts';

type Options = Omit<BootstrapOrJoinOptions, 'configuration'> & {
  readonly configuration: ServerConfiguration;
  readonly fileSystem: FileSystem;
};

/**
 * Like `bootstrapOrJoin`, for a data directory in which a restore did not finish. The caller must have locked the
 * directory.
 *
 * The member may join a running cluster, because that cluster has the data. The member may bootstrap an empty cluster
 * only with the option `start-empty`. Without that option, this function rejects with `backup-exists` instead of
 * bootstrapping. An application that handles `backup-exists` by restoring its backup will then redo the restore. The
 * files of the unfinished restore are deleted only if the member starts.
 */
export async function startAfterUnfinishedRestore(options: Options): Promise<Joined | null> {
  const { configuration, fileSystem, logger } = options;
  const { dataDir, startEmpty } = configuration;
  // Refuse now, before `bootstrapOrJoin` begins to answer the inquiries of peers. This process would tell the peers
  // that it has no data, and peers without data could then bootstrap an empty cluster.
  if (!startEmpty && !(await findsCluster(options))) throw refusal(dataDir);
  const joined = await bootstrapOrJoin(options);
  if (joined === null && !startEmpty) throw refusal(dataDir);
  await removeScratchFolders(dataDir);
  await abandonRestore(fileSystem, dataDir);
  logger.warn({}, `deleted the files of an unfinished restore in ${dataDir}, and starts without them`);
  return joined;
}

/** Whether any other member in `initialCluster` already runs in a cluster, or is still loading its restored data. */
async function findsCluster(options: Options): Promise<boolean> {
  const { name, initialCluster } = options.configuration;
  const others = initialCluster.filter((member) => member.name !== name);
  const answers = await Promise.all(
    others.map(async ({ peerUrl }) => ask(peerUrl, options, defaultStartLimits)),
  );
  return answers.some(
    (answer) =>
      'description' in answer &&
      (answer.description.committed !== null || answer.description.restoredFrom !== undefined),
  );
}

function refusal(dataDir: string): ServerError {
  return new ServerError(
    'backup-exists',
    advice`a restore into ${dataDir} did not finish, so this member has no data and would bootstrap an empty cluster. Repeat the restore with the same arguments: it removes what the first run has left. To start empty on purpose, delete that directory, or start the member once with ${flags({ 'start-empty': true })}`,
  );
}
