import type { UsageRequest, UsageResponse, UsageRow } from '@quorate/protocol';
import type { Rights } from '../auth/rights.ts';
import type { KeyHistory, KeyVersion } from '../index/key-history.ts';
import { afterPrefix, type Key, type KeyRange, toBytes, toKey } from '../key-range.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { responseHeader } from '../response-header.ts';
import type { SlicedRead } from '../sliced-read.ts';
import { StoreError } from '../store-error.ts';
import { folderOf } from './browse.ts';

const defaultLimit = 20;
const limitMax = 1_000;
/** Keys can be very long. If the row names exceed this size, the smallest rows are summed into `rest`. */
const namesMaxBytes = 2 * 1024 * 1024;
/**
 * A slice reads this many bytes, which takes about a millisecond. Each key and each record counts as `itemBytes` more.
 */
const sliceMaxBytes = 1024 * 1024;
const itemBytes = 2 * 1024;

/** Writes after `revision` are counted. It was the current revision `windowMs` ago. */
export type WriteWindow = { readonly revision: number; readonly windowMs: number };

/** Tells what a store has besides its map, and the size that counts toward its quota. */
export type RestOfStore = () => {
  readonly sessions: { readonly size: number; readonly bytes: number };
  readonly inUseBytes: number;
};

type Sum = Pick<UsageRow, 'keys' | 'liveBytes' | 'historyBytes' | 'writes'>;
type Row = Sum & { readonly name: Key; readonly isKey: boolean };

/**
 * Measures what fills the store: see browse.proto. The keys of a row are adjacent, so only the current row and the
 * largest ones are in memory.
 *
 * It sees each key's latest state when it reaches that key. A read of one revision would have to start again after each
 * compaction, and might never end in a store that is at its quota.
 */
export function* measureUsage(
  map: VersionedMap,
  rights: Rights,
  request: UsageRequest,
  window: WriteWindow,
  restOfStore?: RestOfStore,
): SlicedRead<UsageResponse> {
  const prefix = toKey(request.prefix);
  const range = { start: prefix || '\0', end: afterPrefix(prefix) };
  const parts = rights.readableParts(range);
  if (parts.length === 0) throw new StoreError('permission-denied');
  const { revision } = map;
  const rows = new LargestRows(request);
  const walk = new VersionWalk(map, rows, window.revision);
  for (const part of parts) yield* walk.through(part);
  // A compaction may have removed writes before they were counted.
  const windowMs = map.compactedRevision > window.revision ? 0 : window.windowMs;
  const usage = {
    header: responseHeader(revision),
    ...rows.end(),
    windowMs,
    isPartial: !rights.mayRead(range),
  };
  if (prefix !== '' || usage.isPartial || restOfStore === undefined) return usage;
  const { sessions, inUseBytes } = restOfStore();
  const knownBytes = bytesOf(usage.total ?? emptySum()) + map.leases.bytes + sessions.bytes;
  const store = {
    leases: map.leases.size,
    leaseBytes: map.leases.bytes,
    clientSessions: sessions.size,
    clientSessionBytes: sessions.bytes,
    overheadBytes: Math.max(0, inUseBytes - knownBytes),
  };
  return { ...usage, store };
}

/** Adds the versions of keys to their rows. It can pause within a key, which may have millions of versions. */
class VersionWalk {
  readonly #map: VersionedMap;
  readonly #rows: LargestRows;
  readonly #writesAfter: number;
  readonly #writesUntil: number;
  #sliceBytes = 0;
  /** The key at which the walk paused. Its versions from `revision` on are already counted. */
  #unfinished: { readonly key: Key; readonly revision: number } | null = null;

  constructor(map: VersionedMap, rows: LargestRows, writesAfter: number) {
    this.#map = map;
    this.#rows = rows;
    this.#writesAfter = writesAfter;
    this.#writesUntil = map.revision;
  }

  *through({ start, end }: KeyRange): SlicedRead<void> {
    for (let next: Key | null = start; next !== null; ) {
      next = this.#map.index.visitHistories({ start: next, end }, (key, history) => this.#add(key, history));
      if (next === null) return;
      yield;
      this.#sliceBytes = 0;
    }
  }

