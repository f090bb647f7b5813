import {
  type CallOptions,
  compare,
  type Comparison,
  type KeyValue,
  type QuorateClient,
  type Tx,
} from '@quorate/client';
import type { KeySpan } from './key-span.ts';
import type { RangeBounds } from './range-bounds.ts';

/** The most keys of a range that are fetched at once. */
const pageKeys = 32;

/** Where a draft reads the stored state. */
export type Snapshot = {
  /** How many comparisons the commit needs for the reads so far. */
  readonly comparisons: number;
  /** A revision before the commit. */
  readonly revision: number;
  get(key: string, isChecked: boolean): Promise<string | null>;
  /** The keys of a range in order. Only those that are taken from the iterator are checked. */
  keys(span: KeySpan, expected: number): AsyncIterator<string, void>;
};

/** Reads through `transact`, which checks every read. */
export class TransactSnapshot implements Snapshot {
  revision = 0;
  readonly #tx: Tx;
  readonly #values = new Map<string, Promise<string | null>>();
  readonly #bounds: RangeBounds;
  readonly #signal: AbortSignal;
  #ranges = 0;

  constructor(tx: Tx, bounds: RangeBounds, signal: AbortSignal) {
    this.#tx = tx;
    this.#bounds = bounds;
    this.#signal = signal;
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
    const bound = await this.#bounds.of(span, this.#signal);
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

type RangeRead = { readonly from: string; to: Uint8Array; readonly keys: string[] };

/** Reads at one revision without `transact`, and collects the comparisons for a large commit. */
export class RevisionSnapshot implements Snapshot {
  readonly revision: number;
  readonly #client: QuorateClient;
  readonly #options: CallOptions & { readonly revision: number };
  readonly #entries = new Map<string, Promise<KeyValue | null>>();
  /** The `modRevision` of each checked key, or 0 for a missing one. */
  readonly #checked = new Map<string, number>();
  readonly #ranges: RangeRead[] = [];
  /** The keys that the next request will read. */
  #wanted: { readonly keys: string[]; readonly entries: Promise<(KeyValue | null)[]> } | null = null;

  constructor(client: QuorateClient, revision: number, signal: AbortSignal) {
    this.#client = client;
    this.revision = revision;
    this.#options = { revision, signal };
  }

  get comparisons(): number {
    return this.#ranges.reduce((sum, { keys }) => sum + 1 + keys.length, this.#checked.size);
  }

  async get(key: string, isChecked: boolean): Promise<string | null> {
    const read = this.#entries.get(key) ?? this.#fetch(key);
    this.#entries.set(key, read);
    const entry = await read;
    if (isChecked) this.#checked.set(key, entry?.modRevision ?? 0);
    return entry?.text() ?? null;
  }

  async *keys({ from, to }: KeySpan, expected: number): AsyncGenerator<string, void> {
    const read: RangeRead = { from, to, keys: [] };
    this.#ranges.push(read);
    const options = { ...this.#options, keysOnly: true, pageSize: pageSizeFor(expected) };
    for await (const entry of this.#client.range({ from, to }, options)) {
      read.keys.push(entry.keyText());
      read.to = Buffer.from(`${entry.keyText()}\0`);
      yield entry.keyText();
    }
    read.to = to;
  }

  /** These hold while everything that was checked is unchanged. */
  conditions(): Comparison[] {
    return [
      ...Array.from(this.#checked, ([key, revision]) => compare(key, 'modRevision', '=', revision)),
      ...this.#ranges.flatMap(({ from, to, keys }) => [
        compare({ from, to }, 'modRevision', '<', this.revision + 1),
        ...keys.map((key) => compare(key, 'version', '>', 0)),
      ]),
    ];
  }

  /** Keys that are asked for together share requests. One request for each would crowd out the client's other calls. */
  async #fetch(key: string): Promise<KeyValue | null> {
    const keys: string[] = [];
    const wanted = (this.#wanted ??= {
      keys,
      entries: Promise.resolve().then(async () => {
        this.#wanted = null;
        return this.#client.getMany(keys, { ...this.#options, chunked: true });
      }),
    });
    const index = wanted.keys.push(key) - 1;
    return (await wanted.entries)[index] ?? null;
  }
}

function pageSizeFor(expected: number): number {
  return Math.min(Math.max(expected, pageKeys), 1_000);
}
