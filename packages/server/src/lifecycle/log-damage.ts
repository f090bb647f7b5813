import { DataDirectory, type FileSystem, StorageError } from '@quorate/storage';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';

/**
 * Adds to the error of a damaged log the commands that replace the member. A damaged log is not repaired: it may lack
 * votes and acknowledged entries, and a member that continues without them could break the cluster's guarantees
 * (docs/decisions/0011). Returns any other error unchanged.
 */
export async function withReplacement(
  error: unknown,
  { name, dataDir, initialAdvertisePeerUrls, initialCluster }: ServerConfiguration,
  fileSystem: FileSystem,
): Promise<unknown> {
  if (!(error instanceof StorageError) || error.code !== 'damaged' || initialCluster.length < 2) return error;
  const identity = await DataDirectory.identityOf(fileSystem, dataDir).catch(() => null);
  if (identity === null) return error;
  const { file, offset, reason } = error;
  const [peerUrl = ''] = initialAdvertisePeerUrls;
  const message = `${error.message}. With the endpoints of the other members: quorate member remove ${identity.memberId.toString(16)}; quorate member add ${name} --peer-url ${peerUrl}; then start this member with an empty --data-dir and --initial-cluster-state existing`;
  return new StorageError('damaged', message, {
    ...(file === null ? {} : { file }),
    ...(offset === null ? {} : { offset }),
    reason,
    cause: error,
  });
}
