import { Buffer } from 'node:buffer';
import { afterPrefix, type WireRange } from '../keys/key-range.ts';

const zero = Uint8Array.of(0);

/**
 * Translates between the keys of a namespace and the full keys of the store. Keys cannot be empty, so the prefix itself
 * is not a key of the namespace.
 */
export class KeyPrefix {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  /** Returns a new array with the prefix followed by `rest`. */
  before(rest: Uint8Array): Uint8Array {
    const whole = new Uint8Array(this.bytes.length + rest.length);
    whole.set(this.bytes);
    whole.set(rest, this.bytes.length);
    return whole;
  }

  /**
   * Adds the prefix to a key. The empty key stays empty, so that the cluster refuses it as it does outside a namespace.
   */
  wholeKey(key: Uint8Array): Uint8Array {
    return key.length === 0 ? key : this.before(key);
  }

  /** Adds the prefix to a range. A range without an upper bound ends at the end of the namespace. */
  wholeRange({ key, rangeEnd }: WireRange): WireRange {
    if (rangeEnd.length === 0) return { key: this.wholeKey(key), rangeEnd };
    const end = isOpen(rangeEnd) ? afterPrefix(this.bytes) : this.before(rangeEnd);
    return { key: this.wholeKey(key), rangeEnd: end };
  }

  has(whole: Uint8Array): boolean {
    return whole.length > this.bytes.length && this.bytes.every((byte, index) => byte === whole[index]);
  }

  /** Removes the prefix, with which `whole` must begin. The result shares the memory of `whole`. */
  innerKey(whole: Uint8Array): Uint8Array {
    return whole.subarray(this.bytes.length);
  }

  /** The part of a store range that lies in the namespace, without the prefix. Null if there is no such part. */
  innerRange({ key, rangeEnd }: WireRange): WireRange | null {
    if (rangeEnd.length === 0) return this.has(key) ? { key: this.innerKey(key), rangeEnd } : null;
    if (!this.has(key) && Buffer.compare(key, this.bytes) > 0) return null;
    if (!isOpen(rangeEnd) && Buffer.compare(rangeEnd, this.before(zero)) <= 0) return null;
    return {
      key: this.has(key) ? this.innerKey(key) : zero,
      rangeEnd: this.has(rangeEnd) ? this.innerKey(rangeEnd) : zero,
    };
  }
}

function isOpen(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 1 && rangeEnd[0] === 0;
}
