import type { Caller } from '../calls/caller.ts';
import type { DirectWrites } from '../calls/direct-writes.ts';
import { compare, type Comparison, exists, missing } from '../keys/compare.ts';
import { fromWireRange, type WireRange } from '../keys/key-range.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { isIn, toKeyText } from './key-text.ts';

/** The highest limit on comparisons that a member of Quorate can have. */
const listedKeysMax = 10_000;

/** The part of a range that the program has iterated over. */
export class RangeRead {
  /** The range that the program has asked for. */
  readonly whole: WireRange;
  /** The part on which the program's result may depend. Null before the program has seen anything. */
  seen: WireRange | null = null;
  count = 0;
  /** The first `listedKeysMax` keys, for servers that cannot compare a count. */
  readonly keys: Uint8Array[] = [];
  /** The revision of each of `keys`. */
  readonly modRevisions: number[] = [];

  constructor(whole: WireRange) {
    this.whole = whole;
  }

  add({ key, modRevision }: KeyValue): void {
    this.count += 1;
    if (this.keys.length === listedKeysMax) return;
    // Copy the key, because it shares the memory of a whole page.
    this.keys.push(Uint8Array.from(key));
    this.modRevisions.push(modRevision);
  }
}

/** What an attempt has read from its snapshot, and the comparisons that hold while all that is unchanged. */
export class ReadSet {
  readonly #keys = new Map<string, { readonly key: Uint8Array; readonly modRevision: number }>();
  readonly #ranges: RangeRead[] = [];

  get keys(): readonly Uint8Array[] {
    return Array.from(this.#keys.values(), ({ key }) => key);
  }

  get hasRanges(): boolean {
    return this.#ranges.some(({ seen }) => seen !== null);
  }

  addKey(key: Uint8Array, entry: KeyValue | null): void {
    this.#keys.set(toKeyText(key), { key, modRevision: entry?.modRevision ?? 0 });
  }

  addRange(whole: WireRange): RangeRead {
    const read = new RangeRead(whole);
    this.#ranges.push(read);
    return read;
  }

  /**
   * The revision at which each key was read, alone or in a range, keyed by `toKeyText`. 0 for a key that `get` has
   * found missing.
   */
  revisions(): ReadonlyMap<string, number | undefined> {
    const all = new Map<string, number | undefined>();
    for (const [text, { modRevision }] of this.#keys) all.set(text, modRevision);
    for (const { keys, modRevisions } of this.#ranges)
      for (const [index, key] of keys.entries()) all.set(toKeyText(key), modRevisions[index]);
    return all;
  }

  /** The ranges read that contain one of these keys. The keys are encoded by `toKeyText`. */
  rangesWith(keys: readonly string[]): readonly WireRange[] {
    return this.#ranges.map(({ whole }) => whole).filter((range) => keys.some(isIn(range)));
  }

  /** Returns a key that was read and that the direct writes have changed. For a range, returns the range's start. */
  changedBy({ puts, deletions }: DirectWrites, caller: Caller): Uint8Array | undefined {
    if (puts.length + deletions.length === 0) return undefined;
    const textOf = (key: Uint8Array): string => toKeyText(caller.wholeKey(key));
    const [put, deleted] = [new Set(puts.map(({ key }) => toKeyText(key))), deletions.map(isIn)];
    const isDeleted = (key: Uint8Array): boolean => deleted.some((has) => has(textOf(key)));
    const single = this.#keys
      .values()
      .find(({ key, modRevision }) => put.has(textOf(key)) || (modRevision > 0 && isDeleted(key)));
    const range = this.#ranges.find(
      (read) =>
        read.seen !== null &&
        (put.values().some(isIn({ ...read.seen, ...caller.wholeRange(read.seen) })) ||
          read.keys.some(isDeleted)),
    );
    return single?.key ?? range?.whole.key;
  }

  /**
   * Builds the commit's comparisons. If no key of a range is newer than the snapshot, the range can only have lost
   * keys. Comparing its key count rules that out. Without `mayCount`, each key gets a comparison instead. Returns null
   * if those would be too many for any server.
   */
  comparisons(revision: number, mayCount: boolean): Comparison[] | null {
    const all = Array.from(this.#keys.values(), ({ key, modRevision }) =>
      modRevision === 0 ? missing(key) : compare(key, 'modRevision', '=', modRevision),
    );
    for (const { seen, count, keys } of this.#ranges) {
      if (seen === null) continue;
      const noNewerKey = compare(fromWireRange(seen), 'modRevision', '<', revision + 1);
      if (mayCount) all.push({ wire: { ...noNewerKey.wire, count } });
      else if (keys.length === count) all.push(noNewerKey, ...keys.map((key) => exists(key)));
      else return null;
    }
    return all;
  }
}
