import { advice, setting, type Wording } from '@quorate/text';
import { defaultBackupLimits } from '@quorate/replica/backup-options';
import { parseBucketUrl } from '@quorate/backup/bucket-url';
import {
  type BucketOptions,
  type BucketOptionValues,
  bucketOptions,
  bucketUrl,
  toBucketOptions,
} from './bucket-options.ts';
import { MalformedValue } from './configuration-error.ts';
import { formatDuration, parseDuration } from './duration.ts';
import { derivedOption, option } from './option.ts';
import { duration, text, textual } from './value-type.ts';

const dayMs = 24 * 60 * 60 * 1000;

/** The options of a member for the continuous backup. */
export const continuousBackupOptions = {
  backupUrl: derivedOption({
    name: 'backup-url',
    type: bucketUrl,
    derivedDefault: 'none: there is no continuous backup',
    summary: 'Continuously backs up all changes to this folder or S3 bucket.',
    reason:
      'Give all members the same backup options, because the current leader writes [the backup](../operating/backup.md). All members must therefore share a folder.',
  }),
  backupKeyFile: derivedOption({
    name: 'backup-key-file',
    type: text('FILE'),
    derivedDefault: 'none: the backup is not encrypted',
    summary: 'Encrypts and authenticates the continuous backup with the key in this file.',
    reason:
      'Make one with `openssl rand -hex 32`. Keep a copy away from the members: nothing can be restored without it.',
  }),
  backupRetention: option({
    name: 'backup-retention',
    type: textual({
      description: 'time such as `36h` or `30d`, 1m to 3650d',
      placeholder: 'TIME',
      parseText: parseRetention,
      format: (ms) => (ms % dayMs === 0 ? `${ms / dayMs}d` : formatDuration(ms)),
    }),
    default: 7 * dayMs,
    mayBeEmpty: true,
    summary: 'Sets how far back a point-in-time restore from `backup-url` can go.',
    reason: 'Older objects are removed. The newest state is kept whatever its age.',
  }),
  backupUploadInterval: option({
    name: 'backup-upload-interval',
    type: duration({ minMs: 1000, maxMs: 60 * 60 * 1000 }),
    default: defaultBackupLimits.segmentEveryMs,
    mayBeEmpty: true,
    summary: 'Sets the time between two uploads of changes to `backup-url`.',
    reason:
      'A longer one costs fewer requests. If the cluster is lost, so are the writes since the last upload.',
  }),
  ...bucketOptions,
};

/** A number without a unit is refused: if a value meant as days were read as seconds, backups would expire early. */
function parseRetention(value: string): number {
  const ms = /[a-z]/.test(value) ? parseDuration(value.trim().replace('d+', 'd'), 's') : Number.NaN;
  if (ms >= 60_000 && ms <= 3_650 * dayMs) return ms;
  throw new MalformedValue(`"${value}" is no time of 1m to 3650d; write it with a unit, as 36h or 30d`);
}

type StatedBackup = BucketOptionValues & {
  readonly backupUrl?: string;
  readonly backupKeyFile?: string;
  readonly backupRetention?: number;
  readonly backupUploadInterval?: number;
  readonly backupDir?: string;
};

/** Where and how a member keeps the continuous backup. It holds the paths of secret files, but no secrets. */
export type ContinuousBackup = {
  readonly url: string;
  readonly keyFile: string | null;
  readonly retentionMs: number;
  /** The time between two uploads of changes. */
  readonly uploadIntervalMs: number;
  readonly bucket: BucketOptions;
};

export function continuousBackupOf(
  stated: StatedBackup & { readonly backupRetention: number; readonly backupUploadInterval: number },
): ContinuousBackup | undefined {
  if (stated.backupUrl === undefined) return undefined;
  return {
    url: stated.backupUrl,
    keyFile: stated.backupKeyFile ?? null,
    retentionMs: stated.backupRetention,
    uploadIntervalMs: stated.backupUploadInterval,
    bucket: toBucketOptions(stated, undefined),
  };
}

/**
 * The warning about an option with an empty value. That is not an error, because templates also use an empty value to
 * mean the default.
 */
export function emptyBackupOption(name: string, url: string | undefined): string {
  const kind = url === undefined ? null : parseBucketUrl(url).kind;
  const effects: Readonly<Record<string, string>> = {
    'backup-url': 'this backup is off',
    'backup-dir': 'this backup is off',
    ...(kind === 's3' && {
      'backup-s3-endpoint': "requests go to Amazon unless AWS's settings name a server",
    }),
  };
  return `is empty, so ${effects[name] ?? 'its default applies'}; give a value, or leave it out`;
}

/** Warnings about options that protect less than they seem to. */
export function riskyBackup(stated: StatedBackup): readonly Wording[] {
  const { backupUrl, backupDir, backupKeyFile } = stated;
  const given = (declared: Readonly<Record<string, { readonly name: string }>>) =>
    Object.entries(declared).flatMap(([key, { name }]) => (key in stated ? [setting(name)] : []));
  const [url, dir, key] = [setting('backup-url'), setting('backup-dir'), setting('backup-key-file')];
  const location = backupUrl === undefined ? null : parseBucketUrl(backupUrl);
  const warnings: Wording[] = [];
  if (location === null) {
    warnings.push(
      ...given(continuousBackupOptions).map((name) => advice`${name} changes nothing without ${url}`),
    );
  } else if (location.kind === 'folder') {
    warnings.push(...given(bucketOptions).map((name) => advice`${name} changes nothing: ${url} is a folder`));
  }
  if (backupDir === undefined) {
    const periodic = given({
      backupInterval: { name: 'backup-interval' },
      backupKeep: { name: 'backup-keep' },
    });
    const hint =
      location === null
        ? ''
        : advice`; ${url} has ${setting('backup-upload-interval')} and ${setting('backup-retention')}`;
    warnings.push(...periodic.map((name) => advice`${name} changes nothing without ${dir}${hint}`));
  } else if (backupKeyFile !== undefined) {
    warnings.push(advice`${key} does not encrypt the snapshots in ${dir}`);
  }
  return warnings;
}
