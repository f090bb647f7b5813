import { ConfigurationError } from '@quorate/server/configuration';

const variable = 'QUORATE_BACKUP_KEY_FILE';

/**
 * For a backup without a key in `settings`. Throws a `ConfigurationError` if a key is named where an embedded member does
 * not read it, because the backup would be written in clear. `where` is the function that got the options.
 */
export function refuseUnreadKey(where: string, options: object): void {
  const isInVariable = where === 'openMember' && process.env[variable] !== undefined;
  if (!isInVariable && !('backupKeyFile' in options)) return;
  const message = `is not read, so the backup would not be encrypted; write settings: { 'backup-key-file': ... }, or remove it`;
  throw new ConfigurationError([{ source: isInVariable ? variable : 'backupKeyFile', message }]);
}
