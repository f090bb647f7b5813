import type { BackupOptions } from '../backup/backup-options.ts';
import { parseTime } from '../backup/parse-time.ts';
import { parseCount, parseTtl } from '../format/units.ts';
import type { RequestOptions } from '../invocation.ts';
import type { DifferenceOptions } from './difference.ts';

export type UndoOptions = RequestOptions &
  BackupOptions & {
    readonly escaped?: boolean;
    readonly backupUrl?: string;
    readonly prefix?: string;
    readonly all?: boolean;
    readonly to: string;
    readonly dryRun?: boolean;
    readonly yes?: boolean;
    readonly limit?: string;
    readonly makePermanent?: boolean;
    readonly ttl?: string;
    readonly skipChanged?: boolean;
  };

export type UndoRequest = DifferenceOptions & {
  /** Empty for `--all`. */
  readonly prefix: Uint8Array;
  readonly to: { readonly revision: number } | { readonly atMs: number };
  readonly options: UndoOptions;
};

/** Throws a usage error. */
export function toRequest(prefix: Uint8Array, options: UndoOptions): UndoRequest {
  return {
    prefix,
    to: targetOf(options.to.trim()),
    limit: parseCount('--limit', options.limit ?? '20', 0, 100_000),
    makePermanent: options.makePermanent === true,
    newTtlSeconds: options.ttl === undefined ? 0 : parseTtl('--ttl', options.ttl),
    options,
  };
}

/** Digits alone are always a revision, also if they could be a time of day, a date or seconds since 1970. */
function targetOf(text: string): UndoRequest['to'] {
  if (/^\d+$/.test(text)) return { revision: parseCount('the revision', text, 1) };
  return { atMs: parseTime('--to', text) };
}
