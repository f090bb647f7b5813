import { advice, logged, setting } from '@quorate/protocol/internal';
import type { Logger } from '@quorate/replica';
import { DataDirectory, type FileSystem, type Identity } from '@quorate/storage';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { forceNewCluster, wasRecovered } from './force-new-cluster.ts';

export type RestartAloneOptions = {
  readonly configuration: Pick<ServerConfiguration, 'dataDir' | 'forceNewCluster'>;
  readonly fileSystem: FileSystem;
  readonly random: { integer(bound: number): number };
  readonly logger: Logger;
};

/**
 * Applies the option `force-new-cluster` before the member starts: the member becomes the only member of a new cluster.
 * Does nothing if the member has not run before, or is alone already. Also does nothing if the last start had the
 * option too, because a forgotten option would split the member from the members that have joined since. Rejects with a
 * StorageError.
 */
export async function restartAlone(options: RestartAloneOptions): Promise<void> {
  const { configuration, fileSystem, random, logger } = options;
  if (!configuration.forceNewCluster) return;
  const identity = await DataDirectory.identityOf(fileSystem, configuration.dataDir);
  if (identity === null) return;
  if (isForceSpent(identity)) {
    const message = advice`${setting('force-new-cluster')} acts once, and is ignored now: omit it. For another recovery, start once without it first`;
    logger.warn(...logged({ standing: 'force-new-cluster' }, message));
    return;
  }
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
    ...logged({ ...fields, standing: 'force-new-cluster' }, advice`${outcome}; omit it at the next start`),
  );
}

/**
 * Whether the last start already had `force-new-cluster`. Earlier releases did not record their starts, so without a
 * record, any past recovery counts.
 */
export function isForceSpent(identity: Identity): boolean {
  return identity.lastStart?.wasForced ?? wasRecovered(identity);
}
