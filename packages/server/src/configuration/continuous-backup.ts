import { isAbsolute, relative, sep } from 'node:path';
import { parseBucketUrl } from '@quorate/backup/internal/bucket-url';
import {
  type BucketOptions,
  type BucketOptionValues,
  bucketOptions,
  bucketUrl,
  toBucketOptions,
} from './bucket-options.ts';
import { MalformedValue } from './configuration-error.ts';
import { formatDuration, parseDuration } from './duration.ts';
import { derivedOption } from './option.ts';
import { text, textual } from './value-type.ts';

const dayMs = 24 * 60 * 60 * 1000;
const retentionDefaultMs = 7 * dayMs;

/** The options of a member for the continuous backup. */
export const continuousBackupOptions = {
  backupUrl: derivedOption({
    name: 'backup-url',
    type: bucketUrl,
    derivedDefault: 'none: there is no continuous backup',
    summary: 'Backs up every change to this folder or S3 bucket, within seconds.',
    reason:
      'Give all members the same backup options, because whichever leads writes [the backup](../operating/backup.md). So a folder must be one that all of them share.',
  }),
  backupKeyFile: derivedOption({
    name: 'backup-key-file',
    type: text('FILE'),
    derivedDefault: 'none: the backup is not encrypted',
    summary: 'Encrypts and authenticates the continuous backup with the key in this file.',
    reason:
      'Make one with `openssl rand -hex 32`. Keep a copy away from the members: nothing can be restored without it.',
  }),
  backupRetention: derivedOption({
    name: 'backup-retention',
    type: textual({
      description: 'time such as `36h` or `30d`, 1m to 3650d',
      placeholder: 'TIME',
      parseText: parseRetention,
      format: (ms) => (ms % dayMs === 0 ? `${ms / dayMs}d` : formatDuration(ms)),
    }),
    derivedDefault: '`7d`',
    summary: 'Keeps every moment of this last period restorable from `backup-url`.',
    reason: 'Older objects are removed. The newest state is kept whatever its age.',
  }),
  ...bucketOptions,
};

/** A plain number is refused: whoever means days would lose the backup after seconds. */
function parseRetention(value: string): number {
  const [, days = '0', rest = ''] = /^(?:(\d+(?:\.\d+)?)d)?(.*[a-z])?$/.exec(value.trim()) ?? [];
  const ms = Math.round(Number(days) * dayMs) + (rest === '' ? 0 : parseDuration(rest, 's'));
  if (ms >= 60_000 && ms <= 3_650 * dayMs) return ms;
  throw new MalformedValue(`"${value}" is no time of 1m to 3650d; write it with a unit, as 36h or 30d`);
}

type StatedBackup = BucketOptionValues & {
  readonly backupUrl?: string;
  readonly backupKeyFile?: string;
  readonly backupRetention?: number;
};

/** Where and how a member keeps the continuous backup. It names the files with secrets, and holds none. */
export type ContinuousBackup = {
  readonly url: string;
  readonly keyFile: string | null;
  readonly retentionMs: number;
  readonly bucket: BucketOptions;
};

export function continuousBackupOf(stated: StatedBackup): { readonly continuousBackup?: ContinuousBackup } {
  const { backupUrl: url, backupKeyFile: keyFile = null, backupRetention } = stated;
  if (url === undefined) return {};
  const retentionMs = backupRetention ?? retentionDefaultMs;
  return { continuousBackup: { url, keyFile, retentionMs, bucket: toBucketOptions(stated, undefined) } };
}

/** Warnings about options that protect less than they seem to. */
export function riskyBackup(stated: StatedBackup, dataDir: string): readonly string[] {
  const given = (declared: Readonly<Record<string, { readonly name: string }>>): readonly string[] =>
    Object.entries(declared).flatMap(([key, { name }]) => (key in stated ? name : []));
  if (stated.backupUrl === undefined) {
    return given(continuousBackupOptions).map((name) => `${name} changes nothing without backup-url`);
  }
  const location = parseBucketUrl(stated.backupUrl);
  if (location.kind !== 'folder') return [];
  const warnings = given(bucketOptions).map((name) => `${name} changes nothing: backup-url is a folder`);
  const way = relative(dataDir, location.path);
  const isInside = !isAbsolute(way) && way.split(sep)[0] !== '..';
  return isInside
    ? [...warnings, 'backup-url is inside data-dir, and is lost with it; use another disk']
    : warnings;
}
