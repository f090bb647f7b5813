import { Buffer } from 'node:buffer';
import { nextKey, type WireRange } from '../keys/key-range.ts';

/** Encodes a key as a Latin-1 string. Such strings sort like the keys, and can be keys of a Map. */
export function toKeyText(key: Uint8Array): string {
  // V8 keeps a short array on its heap, and accessing `buffer` would move the array off the heap.
  if (key.length <= 64) return String.fromCharCode.apply(null, key as unknown as number[]);
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}

/** Returns a predicate for whether the range contains a key. The predicate takes the result of `toKeyText`. */
export function isIn({ key, rangeEnd }: WireRange): (key: string) => boolean {
  const [start, end] = [toKeyText(key), toKeyText(rangeEnd.length === 0 ? nextKey(key) : rangeEnd)];
  return (each) => start <= each && (end === '\0' || each < end);
}
