import { Buffer } from 'node:buffer';
import { isDeepStrictEqual } from 'node:util';
import { decodeText, toBytes } from '../bytes.ts';
import type { Clock } from '../clock.ts';
import type { Comparison } from '../keys/compare.ts';
import type { WriteOptions } from '../keys/held.ts';
import { fromWireRange, type KeyRange, nextKey, toWireRange, type WireRange } from '../keys/key-range.ts';
import type { KeyValue } from '../keys/key-value.ts';
import {
  type IncrementOptions,
  operation,
  type RevisionOptions,
  toIncrementRequest,
} from '../keys/operation.ts';
import { type RangeOptions, readPages } from '../keys/range-pages.ts';
import { natural } from '../keys/read-options.ts';
import { isGiven } from '../options/option-names.ts';
import { QuorateError } from '../quorate-error.ts';
import { toKeyText } from './key-text.ts';
import { ReadSet } from './read-set.ts';
import type { SnapshotReader } from './snapshot-reader.ts';
import { sumOf } from './sum.ts';
import { entryOf, type Write, WriteSet } from './write-set.ts';

/** The options of a range in a transaction. */
export type TxRangeOptions = Pick<RangeOptions, 'limit' | 'keysOnly' | 'order'> & {
  /** The most entries to fetch with one request. Default 500. */
  readonly pageSize?: number;
};

/** The `ifRevision` condition of a write. It holds if `key` was last changed at `revision`. */
export type RevisionCondition = { readonly key: Uint8Array; readonly revision: number };

/**
 * One run of the callback that was passed to `transact` or `values.update`. Reads see a snapshot and the run's own
 * writes. The attempt records its read set and write set.
 */
export class Attempt {
  readonly snapshot: SnapshotReader;
  readonly reads = new ReadSet();
  /** The distinct `held` conditions of this attempt's writes. The whole commit depends on them. */
  readonly guards: Comparison[] = [];
  /** The signals of the contexts that this attempt's writes have got. If one is aborted, the attempt must not commit. */
  readonly signals = new Set<AbortSignal>();
  readonly #writes: WriteSet;
  /** The `ifRevision` conditions, keyed by revision and key to deduplicate them. */
  readonly #revisions = new Map<string, RevisionCondition>();
  #pendingReads = 0;
  #hasEnded = false;
  /**
   * Whether the callback returned while it was still using `tx`, for example with a read pending. A commit could then
   * lack some of the callback's writes.
   */
  #isUnfinished = false;

  constructor(snapshot: SnapshotReader, clock: Clock) {
    this.#writes = new WriteSet(clock);
    this.snapshot = snapshot;
  }

  /**
   * Runs the transaction's callback. Resolves to null if a compaction or a restore made the snapshot unreadable during
   * the run. The caller must then start a new attempt. The result is null even if the callback caught the error of the
   * failed read, or threw a different error.
   */
  async run<Result>(
    work: (attempt: Attempt) => Result | Promise<Result>,
  ): Promise<{ readonly result: Result; readonly writes: readonly Write[] } | null> {
    try {
      const result = await work(this);
      this.#hasEnded = true;
      this.#isUnfinished = this.#pendingReads > 0 || this.#writes.isAwaited;
      const writes = await this.#writes.finish();
      if (this.#isUnfinished) throw endedEarly();
      return this.snapshot.isLost ? null : { result, writes };
    } catch (error) {
      if (this.snapshot.isLost) return null;
      throw error;
    } finally {
      this.#hasEnded = true;
    }
  }

  guard(options: Pick<WriteOptions, 'held' | 'signal'> | null): void {
    if (options?.signal) this.signals.add(options.signal);
    const held = options?.held;
    if (held && !this.guards.some(({ wire }) => isDeepStrictEqual(wire, held.wire))) this.guards.push(held);
  }

  /**
   * Makes the whole commit depend on the `ifRevision` condition of a write to `key`. Call this method before buffering
   * that write.
   */
  requireRevision(key: Uint8Array, options: RevisionOptions | null): void {
    const revision = options?.ifRevision;
    // Add no condition for `ifRevision: 0` on a key that this attempt has already written. Normally 0 means that the
    // key must be missing. But the attempt's own writes have no revision until the commit, so `tx.get` returns them
    // with revision 0. Here the 0 refers to the attempt's own write, and therefore matches.
    if (revision === undefined || (revision === 0 && this.#writes.get(key) !== undefined)) return;
    this.#revisions.set(`${revision} ${toKeyText(key)}`, { key, revision });
  }

  /**
   * The `ifRevision` conditions that the commit must check in addition to the read set.
   *
   * A condition is left out if this attempt has read the key and found the required revision. The commit already checks
   * that the keys in the read set are unchanged, which covers the condition.
   */
  revisionConditions(): readonly RevisionCondition[] {
    if (this.#revisions.size === 0) return [];
    const read = this.reads.revisions();
    return [...this.#revisions.values()].filter(({ key, revision }) => read.get(toKeyText(key)) !== revision);
  }

  async get(key: Uint8Array): Promise<KeyValue | null> {
    this.#checkRunning();
    const own = this.#writes.get(key);
    return this.#awaitRead(
      own === undefined ? this.#read(key, own) : own.then((write) => this.#read(key, write)),
    );
  }

  /** Reads a range, including the writes that this attempt made before the call. */
  range(range: KeyRange, options: TxRangeOptions): AsyncIterableIterator<KeyValue> {
    this.#checkRunning();
    const { key, rangeEnd } = toWireRange(range);
    const whole = { key: new Uint8Array(key), rangeEnd: new Uint8Array(rangeEnd) };
    const limit = isGiven(options.limit) ? natural('limit', options.limit) : Infinity;
    const { order = 'ascending', keysOnly = false, pageSize = 500 } = options;
    const pages = { order, keysOnly, pageSize: Math.min(limit, natural('pageSize', pageSize)) };
    const stored = readPages(
      (part, page) => this.snapshot.page(part, { limit: page.limit ?? 0, keysOnly, sort: { order } }),
      fromWireRange(whole),
      pages,
    );
    return this.#merge(whole, stored, this.#writes.in(whole), { order, keysOnly, limit });
  }

  put(key: Uint8Array, value: Uint8Array, options: Write['options']): void {
    this.#checkRunning();
    const dependsOnEarlier = options.keepLease === true && this.#writes.get(key) !== undefined;
    if (dependsOnEarlier) void this.putLater(key, async () => value, options);
    else this.#writes.set(toPut(key, value, { ...options }, undefined));
  }

  /** Puts a value that is computed asynchronously, for example by a schema. */
  putLater(key: Uint8Array, value: () => Promise<Uint8Array>, options: Write['options']): Promise<void> {
    this.#checkRunning();
    // Call `operation.put` only to validate the options now, and discard its result. Also call `value()` now: it
    // encodes an object that the caller could modify later.
    operation.put(key, '', options);
    const [given, bytes] = [{ ...options }, Promise.allSettled([value()])];
    return this.#writes.change(key, async (before) => {
      const [made] = await bytes;
      if (made.status === 'rejected') throw made.reason;
      return { write: toPut(key, made.value, given, before), result: undefined };
    });
  }

  delete(key: Uint8Array): void {
    this.#checkRunning();
    this.#writes.set({ key, value: null, options: {}, operation: operation.delete(key) });
  }

  increment(key: Uint8Array, by: number, options: IncrementOptions): Promise<number> {
    this.#checkRunning();
    const request = toIncrementRequest(key, by, options);
    return this.#writes.change(key, async (before) => {
      const entry = await this.#read(key, before);
      const result = sumOf(entry, request);
      const created = request.ttl > 0 ? { ttlSeconds: request.ttl } : {};
      const write = toPut(
        key,
        toBytes(String(result)),
        entry === null ? created : { keepLease: true },
        before,
      );
      return { write, result };
    });
  }

