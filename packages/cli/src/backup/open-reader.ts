import { resolve } from 'node:path';
import { openBackupReader } from '@quorate/backup/node';
import type { BackupReader } from '@quorate/backup/reader';
import { ConfigurationError, type ServerConfiguration } from '@quorate/server/configuration';
import { bucketOptions } from '@quorate/server/bucket-options';
import { usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { flagsOf, readConfiguration } from '../serve/read-configuration.ts';
import type { BackupOptions } from './backup-options.ts';

/** The flags of a member that would write to this URL. */
export function backupFlags(url: string, options: BackupOptions): readonly string[] {
  const bucketKeys = Object.keys(bucketOptions) as (keyof typeof bucketOptions)[];
  return [`--backup-url=${url}`, ...flagsOf(options, ['configFile', 'backupKeyFile', ...bucketKeys])];
}

/** Without a configuration file, the other variables of a member need not be complete. */
function configure(url: string, options: BackupOptions, context: Context): ServerConfiguration {
  const hasFile = (options.configFile ?? context.environment['QUORATE_CONFIG_FILE'] ?? '') !== '';
  const variables = Object.entries(context.environment).filter(
    ([name]) => hasFile || name.startsWith('QUORATE_BACKUP_'),
  );
  const own = { ...context, environment: Object.fromEntries(variables) };
  try {
    const { configuration, warnings } = readConfiguration(backupFlags(url, options), own, {
      isForAnyMember: true,
    });
    for (const warning of warnings) context.stderr.write(`quorate: warning: ${warning}\n`);
    return configuration;
  } catch (error) {
    if (!(error instanceof ConfigurationError) || !hasFile || options.configFile !== undefined) throw error;
    // The file may be complete only with the member's flags, or readable only by its user.
    const configuration = configure(url, { ...options, configFile: '' }, context);
    context.stderr.write(`quorate: warning: QUORATE_CONFIG_FILE is not used: ${error.message}\n`);
    return configuration;
  }
}

/**
 * Opens and lists a backup, with the key and the bucket options that a member would have. A restore gives the `member` that it
 * creates: the state is then built in its data directory, so that it needs no other writable folder.
 */
export function openReader(
  url: string,
  options: BackupOptions,
  context: Context,
  signal?: AbortSignal,
  member?: ServerConfiguration,
): Promise<BackupReader> {
  const { continuousBackup } = member ?? configure(url, options, context);
  const { environment, directory } = context;
  const { keyFile, bucket } = continuousBackup ?? {};
  const file = (path: string | null = null): string | undefined =>
    path === null ? undefined : resolve(directory, path);
  const { cluster, chain } = options;
  if (cluster !== undefined && !/^[0-9a-f]{1,16}$/i.test(cluster)) {
    throw usageError(
      `--cluster must be an id in hexadecimal, not ${JSON.stringify(cluster)}`,
      '"quorate backup list" shows the ids.',
    );
  }
  return openBackupReader({
    url,
    keyFile: file(keyFile),
    bucket: {
      ...bucket,
      caFile: file(bucket?.caFile),
      credentialsFile: file(bucket?.credentialsFile),
      environment,
    },
    clusterId: cluster === undefined ? undefined : BigInt(`0x${cluster}`),
    chain,
    scratchDirectory: file(member?.dataDir),
    signal,
  });
}
