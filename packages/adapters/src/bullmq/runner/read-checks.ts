import { compare, type Comparison } from '@quorate/client';
import type { KeySpan } from './key-span.ts';

type RangeRead = {
  readonly from: string;
  to: Uint8Array;
  readonly revision: number;
  readonly keys: string[];
};

/**
 * Records reads, and turns them into the comparisons of a commit. `transact` does that by itself, so only commits that
 * bypass it need this class.
 */
export class ReadChecks {
  /** The `modRevision` at which each key was read, or 0 if the key was missing. */
  readonly #keys = new Map<string, number>();
  readonly #ranges: RangeRead[] = [];

  /** How many comparisons `transact` would need for these reads. */
  get count(): number {
    return this.#keys.size + this.#ranges.length;
  }

  addKey(key: string, modRevision: number): void {
    this.#keys.set(key, modRevision);
  }

  /**
   * Yields `keys`, which a range had at `revision`, and records them. The commit checks the range only up to the last
   * key that the caller has taken.
   */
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

  /** Returns comparisons that hold only if no recorded key or range has changed since it was read. */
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
