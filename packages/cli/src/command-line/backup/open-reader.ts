import { resolve } from 'node:path';
import { openBackupReader } from '@quorate/backup/internal/node';
import type { BackupReader } from '@quorate/backup/internal/reader';
import { usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import type { BackupOptions } from './backup-options.ts';

/** Opens and lists a backup. An option that is not given comes from the variable that a member would read. */
export function openReader(
  url: string,
  options: BackupOptions,
  { environment, directory }: Context,
  signal?: AbortSignal,
): Promise<BackupReader> {
  const given = (key: keyof BackupOptions): string | undefined => {
    const variable = environment[`QUORATE_${key.replaceAll(/[A-Z]/g, '_$&').toUpperCase()}`];
    return options[key] ?? (variable === '' ? undefined : variable);
  };
  const file = (key: keyof BackupOptions): string | undefined => {
    const path = given(key);
    return path === undefined ? undefined : resolve(directory, path);
  };
  const { cluster, chain } = options;
  if (cluster !== undefined && !/^[0-9a-f]{1,16}$/i.test(cluster)) {
    throw usageError(
      `--cluster must be an id in hexadecimal, not ${JSON.stringify(cluster)}`,
      '"quorate backup list" shows the ids.',
    );
  }
  const addressing = given('backupS3Addressing');
  if (addressing !== undefined && addressing !== 'path' && addressing !== 'host') {
    throw usageError(`QUORATE_BACKUP_S3_ADDRESSING must be path or host, not ${JSON.stringify(addressing)}`);
  }
  return openBackupReader({
    url,
    keyFile: file('backupKeyFile'),
    bucket: {
      endpoint: given('backupS3Endpoint'),
      region: given('backupS3Region'),
      addressing,
      caFile: file('backupCaFile'),
      credentialsFile: file('backupCredentialsFile'),
      environment,
    },
    clusterId: cluster === undefined ? undefined : BigInt(`0x${cluster}`),
    chain,
    signal,
  });
}
