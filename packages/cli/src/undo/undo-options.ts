import type { UndoRequest } from '@quorate/client/undo';
import type { BackupOptions } from '../backup/backup-options.ts';
import { parseTime } from '../backup/parse-time.ts';
import { formatId, parseCount, parseTtl } from '../format/units.ts';
import type { RequestOptions } from '../invocation.ts';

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
    readonly includeJobs?: boolean;
    readonly includeLeased?: boolean;
    readonly snapshot?: string;
    readonly stateDir?: string;
    readonly discard?: boolean;
  };

export type UndoCommand = UndoRequest & { readonly clusterId: bigint; readonly options: UndoOptions };

/** As `formatId` writes it. */
export function namedClusterOf({ cluster }: UndoOptions): string | undefined {
  return cluster?.toLowerCase().replace(/^0+/, '');
}

/** Empty unless the user has named a snapshot, a chain, or another cluster than this one. */
export function originOf(options: UndoOptions, clusterId: bigint): string {
  if (options.snapshot !== undefined) return `snapshot ${options.snapshot}`;
  if (options.chain !== undefined) return `chain ${options.chain}`;
  const id = namedClusterOf(options);
  return id === undefined || id === formatId(clusterId) ? '' : `cluster ${id}`;
}

/** Throws a usage error. */
export function toRequest(prefix: Uint8Array, options: UndoOptions): Omit<UndoRequest, 'origin'> {
  return {
    prefix,
    to: targetOf(options.to.trim()),
    limit: parseCount('--limit', options.limit ?? '20', 0, 100_000),
    makePermanent: options.makePermanent === true,
    newTtlSeconds: options.ttl === undefined ? 0 : parseTtl('--ttl', options.ttl),
    includesJobs: options.includeJobs === true,
    includesLeased: options.includeLeased === true,
  };
}

/** Digits alone are always a revision, also if they could be a time of day, a date or seconds since 1970. */
function targetOf(text: string): UndoRequest['to'] {
  if (/^\d+$/.test(text)) return { revision: parseCount('the revision', text, 1) };
  return { atMs: parseTime('--to', text), text };
}
