import {
  compare,
  findPrefixProblem,
  type KeyValue,
  type NameList,
  type Operation,
  operation,
  type OperationResult,
  type QuorateClient,
  readFittingPage,
  transactionOperationsMax,
} from '@quorate/client';
import { type Reservation, reserve } from './reservation.ts';
import { type LeaseClock, SharedLeases } from './shared-leases.ts';
import { inSteps, type Step } from './steps.ts';

/** The most keys that `clear` deletes in one step, so that other requests need not wait for long. */
const deletionKeys = 5_000;
/** The most keys that are read at once. Each read takes longer than that, because the member counts all that follow. */
const pageKeys = 20_000;

/** What every adapter needs to know. */
export type AdapterOptions = {
  /** A client of the cluster, or `member.client` of an embedded member. The adapter does not close it. */
  readonly client: QuorateClient;
  /** The beginning of all keys that the adapter uses. It must not end in a letter or a digit. */
  readonly prefix?: string;
};

export const adapterNames: NameList<AdapterOptions> = {
  client: true,
  prefix: {
    findNestedProblem: (where, _path, prefix) =>
      findPrefixProblem(where, String(prefix), (namespace) => `{ client: ${namespace}, prefix: '' }`),
  },
};

/** What the adapters for other databases call these options, and a time to live. */
export const adapterSpellings = {
  client: ['url', 'uri', 'host', 'hosts', 'endpoints', 'connection', 'db'],
  prefix: ['keyPrefix', 'base', 'namespace'],
  ttl: ['expire', 'expires', 'expiration', 'expirationTtl', 'expiry', 'maxAge', 'defaultTtl', 'EX'],
};

export type Item = {
  readonly name: string;
  readonly value: string | Uint8Array;
  /** Default: the item stays until it is deleted. */
  readonly ttlMs?: number | undefined;
};

/** Named values below a prefix of the store. Names are keys without the prefix. */
export class KeySpace {
  readonly #client: QuorateClient;
  readonly #prefix: string;
  readonly #leases: SharedLeases;

  constructor(client: QuorateClient, prefix: string, clock?: LeaseClock) {
    if (typeof client?.rangePage !== 'function') {
      throw new TypeError('the option `client` is missing: give a QuorateClient, or member.client');
    }
    this.#client = client;
    this.#prefix = prefix;
    this.#leases = new SharedLeases(client, clock);
  }

