import type { Key } from '../key-range.ts';
import type { KeyTable } from './key-table.ts';

type Keys = Pick<KeyTable, 'keyOf'>;

/** The number of keys that are sorted or returned at a time, in a millisecond or two. */
const sliceKeys = 4096;

/**
 * Sorts many rows by their keys, which differ, without long pauses. It sorts runs of a few thousand, and merges them in the
 * end. It keeps few keys, so that the garbage collector has little to do.
 */
export class SortedRuns {
  readonly #keys: Keys;
  readonly #runs: Int32Array[] = [];
  #unsorted: { readonly key: Key; readonly row: number }[] = [];

  constructor(keys: Keys) {
    this.#keys = keys;
  }

  add(key: Key, row: number): void {
    if (this.#unsorted.push({ key, row }) === sliceKeys) this.#sort();
  }

  /** Returns all rows in order. Nothing may be added after that. */
  *slices(): Iterable<readonly number[]> {
    if (this.#unsorted.length > 0) this.#sort();
    const merge = new Merge(this.#runs, this.#keys);
    for (let slice = merge.take(sliceKeys); slice.length > 0; slice = merge.take(sliceKeys)) yield slice;
  }

  #sort(): void {
    this.#runs.push(new Int32Array(this.#unsorted.sort(byKey).map(({ row }) => row)));
    this.#unsorted = [];
  }
}

function byKey(a: { readonly key: Key }, b: { readonly key: Key }): number {
  return a.key < b.key ? -1 : 1;
}

/** The rest of a run, from its smallest key on. */
type Rest = { readonly rows: Int32Array; next: number; key: Key };

/** A heap of the unfinished runs. The run with the smallest key is the first. */
class Merge {
  readonly #keys: Keys;
  readonly #rests: Rest[];

  constructor(runs: readonly Int32Array[], keys: Keys) {
    this.#keys = keys;
    // A sorted list is a heap.
    this.#rests = runs.map((rows) => ({ rows, next: 0, key: keys.keyOf(rows[0] as number) })).sort(byKey);
  }

  take(max: number): readonly number[] {
    const slice: number[] = [];
    while (slice.length < max) {
      const first = this.#rests[0];
      if (first === undefined) break;
      slice.push(first.rows[first.next] as number);
      this.#advance(first);
    }
    return slice;
  }

  #advance(first: Rest): void {
    first.next += 1;
    if (first.next < first.rows.length) {
      first.key = this.#keys.keyOf(first.rows[first.next] as number);
      this.#sink(first);
      return;
    }
    const last = this.#rests.pop();
    if (last !== undefined && last !== first) this.#sink(last);
  }

  /** Replaces the first element of the heap, and restores the order. */
  #sink(rest: Rest): void {
    const rests = this.#rests;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      const left = rests[child];
      const right = rests[child + 1];
      if (left === undefined) break;
      let smaller = left;
      if (right !== undefined && right.key < left.key) {
        smaller = right;
        child += 1;
      }
      if (rest.key < smaller.key) break;
      rests[at] = smaller;
      at = child;
    }
    rests[at] = rest;
  }
}
