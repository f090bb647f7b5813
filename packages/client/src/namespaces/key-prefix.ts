import { Buffer } from 'node:buffer';
import { afterPrefix, type WireRange } from '../keys/key-range.ts';

const zero = Uint8Array.of(0);

/**
 * Translates between the keys of a namespace and the whole keys of the store. No key is empty, so the prefix itself is no key
 * of the namespace.
 */
export class KeyPrefix {
  readonly bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  /** The prefix, followed by `rest`, in memory of its own. */
  before(rest: Uint8Array): Uint8Array {
    const whole = new Uint8Array(this.bytes.length + rest.length);
    whole.set(this.bytes);
    whole.set(rest, this.bytes.length);
    return whole;
  }

  /** The empty key stays empty, so that the cluster refuses it as it does outside a namespace. */
  wholeKey(key: Uint8Array): Uint8Array {
    return key.length === 0 ? key : this.before(key);
  }

  /** A range without an upper bound ends with the namespace. */
  wholeRange({ key, rangeEnd }: WireRange): WireRange {
    if (rangeEnd.length === 0) return { key: this.wholeKey(key), rangeEnd };
    const end = isOpen(rangeEnd) ? afterPrefix(this.bytes) : this.before(rangeEnd);
    return { key: this.wholeKey(key), rangeEnd: end };
  }

  has(whole: Uint8Array): boolean {
    return whole.length > this.bytes.length && this.bytes.every((byte, index) => byte === whole[index]);
  }

  /** `whole` must begin with the prefix. The result shares its memory. */
  innerKey(whole: Uint8Array): Uint8Array {
    return whole.subarray(this.bytes.length);
  }

  /** The part of any range that lies in the namespace. Null if there is none. */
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
