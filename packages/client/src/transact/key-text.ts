import { Buffer } from 'node:buffer';
import { nextKey, type WireRange } from '../keys/key-range.ts';

/** A key with one character for each byte. Such strings sort like the keys, and can be keys of a Map. */
export function toKeyText(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1');
}

/** Returns a function that tells whether a range has a key, given as by `toKeyText`. */
export function isIn({ key, rangeEnd }: WireRange): (key: string) => boolean {
  const [start, end] = [toKeyText(key), toKeyText(rangeEnd.length === 0 ? nextKey(key) : rangeEnd)];
  return (each) => start <= each && (end === '\0' || each < end);
}
