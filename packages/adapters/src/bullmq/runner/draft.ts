import { randomBytes } from 'node:crypto';
import { transactionOperationsMax } from '@quorate/client';
import { eventsName, formatEvent, type QueueEvent, type QueueKeys } from '../store/layout.ts';
import { commitMaxBytes } from '../store/limits.ts';
import type { QueueTransaction } from '../store/queue-transaction.ts';
import { isBefore, spanOf } from './key-span.ts';
import type { Snapshot } from './snapshots.ts';

/**
 * Bulk operations, such as `clean`, take another job only while the commit has at most this many reads and writes, so
 * that the job still fits.
 */
const stepMax = (transactionOperationsMax * 3) / 4;
/**
 * An operation that has written fewer bytes than this still has room to rewrite two job statuses of the largest size.
 */
const smallOperationBytes = 256 * 1024;
/** The bytes that each write adds to a request, besides its key and value. */
const writeOverheadBytes = 24;
/**
 * `deleteAll` deletes up to this many keys one by one. For more keys it deletes the whole range, which `transact`
 * cannot do, so `commitLarge` commits that.
 */
const listedDeletionsMax = 16;

/** One write of a commit. A `value` of null deletes the key. */
export type Write = {
  readonly key: string;
  readonly value: string | null;
  readonly ttlSeconds?: number | undefined;
};

/** The progress of reading a range: `keys` have been read from the store, and `rest` yields the following keys. */
type Cursor = {
  readonly keys: string[];
  readonly rest: AsyncIterator<string, void>;
  isOver: boolean;
  pulled: Promise<void>;
};

export type DraftOptions = {
  readonly snapshot: Snapshot;
  /** Counts the stored keys with a prefix. */
  readonly count: (prefix: string) => Promise<number>;
  /**
   * This queue gets a key for events even if the commit has no event. That key is the commit's *receipt*: after an
   * unknown outcome, it shows whether the commit took effect.
   */
  readonly receiptIn: QueueKeys | null;
  /** True if the store or the prefix is full. It may refuse any commit with a put, so the commit may only delete. */
  readonly onlyDeletes: boolean;
  readonly isStarving: boolean;
};

/**
 * Collects the writes of one attempt to commit a batch. The latest operation's writes can be rolled back, so that an
 * operation which throws does not fail the rest of its batch.
 */
export class Draft implements QueueTransaction {
  readonly now = Date.now();
  /** The error of the first failed read. It fails the whole attempt, even if an operation has caught it. */
  failure: { readonly error: unknown } | null = null;
  readonly deletedPrefixes: string[] = [];
  readonly #options: DraftOptions;
  readonly #id = `${this.now}-${randomBytes(8).toString('hex')}`;
  readonly #writes = new Map<string, Write>();
  /** The events that the commit will write, as JSON, by the key prefix of their queue. */
  readonly #events = new Map<string, { readonly queue: QueueKeys; readonly texts: string[] }>();
  /** Keys that are known not to be in the store. */
  readonly #missing = new Set<string>();
  /** The values that were read with `get`. The commit fails if another writer has changed one of them. */
  readonly #checked = new Map<string, Promise<string | null>>();
  readonly #cursors = new Map<string, Cursor>();
  readonly #counts = new Map<string, Promise<number>>();
  readonly #undo: (() => void)[] = [];
  #bytes = 0;
  #bytesBeforeOperation = 0;

  constructor(options: DraftOptions) {
    this.#options = options;
  }

