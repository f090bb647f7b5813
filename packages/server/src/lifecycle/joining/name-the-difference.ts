import { DataDirectory, type FileSystem, StorageError } from '@quorate/storage';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';

/**
 * Replaces the advice in the error of a data directory that belongs to another member: it names the option that differs.
 * Returns any other error unchanged.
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
    ...(found.name === name ? [] : [`--name was ${found.name} and is now ${name}`]),
    ...((found.token ?? token) === token
      ? []
      : [`--initial-cluster-token was ${found.token} and is now ${token}`]),
  ];
  // Old directories do not have the token.
  const difference = differences.join(', ') || '--initial-cluster-token or --initial-cluster has changed';
  const owners = error.message.slice(0, error.message.lastIndexOf(': '));
  return new StorageError(
    error.code,
    `${owners}: ${difference}; change that back, or choose another data directory`,
    {
      ...(error.file === null ? {} : { file: error.file }),
    },
  );
}
