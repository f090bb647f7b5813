import { advice, logged, setting, type Wording } from '@quorate/text';
import { importOnce } from '@quorate/protocol/runtime';
import { DataDirectory, type Identity } from '@quorate/storage';
import type { Logger } from '@quorate/replica';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { ServerError } from '../../server-error.ts';
import type { ForceOptions } from './force-new-cluster.ts';
import { hasUnfinishedRecovery, wasRecovered } from './recovery-marks.ts';

export const importRecovery = importOnce(async () => import('./force-new-cluster.ts'));

export type RestartAloneOptions = Pick<
  ForceOptions,
  'fileSystem' | 'clock' | 'random' | 'engines' | 'signal'
> & {
  readonly configuration: Pick<ServerConfiguration, 'dataDir' | 'forceNewCluster'>;
  readonly logger: Logger;
  readonly onWaiting?: ((reason: string) => void) | undefined;
  readonly isEmbedded?: boolean | undefined;
};

/**
 * Applies the option `force-new-cluster` before the member starts: the member becomes the only member of a new cluster.
 * Does nothing if the member has not run before. Also does nothing if the last start had the option too, or follows a
 * recovery, because a forgotten option would split the member from the members that have joined since. Rejects like
 * `forceNewCluster`, or with a ServerError if a recovery is unfinished and the option is not set.
 */
export async function restartAlone(options: RestartAloneOptions): Promise<void> {
  const { configuration, fileSystem, logger, signal } = options;
  const { dataDir: path } = configuration;
  const identity = await DataDirectory.identityOf(fileSystem, path);
  if (identity === null) return;
  const isUnfinished = await hasUnfinishedRecovery(fileSystem, path);
  if (!configuration.forceNewCluster) {
    if (!isUnfinished) return;
    throw new ServerError(
      'inconsistent-data',
      advice`the recovery of ${path} did not finish: ${{ kind: 'recover' }} again`,
    );
  }
  if (isForceSpent(identity) && !isUnfinished) {
    const message = advice`${setting('force-new-cluster')} acts once, and is ignored now: omit it. For another recovery, start once without it first`;
    logger.warn(...logged({ standing: 'force-new-cluster' }, message));
    return;
  }
  const { forceNewCluster, describeBump } = await importRecovery();
  const onWaiting = (reason: Wording): void => {
    logger.warn(...logged({}, reason));
    // A server now answers its probes, so that no supervisor kills it. `openMember` must not resolve yet.
    if (options.isEmbedded !== true) options.onWaiting?.(String(reason));
  };
  const forced = await forceNewCluster({ ...options, path, onWaiting, confirm: async () => true }).catch(
    (error: unknown) => {
      throw signal?.aborted === true ? new ServerError('start-cancelled', 'the start was cancelled') : error;
    },
  );
  if (forced === null) return;
  const cluster = forced.clusterId.toString(16);
  const message = advice`this member is now the only one of the new cluster ${cluster}; omit ${setting('force-new-cluster')} at the next start. ${describeBump(forced)}`;
  logger.warn(...logged({ cluster, left: forced.members, standing: 'force-new-cluster' }, message));
}

/**
 * Whether the last start already had `force-new-cluster`, or a recovery has followed it. Earlier releases did not record
 * their starts, so without a record, any past recovery counts.
 */
export function isForceSpent(identity: Identity): boolean {
  return identity.lastStart?.wasForced ?? wasRecovered(identity);
}
