import { parseBucketUrl } from '@quorate/backup/bucket-url';
import { advice, nearestName, setting, type Wording } from '@quorate/text';
import type { Problem } from './configuration-error.ts';
import { findValue, type GivenValues } from './given-values.ts';
import { isInside } from './is-inside.ts';
import { environmentVariableOf } from './option.ts';
import { options, type StatedOptions } from './options.ts';

const url = setting(options.backupUrl);
const dir = setting(options.backupDir);
const key = setting(options.backupKeyFile);

/** Refuses a backup that would be written in clear although a key was named, or that would be lost. */
export function unsafeBackupProblems(
  stated: StatedOptions,
  dataDir: string,
  given: GivenValues,
): readonly Problem[] {
  if (stated.backupUrl === undefined && stated.backupDir === undefined) return [];
  const conflicts = misplaced(stated, dataDir).map((message) => ({ source: null, message }));
  return [...unusedKey(stated, given), ...emptyLimits(stated, given), ...conflicts];
}

function unusedKey({ backupUrl, backupKeyFile }: StatedOptions, given: GivenValues): readonly Problem[] {
  if (backupKeyFile !== undefined) {
    const message = advice`${key} encrypts only ${url}, so the snapshots in ${dir} would not be encrypted; back up to ${url}, such as file:///FOLDER, or leave out the key`;
    return backupUrl === undefined ? [{ source: null, message }] : [];
  }
  const empty = findValue(options.backupKeyFile.name, given);
  if (empty !== null) {
    const message =
      'has no value, so the backup would not be encrypted; give the path of the key file, or leave the option out for a backup without encryption';
    return [{ source: empty.source, message }];
  }
  const message = `is no option, so the backup would not be encrypted; give the path of the key file as ${environmentVariableOf(options.backupKeyFile)}, or unset this variable`;
  return Object.keys(given.environment)
    .filter((variable) => given.environment[variable] !== undefined && resemblesKeyVariable(variable))
    .map((source) => ({ source, message }));
}

/** An unset variable must not bring back a default that deletes older backups. */
function emptyLimits(stated: StatedOptions, given: GivenValues): readonly Problem[] {
  const limits = [
    ['backupUrl', 'backupRetention', 'backups older than 7 days'],
    ['backupDir', 'backupKeep', `all but ${options.backupKeep.default} snapshots`],
  ] as const;
  return limits.flatMap(([backup, limit, lost]) => {
    const found = findValue(options[limit].name, given);
    if (found === null || stated[backup] === undefined || stated[limit] !== undefined) return [];
    const message = `has no value, so ${lost} would be deleted; give a value, or leave the option out`;
    return [{ source: found.source, message }];
  });
}

/** Kubernetes sets such variables for each service, also for one called `quorate-backup-key`. */
export const serviceVariable = /_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT(_\d+_.+)?)$/;

export function resemblesKeyVariable(variable: string): boolean {
  if (serviceVariable.test(variable)) return false;
  // `trim` also removes the byte order mark of an environment file.
  const name = variable.trim().replace(/^ETCD_/, 'QUORATE_');
  if (/^QUORATE_BACKUP_(ENCRYPTION_)?KEY(_|$)/i.test(name)) return true;
  const names = Object.values(options).map((option) => `quorate-${option.name}`);
  return nearestName(name, names) === `quorate-${options.backupKeyFile.name}`;
}

function misplaced(
  { backupUrl, backupDir, backupKeyFile }: StatedOptions,
  dataDir: string,
): readonly Wording[] {
  const location = backupUrl === undefined ? null : parseBucketUrl(backupUrl);
  const folder = location?.kind === 'folder' ? location.path : undefined;
  const paths = [
    [url, folder],
    [dir, backupDir],
    [key, backupKeyFile],
  ] as const;
  const messages = paths
    .filter(([, path]) => path !== undefined && isInside(path, dataDir))
    .map(
      ([name]) =>
        advice`${name} is inside ${setting(options.dataDir)}, and would be lost with it; move it out of that directory, best to another disk`,
    );
  if (backupKeyFile !== undefined && folder !== undefined && isInside(backupKeyFile, folder)) {
    messages.push(
      advice`${key} is inside ${url}, so whoever has the backup could read it; move the key out of that folder`,
    );
  }
  if (/^\w{2,}:\/\//.test(backupDir ?? ''))
    messages.push(advice`${dir} takes a local path; give a URL as ${url}`);
  return messages;
}
