import type { KeyValue } from '@quorate/client';
import type { Item, KeySpace } from './key-space.ts';
import type { Reservation } from './reservation.ts';
import { inSteps, type Step } from './steps.ts';

/** What Keyv 6 puts between namespace and key for a store that does not know its namespace. */
const separator = '::';
/** The most names that `clear` keeps in memory. */
const namesMax = 1_000;

/**
 * The entries of one namespace of Keyv 6. They lie below `STORE:NAMESPACE/`, where STORE is the store's own namespace.
 * Both parts are encoded and so have no colon or slash: no other namespace, also of Keyv 5, begins like this.
 *
 * The old layout is `STORE/NAMESPACE::KEY`, or `STORE/KEY` without a namespace. An old entry is read until a write or
 * a deletion of its key removes it. A process with the old adapter may write it again: then the later entry counts.
 *
 * An old name with `::` may belong to a namespace or to the cache without one. That cache reads it by its key if it has
 * no entry of its own, but does not list it. `clear` does not delete it, but writes a marker key, after which that cache
 * ignores all such names.
 */
export class Keyv6Space {
  readonly #root: KeySpace;
  readonly #start: string;
  readonly #oldStart: string;
  /** The name of the marker key that `clear` writes. Null in a namespace. */
  readonly #clearedMark: string | null;

  constructor(root: KeySpace, storeNamespace: string, namespace: string) {
    const store = encodeURIComponent(storeNamespace);
    this.#root = root;
    this.#start = `${store}:${encodeURIComponent(namespace)}/`;
    this.#oldStart = namespace === '' ? `${store}/` : `${store}/${namespace}${separator}`;
    this.#clearedMark = namespace === '' ? `${store}:` : null;
  }

  async get(key: string): Promise<KeyValue | null> {
    return (await this.getMany([key]))[0] ?? null;
  }

  async getMany(keys: readonly string[]): Promise<(KeyValue | null)[]> {
    const namesOf = await this.#naming(keys);
    const names = keys.flatMap(namesOf);
    const entries = await this.#root.getMany(names);
    const found = new Map(names.map((name, index) => [name, entries[index]]));
    return keys.map((key) => {
      const [entry = null, old = null] = namesOf(key).map((name) => found.get(name));
      return entry === null || old === null ? (entry ?? old) : this.#choose(key, entry, old);
    });
  }

  async put(item: Item): Promise<void> {
    using reservation = this.#reserve([item.name]);
    const [name, ...oldNames] = (await this.#naming([item.name]))(item.name);
    await reservation.write(async () => this.#root.replace(oldNames, { ...item, name }), true);
  }

  async putMany(items: readonly Item[]): Promise<void> {
    const keys = items.map(({ name }) => name);
    using reservation = this.#reserve(keys);
    const namesOf = await this.#naming(keys);
    const named = items.map((item) => ({ ...item, name: this.#start + item.name }));
    await inSteps(async (step) => {
      await step(reservation.write(async () => this.#root.putMany(named)));
      await reservation.write(async () =>
        this.#root.deleteMany(keys.flatMap((key) => namesOf(key).slice(1))),
      );
    });
  }

  /** Returns the keys that existed. */
  async deleteMany(keys: readonly string[]): Promise<ReadonlySet<string>> {
    using reservation = this.#reserve(keys);
    const namesOf = await this.#naming(keys);
    // The old name goes first, so that no reader finds it behind a deleted entry.
    const names = keys.flatMap((key) => namesOf(key).toReversed());
    const deleted = await reservation.write(async () => this.#root.deleteMany(names), true);
    return new Set(keys.filter((key) => namesOf(key).some((name) => deleted.has(name))));
  }

  async clear(): Promise<void> {
    using reservation = this.#root.reserve([], [this.#oldStart, this.#start]);
    await reservation.reached();
    await inSteps(async (step) => {
      if (this.#clearedMark === null) await this.#root.clearWith(reservation, this.#oldStart, step);
      else await this.#clearOldWithoutNamespace(reservation, this.#clearedMark, step);
      await this.#root.clearWith(reservation, this.#start, step);
    });
  }

  /** Keys and values, as they are at the beginning of the loop. */
  async *texts(): AsyncGenerator<[string, string], void> {
    const revision = await this.#root.revision();
    // Both layouts are in the order of the keys' bytes, so they can be merged.
    const entries = this.#root.below(this.#start, revision);
    let next = (await entries.next()).value;
    for await (const [key, old] of this.#root.below(this.#oldStart, revision)) {
      while (next !== undefined && Buffer.compare(Buffer.from(next[0]), Buffer.from(key)) < 0) {
        yield [next[0], next[1].text()];
        next = (await entries.next()).value;
      }
      if (next?.[0] === key) next = [key, this.#choose(key, next[1], old)];
      else if (!this.#isAmbiguous(key)) yield [key, old.text()];
    }
    for (; next !== undefined; next = (await entries.next()).value) yield [next[0], next[1].text()];
  }

  #reserve(keys: readonly string[]): Reservation {
    return this.#root.reserve(keys.flatMap((key) => [this.#start + key, this.#oldStart + key]));
  }

  /** The entry that counts if a key has one in each layout. */
  #choose(key: string, entry: KeyValue, old: KeyValue): KeyValue {
    return old.modRevision > entry.modRevision && !this.#isAmbiguous(key) ? old : entry;
  }

  async #clearOldWithoutNamespace(reservation: Reservation, mark: string, step: Step): Promise<void> {
    const names: string[] = [];
    const deleteNames = async (): Promise<unknown> =>
      step(reservation.write(async () => this.#root.deleteMany(names.splice(0))));
    let needsMark = false;
    for await (const name of this.#root.names(this.#oldStart)) {
      if (this.#isAmbiguous(name)) needsMark = true;
      else names.push(name);
      if (names.length === namesMax) await deleteNames();
    }
    if (names.length > 0) await deleteNames();
    if (needsMark) await step(this.#root.put({ name: mark, value: '' }));
  }

  /** Returns a function that gives the name of each of these keys, and its old name if that still counts. */
  async #naming(keys: readonly string[]): Promise<(key: string) => [string, ...string[]]> {
    const mark = keys.some((key) => this.#isAmbiguous(key)) ? this.#clearedMark : null;
    const isCleared = mark !== null && (await this.#root.has(mark));
    return (key) =>
      isCleared && this.#isAmbiguous(key) ? [this.#start + key] : [this.#start + key, this.#oldStart + key];
  }

  #isAmbiguous(key: string): boolean {
    return this.#clearedMark !== null && key.includes(separator);
  }
}
