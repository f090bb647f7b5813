import { compare, type Comparison } from '@quorate/client';
import type { KeySpan } from './key-span.ts';

type RangeRead = {
  readonly from: string;
  to: Uint8Array;
  readonly revision: number;
  readonly keys: string[];
};

/** Collects the reads that a commit without `transact` must check. */
export class ReadChecks {
  /** The `modRevision` of each key, or 0 for a missing one. */
  readonly #keys = new Map<string, number>();
  readonly #ranges: RangeRead[] = [];

  /** How many comparisons `transact` would need for these reads. */
  get count(): number {
    return this.#keys.size + this.#ranges.length;
  }

  addKey(key: string, modRevision: number): void {
    this.#keys.set(key, modRevision);
  }

  /** Passes on the keys that a range had at a revision. Only the part up to the last key that is taken is checked. */
  async *range(
    { from, to }: KeySpan,
    revision: number,
    keys: AsyncIterable<string> | Iterable<string>,
  ): AsyncGenerator<string, void> {
    const read: RangeRead = { from, to, revision, keys: [] };
    this.#ranges.push(read);
    for await (const key of keys) {
      read.keys.push(key);
      read.to = Buffer.from(`${key}\0`);
      yield key;
    }
    read.to = to;
  }

  /** These hold while everything that was read is unchanged. */
  conditions(): Comparison[] {
    return [
      ...Array.from(this.#keys, ([key, revision]) => compare(key, 'modRevision', '=', revision)),
      ...this.#ranges.flatMap(({ from, to, revision, keys }) => [
        compare({ from, to }, 'modRevision', '<', revision + 1),
        ...keys.map((key) => compare(key, 'version', '>', 0)),
      ]),
    ];
  }
}