  get hasRoom(): boolean {
    const used = Math.max(this.#options.snapshot.comparisons, this.#writes.size + this.#events.size);
    const fits = used <= stepMax && this.#bytes < commitMaxBytes / 2 && this.deletedPrefixes.length === 0;
    return fits || this.isEmpty;
  }

  get isSmall(): boolean {
    return this.#bytes - this.#bytesBeforeOperation < smallOperationBytes;
  }

  get isStarving(): boolean {
    return this.#options.isStarving;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get isEmpty(): boolean {
    return this.#writes.size + this.#events.size + this.deletedPrefixes.length === 0;
  }

  /** Whether the writes so far are within the limits of `transact`. One write is reserved for the receipt. */
  get fitsWrites(): boolean {
    const isSmall =
      this.#writes.size + this.#events.size < transactionOperationsMax && this.#bytes <= commitMaxBytes;
    return isSmall && this.deletedPrefixes.length === 0;
  }

  /** Whether the reads so far are within the number of comparisons that `transact` can check. */
  get fitsReads(): boolean {
    return this.#options.snapshot.comparisons <= transactionOperationsMax;
  }

  /**
   * A key that exists only if this commit has taken effect. If the store's response is lost, a worker looks this key
   * up. Null for a producer's commit, which reports an unknown outcome instead.
   */
  get receipt(): string | null {
    return this.#options.receiptIn && this.#eventsWrite(this.#options.receiptIn).key;
  }

  get(key: string): Promise<string | null> {
    return this.#value(key, true);
  }

  peek(key: string): Promise<string | null> {
    return this.#value(key, false);
  }

  async first(prefix: string, limit: number, from = prefix): Promise<readonly string[]> {
    const cursor = this.#cursorOf(prefix, from, limit);
    const own: string[] = [];
    for (const { key, value } of this.#writes.values())
      if (value !== null && key.startsWith(prefix) && !isBefore(key, from)) own.push(key);
    own.sort((a, b) => (isBefore(a, b) ? 1 : -1));
    const found: string[] = [];
    for (let index = 0; found.length < limit; ) {
      if (index === cursor.keys.length && !cursor.isOver) await this.#read(pull(cursor, index + 1));
      const [stored, written] = [cursor.keys[index], own.at(-1)];
      if (stored !== undefined && (written === undefined || isBefore(stored, written))) {
        if (!this.#writes.has(stored)) found.push(stored);
        index += 1;
      } else if (written === undefined) break;
      else found.push(own.pop() as string);
    }
    return found;
  }

  async count(prefix: string): Promise<number> {
    const stored = this.#counts.get(prefix) ?? this.#options.count(prefix);
    this.#counts.set(prefix, stored);
    let count = await this.#read(stored);
    for (const { key, value } of this.#writes.values())
      if (key.startsWith(prefix)) count += value === null ? -1 : Number(this.#missing.has(key));
    return count;
  }

  put(key: string, value: string, ttlSeconds?: number): void {
    this.#set(key, { key, value, ttlSeconds });
  }

  create(key: string, value: string): void {
    this.assumeMissing(key);
    this.put(key, value);
  }

  assumeMissing(key: string): void {
    if (this.#writes.has(key) || this.#missing.has(key)) return;
    this.#missing.add(key);
    this.#undo.push(() => this.#missing.delete(key));
  }

  delete(key: string): void {
    this.#set(key, this.#missing.has(key) ? undefined : { key, value: null });
  }

  async deleteAll(prefix: string): Promise<void> {
    const keys = await this.first(prefix, listedDeletionsMax + 1);
    if (keys.length <= listedDeletionsMax) return keys.forEach((key) => this.delete(key));
    // The store refuses a commit that puts a key into a range that it deletes, so drop the earlier writes in this
    // range.
    for (const key of this.#writes.keys()) if (key.startsWith(prefix)) this.#set(key, undefined);
    this.deletedPrefixes.push(prefix);
    this.#undo.push(() => this.deletedPrefixes.pop());
  }

  emit(queue: QueueKeys, event: QueueEvent): void {
    if (this.#options.onlyDeletes) return;
    const text = formatEvent(event);
    const events = this.#events.get(queue.root) ?? { queue, texts: [] };
    const bytes = Buffer.byteLength(text) + 1;
    this.#events.set(queue.root, events);
    events.texts.push(text);
    this.#bytes += bytes;
    this.#undo.push(() => {
      events.texts.pop();
      this.#bytes -= bytes;
      if (events.texts.length === 0) this.#events.delete(queue.root);
    });
  }

  async tryPart(part: () => Promise<void>): Promise<boolean> {
    const rollBack = this.#savepoint();
    await part();
    if (!this.#options.onlyDeletes || this.writes().every(({ value }) => value === null)) return true;
    rollBack();
    return false;
  }

  /** Call this before each operation. Returns a function that rolls back the operation's writes and events. */
  beginOperation(): () => void {
    this.#bytesBeforeOperation = this.#bytes;
    return this.#savepoint();
  }

  /** Returns each queue that gets events from this commit, with the number of those events. */
  eventCounts(): (readonly [QueueKeys, number])[] {
    return Array.from(this.#events.values(), ({ queue, texts }) => [queue, texts.length] as const);
  }

  /** Returns all writes of the commit. The events of each queue are written together, as one key. */
  writes(): Write[] {
    const { receiptIn, onlyDeletes } = this.#options;
    const writes = [...this.#writes.values()];
    // A full store refuses puts, so drop the write of `counters`. That is safe, because a commit that only deletes uses
    // no new job id or position.
    if (onlyDeletes) return writes.filter(({ key }) => !isCounters(key));
    for (const { queue } of this.#events.values()) writes.push(this.#eventsWrite(queue));
    if (receiptIn !== null && !this.isEmpty && !this.#events.has(receiptIn.root))
      writes.push(this.#eventsWrite(receiptIn));
    return writes;
  }

  #savepoint(): () => void {
    const { length } = this.#undo;
    return () => {
      while (this.#undo.length > length) this.#undo.pop()?.();
    };
  }

  #eventsWrite(queue: QueueKeys): Write {
    const texts = this.#events.get(queue.root)?.texts ?? [];
    return { key: queue.events + eventsName(this.#id, texts.length), value: `[${texts.join()}]` };
  }

  #value(key: string, isChecked: boolean): Promise<string | null> {
    const own = this.#writes.get(key);
    if (own !== undefined || this.#missing.has(key)) return Promise.resolve(own?.value ?? null);
    const read = this.#checked.get(key) ?? this.#read(this.#options.snapshot.get(key, isChecked));
    if (isChecked) this.#checked.set(key, read);
    return read;
  }

  #cursorOf(prefix: string, from: string, expected: number): Cursor {
    const name = `${prefix.length} ${from}`;
    const cursor = this.#cursors.get(name) ?? {
      keys: [],
      rest: this.#options.snapshot.keys(spanOf(prefix, from), expected),
      isOver: false,
      pulled: Promise.resolve(),
    };
    this.#cursors.set(name, cursor);
    return cursor;
  }

  async #read<Value>(read: Promise<Value>): Promise<Value> {
    try {
      return await read;
    } catch (error) {
      this.failure ??= { error };
      throw error;
    }
  }

  #set(key: string, write: Write | undefined): void {
    const before = this.#writes.get(key);
    const bytes = sizeOf(write) - sizeOf(before);
    const apply = (value: Write | undefined, change: number): void => {
      if (value === undefined) this.#writes.delete(key);
      else this.#writes.set(key, value);
      this.#bytes += change;
    };
    apply(write, bytes);
    this.#undo.push(() => apply(before, -bytes));
  }
}

/**
 * Reads one more key, unless the cursor has `count` keys or its range has ended. Calls run one after the other, so that
 * concurrent calls read no extra keys, which the commit would have to check.
 */
async function pull(cursor: Cursor, count: number): Promise<void> {
  cursor.pulled = cursor.pulled.then(async () => {
    if (cursor.isOver || cursor.keys.length >= count) return;
    const { value } = await cursor.rest.next();
    if (value === undefined) cursor.isOver = true;
    else cursor.keys.push(value);
  });
  await cursor.pulled;
}

function isCounters(key: string): boolean {
  return key.slice(key.indexOf('/')) === '/counters';
}

function sizeOf(write: Write | undefined): number {
  if (write === undefined) return 0;
  return writeOverheadBytes + Buffer.byteLength(write.key) + Buffer.byteLength(write.value ?? '');
}
