import { browseService, type UsageResponse, UsageRow } from '@quorate/protocol';
import { type Bytes, decodeText, toBytes } from '../bytes.ts';
import { type CallOptions, callNames } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { OptionNames } from '../options/option-names.ts';
import { describeArgument, QuorateError } from '../quorate-error.ts';

/**
 * The options of `usage`. `timeoutMs` defaults to five minutes, because the member scans every stored version of the
 * keys. Scanning a million versions takes seconds.
 */
export type UsageOptions = CallOptions & {
  /** The separator that divides a key into levels, like the directories of a path. Default: `/`. */
  readonly separator?: Bytes;
  /**
   * Groups keys into rows by their first `depth` levels after the prefix. A key with fewer than `depth` separators
   * after the prefix gets its own row. Default: 1.
   */
  readonly depth?: number;
  /** The maximum number of rows to return, from 1 to 1,000. Default: 20. */
  readonly limit?: number;
};

/** The totals for a set of keys. Sizes count keys and values, without the engine's overhead. */
export type UsageSum = {
  readonly keys: number;
  readonly liveBytes: number;
  /** The size of the replaced versions and the deletions that have not been compacted yet. */
  readonly historyBytes: number;
  /** The rate of puts and deletions of these keys, averaged over `Usage.windowMs`. Null if `windowMs` is 0. */
  readonly writesPerSecond: number | null;
};

export type PrefixUsage = UsageSum & {
  readonly prefix: Uint8Array;
  /** The prefix, decoded as UTF-8. */
  readonly prefixText: string;
  /** True if the row is a single key rather than a prefix. */
  readonly isKey: boolean;
};

/** The space used in the store. This is not a snapshot: each key is counted as it is when the scan reaches it. */
export type Usage = {
  /** The rows, sorted by the sum of live and history bytes, largest first. */
  readonly rows: readonly PrefixUsage[];
  /**
   * The totals of the rows that were left out because of the option `limit`. `rest.rows` is the number of those rows.
   */
  readonly rest: UsageSum & { readonly rows: number };
  readonly total: UsageSum;
  /**
   * The space that is not used by keys and values, but also counts toward the quota. Present only if the whole store
   * was measured.
   */
  readonly store?: {
    readonly leases: number;
    /** The estimated size of the leases. */
    readonly leaseBytes: number;
    readonly clientSessions: number;
    /** The estimated size of the client sessions, including the answers that they keep for retried writes. */
    readonly clientSessionBytes: number;
    /** All other space in use, such as the header of each stored version and the storage engine's page overhead. */
    readonly overheadBytes: number;
  };
  /** The window over which writes were counted: the last minute, or less after a restart or a compaction. */
  readonly windowMs: number;
  /** True if the user may read only some of the keys below the prefix. Only those keys were measured then. */
  readonly isPartial: boolean;
  /** The revision at which the measurement began. */
  readonly revision: number;
};

const names = new OptionNames<UsageOptions>({ separator: true, depth: true, limit: true, ...callNames });

export async function readUsage(
  caller: Caller,
  prefix: Bytes,
  options: UsageOptions,
  surplus: unknown,
): Promise<Usage> {
  names.check('usage', options, surplus);
  const request = {
    prefix: toBytes(prefix),
    separator: toBytes(options.separator ?? '/'),
    depth: inRange('depth', options.depth ?? 1),
    limit: inRange('limit', options.limit ?? 20),
  };
  if (request.separator.length === 0) throw new QuorateError('invalid-argument', 'the separator is empty');
  const call = { timeoutMs: options.timeoutMs ?? 300_000, signal: options.signal };
  return toUsage(await caller.read(browseService.methods.usage, request, call));
}

function inRange(name: string, value: number): number {
  if (Number.isInteger(value) && value >= 1 && value <= 1_000) return value;
  const message = `${name} must be a whole number from 1 to 1000, got ${describeArgument(value)}`;
  throw new QuorateError('invalid-argument', message);
}

function toUsage({ header, rows, rest, restRows, total, store, windowMs, isPartial }: UsageResponse): Usage {
  const sumOf = ({ keys, liveBytes, historyBytes, writes }: UsageRow = UsageRow.create()): UsageSum => ({
    keys,
    liveBytes,
    historyBytes,
    writesPerSecond: windowMs === 0 ? null : (writes * 1_000) / windowMs,
  });
  return {
    rows: rows.map((row) => ({
      prefix: row.prefix,
      prefixText: decodeText(row.prefix),
      isKey: row.isKey,
      ...sumOf(row),
    })),
    rest: { rows: restRows, ...sumOf(rest) },
    total: sumOf(total),
    ...(store && { store }),
    windowMs,
    isPartial,
    revision: header?.revision ?? 0,
  };
}
