import { randomBytes } from 'node:crypto';
import { transactionOperationsMax } from '@quorate/client';
import { eventsName, formatEvent, type QueueEvent, type QueueKeys } from '../store/layout.ts';
import { commitMaxBytes } from '../store/limits.ts';
import type { QueueTransaction } from '../store/queue-transaction.ts';
import { isBefore, spanOf } from './key-span.ts';
import type { Snapshot } from './snapshots.ts';

/** A sweep or a retention takes another job only while the commit is below this size, so that this job still fits. */
const stepMax = 96;
/** An operation that has written less can still rewrite two statuses of the largest size. */
const smallOperationBytes = 256 * 1024;
/** What a write adds to a request besides its key and value. */
const writeOverheadBytes = 24;
/** Up to this many keys are deleted one by one. More need a large commit, which can delete a range. */
const listedDeletionsMax = 16;

/** A null `value` is a deletion. */
export type Write = {
  readonly key: string;
  readonly value: string | null;
  readonly ttlSeconds?: number | undefined;
};

/** The stored keys of a range, as far as they have been read. */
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
  /** The queue that gets a key for events even if there are none, so that the commit can be found. */
  readonly receiptIn: QueueKeys | null;
  /** The store is full, so the commit must have no put. */
  readonly onlyDeletes: boolean;
  readonly isStarving: boolean;
};

/** The writes of one attempt to commit a batch. Those of the latest operation can be rolled back, so that an operation fails alone. */
export class Draft implements QueueTransaction {
  readonly now = Date.now();
  /** The error of a failed read. The attempt ends with that error, even if an operation has caught it. */
  failure: { readonly error: unknown } | null = null;
  readonly deletedPrefixes: string[] = [];
  readonly #options: DraftOptions;
  readonly #id = `${this.now}-${randomBytes(8).toString('hex')}`;
  readonly #writes = new Map<string, Write>();
  /** The events of each queue as JSON, by the queue's prefix for events. */
  readonly #events = new Map<string, { readonly queue: QueueKeys; readonly texts: string[] }>();
  /** Keys that are known not to be in the store. */
  readonly #missing = new Set<string>();
  /** The stored values that the commit checks. */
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

  /** Whether `transact` takes these writes. One write is left for the receipt. */
  get fitsWrites(): boolean {
    const isSmall =
      this.#writes.size + this.#events.size < transactionOperationsMax && this.#bytes <= commitMaxBytes;
    return isSmall && this.deletedPrefixes.length === 0;
  }

  /** Whether `transact` can check these reads. */
  get fitsReads(): boolean {
    return this.#options.snapshot.comparisons <= transactionOperationsMax;
  }

  /** The key by which the commit can be found after an unknown outcome. */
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
    // A commit must not put a key into a range that it deletes.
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

  /** Returns a function that takes back the operation's writes and events. */
  beginOperation(): () => void {
    this.#bytesBeforeOperation = this.#bytes;
    return this.#savepoint();
  }

  /** Each queue with events, and their number. */
  eventCounts(): (readonly [QueueKeys, number])[] {
    return Array.from(this.#events.values(), ({ queue, texts }) => [queue, texts.length] as const);
  }

  /** All that the commit writes, with one key for the events of each queue. */
  writes(): Write[] {
    const { receiptIn, onlyDeletes } = this.#options;
    const writes = [...this.#writes.values()];
    // Without another put, no job uses a position that the counters have handed out, so the counters need no write.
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

/** Reads until the cursor has `count` keys, or its range ends. Concurrent calls take no more keys than one would. */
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