  async #read(key: Uint8Array, own: Write | undefined): Promise<KeyValue | null> {
    if (own !== undefined && own.options.keepLease !== true) return entryOf(own, null);
    const stored = await this.snapshot.get(key);
    this.reads.addKey(key, stored);
    return own === undefined ? stored : entryOf(own, stored);
  }

  /**
   * Merges stored entries with this attempt's writes. The read set gets only the part of the range that the program has
   * iterated over. So another writer's change in the rest of the range is not a conflict.
   */
  async *#merge(
    whole: WireRange,
    stored: AsyncIterator<KeyValue, void>,
    writes: Promise<Write[]>,
    { order, keysOnly, limit }: Required<Omit<TxRangeOptions, 'pageSize'>>,
  ): AsyncGenerator<KeyValue, void, undefined> {
    const isAscending = order === 'ascending';
    const own = await this.#awaitRead(writes);
    if (isAscending) own.reverse();
    const read = this.reads.addRange(whole);
    let next: IteratorResult<KeyValue, void> | null = null;
    for (let left = limit; left > 0; ) {
      next ??= await this.#awaitRead(stored.next());
      this.#checkRunning();
      const [found, write] = [next.value ?? null, own.at(-1)];
      const isOwnFirst =
        write !== undefined &&
        (found === null || Buffer.compare(write.key, found.key) * (isAscending ? 1 : -1) <= 0);
      const key = isOwnFirst ? write.key : found?.key;
      if (key === undefined || whole.rangeEnd.length === 0) read.seen = whole;
      else
        read.seen = isAscending
          ? { ...whole, rangeEnd: nextKey(key) }
          : { ...whole, key: new Uint8Array(key) };
      if (key === undefined) return;
      const before = found !== null && Buffer.compare(found.key, key) === 0 ? found : null;
      if (before !== null) {
        read.add(before);
        next = null;
      }
      if (isOwnFirst) own.pop();
      const entry = isOwnFirst ? entryOf(keysOnly ? withoutValue(write) : write, before) : before;
      if (entry === null) continue;
      left -= 1;
      yield entry;
    }
  }

  async #awaitRead<Value>(read: Promise<Value>): Promise<Value> {
    this.#pendingReads += 1;
    try {
      return await read;
    } finally {
      this.#pendingReads -= 1;
    }
  }

  #checkRunning(): void {
    if (!this.#hasEnded) return;
    this.#isUnfinished = true;
    throw endedEarly();
  }
}

function endedEarly(): QuorateError {
  const hint =
    'Await everything that uses tx. Array.forEach does not await its callback: use for...of or Promise.all.';
  return new QuorateError('invalid-argument', 'the function of transact ended while tx was still in use', {
    hint,
  });
}

/**
 * Builds the buffered write for a put. `before` is the transaction's earlier write to the same key, if any. With
 * `keepLease`, the put inherits the lease or TTL of that write.
 */
function toPut(
  key: Uint8Array,
  value: Uint8Array,
  given: Write['options'],
  before: Write | undefined,
): Write {
  const earlier = given.keepLease === true ? before : undefined;
  if (earlier?.value === null) {
    const message = `keepLease needs the key ${JSON.stringify(decodeText(key))}, which this transaction has deleted`;
    throw new QuorateError('key-not-found', message, { key: decodeText(key) });
  }
  const options = earlier?.options ?? given;
  return { key, value, options, operation: operation.put(key, value, options) };
}

function withoutValue(write: Write): Write {
  return write.value === null ? write : { ...write, value: toBytes('') };
}
