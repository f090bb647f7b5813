import { advice, carryAdvice, flag, joinAdvice } from '@quorate/text';
import { DataDirectory, type FileSystem, StorageError } from '@quorate/storage';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';

/**
 * If `error` says that the data directory belongs to another member or cluster, returns a new error that names the
 * option which has changed, and says how to fix that. Returns any other error unchanged.
 */
export async function nameTheDifference(
  error: unknown,
  { name, dataDir, initialClusterToken: token }: ServerConfiguration,
  fileSystem: FileSystem,
): Promise<unknown> {
  if (!(error instanceof StorageError) || (error.code !== 'wrong-cluster' && error.code !== 'wrong-member'))
    return error;
  const found = await DataDirectory.identityOf(fileSystem, dataDir);
  if (found === null) return error;
  const differences = [
    ...(found.name === name ? [] : [advice`${flag('name')} was ${found.name} and is now ${name}`]),
    ...(found.token === undefined || found.token === token
      ? []
      : [advice`${flag('initial-cluster-token')} was ${found.token} and is now ${token}`]),
  ];
  // `differences` can be empty, because earlier releases did not store `initial-cluster-token` in the data directory.
  // In that case, either that option or `initial-cluster` may have changed, so the message names both.
  const difference =
    differences.length > 0
      ? joinAdvice(differences, ', ')
      : advice`${flag('initial-cluster-token')} or ${flag('initial-cluster')} has changed`;
  const remedy =
    found.name === name
      ? 'change that back, or choose another data directory'
      : advice`${{ kind: 'keep-name', name: found.name }}`;
  const message = advice`${error.reason}: ${difference}; ${remedy}`;
  return carryAdvice(
    new StorageError(error.code, String(message), error.file === null ? {} : { file: error.file }),
    message,
  );
}
