import { advice, carryAdvice } from '@quorate/text';
import { DataDirectory, type FileSystem, StorageError } from '@quorate/storage';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';

/**
 * If `error` reports a damaged log, adds the commands that replace the member. Returns any other error unchanged.
 *
 * A damaged log is not repaired. It may lack votes and acknowledged entries, and a member that continues without them
 * could break the cluster's guarantees (docs/decisions/0011).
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
  const message = advice`${error.message}. ${{ kind: 'replace-member', id: identity.memberId.toString(16), name, peerUrl }}`;
  const damage = new StorageError('damaged', String(message), {
    ...(file === null ? {} : { file }),
    ...(offset === null ? {} : { offset }),
    reason,
    cause: error,
  });
  return carryAdvice(damage, message);
}
