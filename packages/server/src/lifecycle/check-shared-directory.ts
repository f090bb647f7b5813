import { type Logger, mustSearch } from '@quorate/replica';
import { DataDirectory, StorageError } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import { SystemClock } from '../platform/system-clock.ts';
import { ServerError } from '../server-error.ts';
import { backupOptionsOf, refuseOlderHistory } from './joining/refuse-older-history.ts';
import { importGuardBackups, importMemberBackup } from './load-start-code.ts';

/**
 * Does `refuseOlderHistory` for a process that is about to share a directory. Its host may lack the backup, and would
 * serve this process the empty store without any start that could be refused. Resolves to whether there was a search.
 * Rejects with a ServerError, `backup-exists` or `start-cancelled`.
 */
export async function checkSharedDirectory(
  configuration: ServerConfiguration,
  logger: Logger,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const { dataDir, continuousBackup } = configuration;
  const options = backupOptionsOf(configuration);
  if (options.length === 0 || configuration.startEmpty) return false;
  const host = {
    fileSystem: new NodeFileSystem(),
    clock: new SystemClock(),
    logger: logger.child({ component: 'backup' }),
  };
  try {
    const identity = await DataDirectory.identityOf(host.fileSystem, dataDir);
    if (identity === null || !options.some((option) => mustSearch(identity, option))) return false;
    const backup = continuousBackup && (await (await importMemberBackup()).openForReading(continuousBackup));
    const { guardBackups } = await importGuardBackups();
    const initialMembers = async (): Promise<ServerConfiguration> => configuration;
    const bootstrapGuard = guardBackups({ ...host, configuration, initialMembers, backup });
    await refuseOlderHistory(identity, { bootstrapGuard, signal });
    return true;
  } catch (error) {
    // The start of the member reports a damaged directory and a backup that cannot be opened.
    if (error instanceof StorageError || (error instanceof ServerError && error.code === 'unusable-backup'))
      return false;
    throw error;
  }
}
