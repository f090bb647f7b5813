import { advice, logged, setting } from '@quorate/protocol/internal';
import type { Logger } from '@quorate/replica';
import { DataDirectory, type FileSystem } from '@quorate/storage';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { forceNewCluster } from './force-new-cluster.ts';

export type RestartAloneOptions = {
  readonly configuration: Pick<ServerConfiguration, 'dataDir' | 'forceNewCluster'>;
  readonly fileSystem: FileSystem;
  readonly random: { integer(bound: number): number };
  readonly logger: Logger;
};

/**
 * Executes the option `force-new-cluster` before the member starts: it becomes the only member of a new cluster. Does
 * nothing if the member has not run before, or if it is alone already. Rejects with a StorageError.
 */
export async function restartAlone(options: RestartAloneOptions): Promise<void> {
  const { configuration, fileSystem, random, logger } = options;
  if (!configuration.forceNewCluster) return;
  if ((await DataDirectory.identityOf(fileSystem, configuration.dataDir)) === null) return;
  const forced = await forceNewCluster({
    fileSystem,
    path: configuration.dataDir,
    random,
    confirm: async ({ members }) => members.length > 1,
  });
  const fields = forced === null ? {} : { cluster: forced.clusterId.toString(16), left: forced.members };
  const outcome =
    forced === null
      ? advice`${setting('force-new-cluster')} has nothing to do`
      : `this member is now the only one of the new cluster ${forced.clusterId.toString(16)}`;
  logger.warn(
    ...logged(
      fields,
      advice`${outcome}; omit it at the next start, which would otherwise drop members that have joined`,
    ),
  );
}