  /** The part of this space whose names begin with `start`. */
  range(start = ''): { readonly prefix: string } {
    return { prefix: this.#prefix + start };
  }

  nameOf(entry: Pick<KeyValue, 'keyText'>): string {
    return entry.keyText().slice(this.#prefix.length);
  }

  /** The current revision of the store. */
  async revision(signal?: AbortSignal): Promise<number> {
    // The answer to any read has it.
    return (await this.#client.rangePage({ key: `${this.#prefix}/` }, { countOnly: true, signal })).revision;
  }

  async get(name: string): Promise<KeyValue | null> {
    return this.#client.get(this.#prefix + name);
  }

  /** Reads all at one revision. */
  async getMany(names: readonly string[]): Promise<(KeyValue | null)[]> {
    return this.#client.getMany(
      names.map((name) => this.#prefix + name),
      { chunked: true },
    );
  }

  async has(name: string): Promise<boolean> {
    return (await this.#client.count({ key: this.#prefix + name })) > 0;
  }

  async count(): Promise<number> {
    return this.#client.count(this.range());
  }

  /**
   * Makes later writes to these names, and to all that begin with one of `starts`, wait. A method that is called in the
   * reservation's `write` has its position.
   */
  reserve(names: readonly string[], starts: readonly string[] = []): Reservation {
    const keys = names.map((name) => this.#prefix + name);
    return reserve(this.#client, [...keys, ...starts.map((start) => this.#bounds(start))]);
  }

  async put({ name, value, ttlMs }: Item): Promise<void> {
    const key = this.#prefix + name;
    if (ttlMs === undefined) await this.#client.set(key, value);
    else await this.#writeWithLease([name], ttlMs, async (lease) => this.#client.put(key, value, { lease }));
  }

  /** Writes an item, and returns the revisions of this write and of the item's creation. */
  async putWithRevisions({
    name,
    value,
    ttlMs,
  }: Item & { readonly ttlMs: number }): Promise<{ revision: number; createRevision: number }> {
    const { revision, previous } = await this.#writeWithLease([name], ttlMs, async (lease) =>
      this.#client.put(this.#prefix + name, value, { lease, previous: true }),
    );
    return { revision, createRevision: previous?.createRevision ?? revision };
  }

  /** Writes an item and deletes others in one step. */
  async replace(names: readonly string[], { name, value, ttlMs }: Item): Promise<void> {
    const deletions = names.map((each) => operation.delete(this.#prefix + each));
    const write = async (lease: bigint): Promise<unknown> =>
      this.#commit([...deletions, operation.put(this.#prefix + name, value, { lease })]);
    await (ttlMs === undefined ? write(0n) : this.#writeWithLease([...names, name], ttlMs, write));
  }

  /**
   * Writes an item only if its last change, or else its creation, was at `revision`, or if it does not exist and
   * `revision` is 0. Returns its new revision, or null if the condition was false.
   */
  async putIf(
    revision: number,
    { name, value, ttlMs }: Item & { readonly ttlMs: number },
    compared: 'modRevision' | 'createRevision' = 'modRevision',
  ): Promise<number | null> {
    const key = this.#prefix + name;
    const { succeeded, revision: written } = await this.#writeWithLease([name], ttlMs, async (lease) =>
      this.#client
        .transaction()
        .if(compare(key, compared, '=', revision))
        .then(operation.put(key, value, { lease }))
        .commit(),
    );
    return succeeded ? written : null;
  }

  /** Makes a write to an item under a condition that is never true, to find out whether the cluster answers writes. */
  async writeNothing(name: string): Promise<void> {
    const key = this.#prefix + name;
    const never = compare(key, 'modRevision', '=', Number.MAX_SAFE_INTEGER);
    await this.#client.transaction().if(never).then(operation.put(key, '')).commit();
  }

  /** Writes in several steps if there are many. Of items with the same name, the last one counts. */
  async putMany(items: readonly Item[]): Promise<void> {
    using reservation = this.reserve(items.map(({ name }) => name));
    const byTtl = Map.groupBy(new Map(items.map((item) => [item.name, item])).values(), ({ ttlMs }) => ttlMs);
    await inSteps(async (step) => {
      for (const [ttlMs, group] of byTtl) {
        for (const part of partsOf(group)) {
          const entries = part.map(({ name, value }) => [this.#prefix + name, value] as const);
          const write = async (lease: bigint): Promise<unknown> =>
            step(reservation.write(async () => this.#client.putMany(entries, { chunked: true, lease })));
          await (ttlMs === undefined ? write(0n) : this.#leases.attach(ttlMs, part.length, write));
        }
      }
    });
  }

  async delete(name: string): Promise<void> {
    await this.#client.remove(this.#prefix + name);
  }

  /** Deletes in several steps if there are many. Returns the names that existed. */
  async deleteMany(names: readonly string[]): Promise<ReadonlySet<string>> {
    using reservation = this.reserve(names);
    const isOneStep = names.length <= transactionOperationsMax;
    const deleted = new Set<string>();
    await inSteps(async (step) => {
      for (const part of partsOf([...new Set(names)])) {
        const deletions = part.map((name) => operation.delete(this.#prefix + name));
        const results = await step(reservation.write(async () => this.#commit(deletions), isOneStep));
        for (const [index, name] of part.entries()) {
          const result = results[index];
          if (result?.kind === 'delete' && result.deleted > 0) deleted.add(name);
        }
      }
    });
    return deleted;
  }

  /** The name of each item, and its value as text. */
  async *texts(): AsyncGenerator<[string, string], void> {
    for await (const entry of this.entries()) yield [this.nameOf(entry), entry.text()];
  }

  /** The items whose names begin with `start` at a revision, in order, each with the rest of its name. */
  async *below(start: string, revision: number): AsyncGenerator<[string, KeyValue], undefined> {
    for await (const entry of this.#client.range(this.range(start), { revision })) {
      yield [this.nameOf(entry).slice(start.length), entry];
    }
  }

  /** All items in the order of their names, as they are at the beginning of the loop. */
  entries(): AsyncIterableIterator<KeyValue> {
    return this.#client.range(this.range());
  }

  /** The names that begin with `start`, in order. */
  async *names(start = ''): AsyncGenerator<string, void> {
    const options = { keysOnly: true, pageSize: pageKeys };
    for await (const entry of this.#client.range(this.range(start), options)) yield this.nameOf(entry);
  }

  /**
   * Deletes all items whose names begin with `start`, in steps, so that a million of them do not stop the cluster.
   * Later writes wait for the first page only, so that they do not time out. Beyond it, they may remain or be deleted.
   */
  async clear(start = ''): Promise<void> {
    using reservation = this.reserve([], [start]);
    await inSteps(async (step) => this.clearWith(reservation, start, step));
  }

  /** Like `clear`, as one step of a larger write. */
  async clearWith(reservation: Reservation, start: string, step: Step): Promise<void> {
    await reservation.reached();
    const to = this.#bounds(start).rangeEnd;
    // Go on behind what is deleted, because a search from the beginning would pass by it.
    let from: Uint8Array = Buffer.from(this.#prefix + start);
    let pageSize = pageKeys;
    for (let more = true; more; ) {
      const { page, limit } = await readFittingPage(pageSize, (limit) =>
        this.#client.rangePage({ from, to }, { limit, keysOnly: true }),
      );
      pageSize = limit;
      for (const part of partsOf(page.items, deletionKeys)) {
        const last = part.slice(-1).map(({ key }) => key);
        const next = Buffer.concat([...last, Uint8Array.of(0)]);
        const range = { from, to: next };
        await step(reservation.write(async () => this.#client.deleteRange(range)));
        from = next;
      }
      more = page.more;
      if (more) reservation[Symbol.dispose]();
    }
  }

  #bounds(start: string): { key: Uint8Array; rangeEnd: Uint8Array } {
    const key = Buffer.from(this.#prefix + start);
    // Keys are UTF-8, where this byte does not occur, so they are all below.
    const rangeEnd = Buffer.concat([key, Uint8Array.of(0xff)]);
    // A namespace adds no prefix to the empty key, so a range from it would begin outside the namespace.
    return { key: key.length === 0 ? Uint8Array.of(0) : key, rangeEnd };
  }

  async #writeWithLease<Result>(
    names: readonly string[],
    ttlMs: number,
    write: (lease: bigint) => Promise<Result>,
  ): Promise<Result> {
    using reservation = this.reserve(names);
    return await this.#leases.attach(ttlMs, 1, async (lease) =>
      reservation.write(async () => write(lease), true),
    );
  }

  async #commit(operations: readonly Operation[]): Promise<readonly OperationResult[]> {
    const transaction = this.#client.transaction().then(...operations);
    return (await transaction.commit()).results;
  }
}

/** Divides a list, by default so that each part fits into one transaction. */
function* partsOf<Element>(
  list: readonly Element[],
  size = transactionOperationsMax,
): Generator<readonly Element[]> {
  for (let start = 0; start < list.length; start += size) yield list.slice(start, start + size);
}
