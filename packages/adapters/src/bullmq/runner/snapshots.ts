import type { CallOptions, KeyValue, QuorateClient, Tx } from '@quorate/client';
import { KeyReader } from './key-reader.ts';
import type { KeySpan } from './key-span.ts';
import type { RangeBounds } from './range-bounds.ts';
import { ReadChecks } from './read-checks.ts';

/** A range is read in pages of at least this many keys. */
const pageKeys = 32;

/** The source from which a batch reads stored keys: `transact`, the cache, or one fixed revision. */
export type Snapshot = {
  /** How many comparisons `transact` needs for the reads so far. */
  readonly comparisons: number;
  /** A revision of the store from before the commit. */
  readonly revision: number;
  get(key: string, isChecked: boolean): Promise<string | null>;
  /**
   * Fixes the state of the index that `keys` will return, so that a later count of that index is not older than its
   * keys. A snapshot without this method is fixed by its first `get`.
   */
  pin?(prefix: string): Promise<unknown>;
  /**
   * Yields the keys of a range in order. The commit checks only the part of the range that the caller has iterated
   * over.
   */
  keys(span: KeySpan, expected: number): AsyncIterator<string, void>;
};

/** Reads inside `transact`, whose commit checks every read. */
export class TransactSnapshot implements Snapshot {
  revision = 0;
  readonly #tx: Tx;
  readonly #values = new Map<string, Promise<string | null>>();
  readonly #bounds: RangeBounds;
  readonly #callOptions: CallOptions;
  #ranges = 0;

  constructor(tx: Tx, bounds: RangeBounds, callOptions: CallOptions) {
    this.#tx = tx;
    this.#bounds = bounds;
    this.#callOptions = callOptions;
  }

  get comparisons(): number {
    return this.#values.size + this.#ranges;
  }

  get(key: string): Promise<string | null> {
    const value =
      this.#values.get(key) ?? this.#tx.get(key).then((entry) => this.#note(entry)?.text() ?? null);
    this.#values.set(key, value);
    return value;
  }

  async *keys(span: KeySpan, expected: number): AsyncGenerator<string, void> {
    const bound = await this.#bounds.of(span, this.#callOptions);
    const options = { keysOnly: true, pageSize: pageSizeFor(expected) };
    this.#ranges += 1;
    for await (const entry of this.#tx.range({ from: span.from, to: bound ?? span.to }, options))
      yield this.#note(entry).keyText();
    if (bound === null) return;
    this.#bounds.notePassed(span.prefix);
    this.#ranges += 1;
    for await (const entry of this.#tx.range({ from: bound, to: span.to }, options))
      yield this.#note(entry).keyText();
  }

  #note<Entry extends KeyValue | null>(entry: Entry): Entry {
    this.revision = Math.max(this.revision, entry?.modRevision ?? 0);
    return entry;
  }
}

/**
 * Reads at one revision, for an operation that is too large for `transact`. It records the reads, so that the commit
 * can check them.
 */
export class RevisionSnapshot implements Snapshot {
  readonly revision: number;
  readonly checks = new ReadChecks();
  readonly #client: QuorateClient;
  readonly #options: CallOptions & { readonly revision: number };
  readonly #reader: KeyReader;

  constructor(client: QuorateClient, revision: number, callOptions: CallOptions) {
    this.#client = client;
    this.revision = revision;
    this.#options = { revision, ...callOptions };
    this.#reader = new KeyReader(client, this.#options);
  }

  get comparisons(): number {
    return this.checks.count;
  }

  async get(key: string, isChecked: boolean): Promise<string | null> {
    const entry = await this.#reader.get(key);
    if (isChecked) this.checks.addKey(key, entry?.modRevision ?? 0);
    return entry?.text() ?? null;
  }

  keys(span: KeySpan, expected: number): AsyncIterator<string, void> {
    return this.checks.range(span, this.revision, this.#stored(span, expected));
  }

  async *#stored({ from, to }: KeySpan, expected: number): AsyncGenerator<string, void> {
    const options = { ...this.#options, keysOnly: true, pageSize: pageSizeFor(expected) };
    for await (const entry of this.#client.range({ from, to }, options)) yield entry.keyText();
  }
}

function pageSizeFor(expected: number): number {
  return Math.min(Math.max(expected, pageKeys), 1_000);
}
