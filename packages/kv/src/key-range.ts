/**
 * A key in the store: a string with one character for each byte, so that strings sort like the bytes. Comparing them
 * takes a third of the time that byte arrays take.
 */
export type Key = string;

/** The keys from `start` to before `end`, or to the last key if `end` is null. Empty if `end` <= `start`. */
export type KeyRange = { readonly start: Key; readonly end: Key | null };

/** A scratch array for each length of short key. Building a string from it takes half as long as from a Buffer. */
const codesByLength = Array.from({ length: 33 }, (_, length) => Array.from({ length }, () => 0));

/** Converts the bytes from `start` to before `end`. */
export function toKey(bytes: Uint8Array, start = 0, end = bytes.length): Key {
  const codes = codesByLength[end - start];
  if (codes === undefined) {
    const buffer = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, end);
    return buffer.toString('latin1', start, end);
  }
  for (let index = 0; index < codes.length; index++) codes[index] = bytes[start + index] as number;
  return String.fromCharCode.apply(null, codes);
}

export function toBytes(key: Key): Uint8Array {
  const bytes = new Uint8Array(key.length);
  for (let index = 0; index < key.length; index++) {
    bytes[index] = key.charCodeAt(index);
  }
  return bytes;
}

/** The range of a request. Without a `range_end` it is one key, and a single zero byte means no limit. */
export function toKeyRange(key: Uint8Array, rangeEnd: Uint8Array): KeyRange {
  const start = toKey(key);
  if (rangeEnd.length === 0) {
    // No key lies between a key and the same key with a zero byte after it.
    return { start, end: `${start}\0` };
  }
  if (rangeEnd.length === 1 && rangeEnd[0] === 0) {
    return { start, end: null };
  }
  return { start, end: toKey(rangeEnd) };
}

/** The keys after `key`, or all keys if that is null. */
export function keysAfter(key: Key | null): KeyRange {
  return { start: key === null ? '' : `${key}\0`, end: null };
}

/** The first key after all that begin with a prefix, or null if there is none. */
export function afterPrefix(prefix: Key): Key | null {
  let at = prefix.length - 1;
  while (prefix[at] === '\xff') at -= 1;
  return at === -1 ? null : prefix.slice(0, at) + String.fromCharCode(prefix.charCodeAt(at) + 1);
}

/** The order in which a walk visits keys: 1 is ascending, and -1 descending. */
export type Direction = 1 | -1;

/** The part of a range that a walk visits from `key` on, which includes that key. */
export function partFrom({ start, end }: KeyRange, key: Key, direction: Direction): KeyRange {
  return direction === 1 ? { start: key, end } : { start, end: `${key}\0` };
}

/** The part of a range that a walk visits before it reaches `key`. */
export function partUntil({ start, end }: KeyRange, key: Key, direction: Direction): KeyRange {
  return direction === 1 ? { start, end: key } : { start: `${key}\0`, end };
}

/** Whether a request with this `range_end` is for a single key. */
export function isSingleKey(rangeEnd: Uint8Array): boolean {
  return rangeEnd.length === 0;
}
