import { type Key, type KeyRange, toKey, toKeyRange } from '@quorate/kv';
import { tellEffects, type TxnRequest } from '@quorate/protocol';

/** The keys on which a transaction depends, and those that it changes. */
export class Footprint {
  readonly #comparedKeys = new Set<Key>();
  readonly #comparedRanges: KeyRange[] = [];
  /** Of a deleted range only the first key counts. */
  readonly #written: Key[] = [];
  /** The memory for its keys, roughly. */
  bytes = 0;

  constructor(txn: TxnRequest) {
    const write = ({ key }: { readonly key: Uint8Array }): void => {
      this.#written.push(toKey(key));
      this.bytes += keyOverheadBytes + key.length;
    };
    tellEffects(
      { $case: 'txn', txn },
      {
        compare: ({ key, rangeEnd }) => {
          if (rangeEnd.length === 0) this.#comparedKeys.add(toKey(key));
          else this.#comparedRanges.push(toKeyRange(key, rangeEnd));
          this.bytes += keyOverheadBytes + key.length + rangeEnd.length;
        },
        write,
        delete: write,
      },
    );
  }

  /** Whether one of the two can make the other fail. */
  conflictsWith(other: Footprint): boolean {
    return (
      other.#written.some((key) => this.#compares(key)) || this.#written.some((key) => other.#compares(key))
    );
  }

  #compares(key: Key): boolean {
    return (
      this.#comparedKeys.has(key) ||
      this.#comparedRanges.some(({ start, end }) => start <= key && (end === null || key < end))
    );
  }
}

const keyOverheadBytes = 64;