  /** Returns false if the slice is over before the key is complete. */
  #add(key: Key, history: KeyHistory): boolean {
    const { compactedRevision } = this.#map;
    const newestEnd = this.#map.revision + 1;
    const isResumed = this.#unfinished?.key === key;
    let before = isResumed ? (this.#unfinished?.revision ?? newestEnd) : newestEnd;
    let isNewest = !isResumed;
    if (isNewest && this.#sliceBytes >= sliceMaxBytes) return false;
    this.#sliceBytes += itemBytes + key.length;
    for (let version = history.before(before); version !== null; version = history.before(before)) {
      // Compacted versions may still be in the index, awaiting removal.
      if (!history.isNeeded(version.modRevision, compactedRevision)) break;
      if (!isNewest && this.#sliceBytes >= sliceMaxBytes) {
        this.#unfinished = { key, revision: before };
        return false;
      }
      this.#addVersion(key, version, isNewest);
      before = version.modRevision;
      isNewest = false;
    }
    return true;
  }

  #addVersion(key: Key, { modRevision, version, position }: KeyVersion, isNewest: boolean): void {
    const row = this.#rows.of(key);
    const bytes = key.length + (version === 0 ? 0 : this.#map.neededRecordAt(position).value.length);
    this.#sliceBytes += itemBytes + bytes;
    if (isNewest && version !== 0) {
      row.keys += 1;
      row.liveBytes += bytes;
    } else {
      row.historyBytes += bytes;
    }
    if (modRevision > this.#writesAfter && modRevision <= this.#writesUntil) row.writes += 1;
  }
}

/** Groups keys into rows, keeps the largest rows, and sums up the rest. The keys must arrive in order. */
class LargestRows {
  readonly #prefixLength: number;
  readonly #separator: Key;
  readonly #depth: number;
  readonly #limit: number;
  /** The largest first. Equal ones are in the order of their keys. */
  readonly #largest: Row[] = [];
  #namesBytes = 0;
  #current: Row | null = null;
  readonly #total = emptySum();
  readonly #rest = emptySum();
  #restRows = 0;

  constructor({ prefix, separator, depth, limit }: UsageRequest) {
    this.#prefixLength = prefix.length;
    this.#separator = toKey(separator) || '/';
    this.#depth = depth || 1;
    this.#limit = Math.min(limit || defaultLimit, limitMax);
  }

  /** The row of a key, to which the caller adds. */
  of(key: Key): Sum {
    const current = this.#current;
    if (current !== null && (current.isKey ? key === current.name : key.startsWith(current.name))) {
      return current;
    }
    this.#rankCurrent();
    let folder: Key | null = key.slice(0, this.#prefixLength);
    for (let level = 0; level < this.#depth && folder !== null; level += 1) {
      folder = folderOf(key, this.#separator, folder.length);
    }
    this.#current = { name: folder ?? key, isKey: folder === null, ...emptySum() };
    return this.#current;
  }

  end(): Pick<UsageResponse, 'rows' | 'rest' | 'restRows' | 'total'> {
    this.#rankCurrent();
    const unnamed = { prefix: new Uint8Array(0), isKey: false };
    return {
      rows: this.#largest.map(({ name, ...row }) => ({ prefix: toBytes(name), ...row })),
      rest: { ...unnamed, ...this.#rest },
      restRows: this.#restRows,
      total: { ...unnamed, ...this.#total },
    };
  }

  #rankCurrent(): void {
    const row = this.#current;
    if (row === null) return;
    add(this.#total, row);
    const largest = this.#largest;
    const bytes = bytesOf(row);
    largest.splice(largest.findLastIndex((each) => bytesOf(each) >= bytes) + 1, 0, row);
    this.#namesBytes += row.name.length;
    while (largest.length > this.#limit || (this.#namesBytes > namesMaxBytes && largest.length > 1)) {
      const smallest = largest.pop() as Row;
      this.#namesBytes -= smallest.name.length;
      add(this.#rest, smallest);
      this.#restRows += 1;
    }
  }
}

function emptySum(): Sum {
  return { keys: 0, liveBytes: 0, historyBytes: 0, writes: 0 };
}

function bytesOf({ liveBytes, historyBytes }: Sum): number {
  return liveBytes + historyBytes;
}

function add(sum: Sum, row: Sum): void {
  sum.keys += row.keys;
  sum.liveBytes += row.liveBytes;
  sum.historyBytes += row.historyBytes;
  sum.writes += row.writes;
}
