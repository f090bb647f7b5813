import { Buffer } from 'node:buffer';
import { nextKey, type WireRange } from '../keys/key-range.ts';

/** A key with one character for each byte. Such strings sort like the keys, and can be keys of a Map. */
export function toKeyText(key: Uint8Array): string {
  // A short array is in V8's heap, and to ask for its buffer would move it out.
  if (key.length <= 64) return String.fromCharCode.apply(null, key as unknown as number[]);
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}

/** Returns a function that tells whether a range has a key, given as by `toKeyText`. */
export function isIn({ key, rangeEnd }: WireRange): (key: string) => boolean {
  const [start, end] = [toKeyText(key), toKeyText(rangeEnd.length === 0 ? nextKey(key) : rangeEnd)];
  return (each) => start <= each && (end === '\0' || each < end);
}
