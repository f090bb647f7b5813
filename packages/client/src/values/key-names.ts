import { Buffer, isUtf8 } from 'node:buffer';
import { decodeText } from '../bytes.ts';
import { fromWireRange, type KeyRange, nextKey, toWireRange } from '../keys/key-range.ts';
import { isGiven } from '../options/option-names.ts';
import { describeType, QuorateError } from '../quorate-error.ts';

/** Throws `invalid-argument` unless `text` is a string. `what` names it, as in "the key of a typed value". */
export function checkText(what: string, text: string): string {
  if (typeof text === 'string') return text;
  throw new QuorateError('invalid-argument', `${what} must be a string, got ${describeType(text)}`);
}

/** The range of the keys below `prefix` that follow the cursor `after` in the given order. Null if it is empty. */
export function listedRange(
  prefix: string,
  after: string | undefined,
  order: 'ascending' | 'descending' | undefined,
): KeyRange | null {
  if (!isGiven(after)) return { prefix };
  const key = keyAfter(prefix, checkText('values.list: the option `after`', after));
  const all = toWireRange({ prefix });
  if (order !== 'descending') return fromWireRange({ ...all, key: nextKey(key) });
  return Buffer.compare(all.key, key) < 0 ? { from: all.key, to: key } : null;
}

/** Builds the full key from a prefix and a name. The inverse of `nameAfter`. */
function keyAfter(prefix: string, name: string): Uint8Array {
  // With the flag `u`, the pattern matches only lone surrogates, and not the second half of a surrogate pair.
  const parts = name.split(/([\udc80-\udcff])/u);
  const bytes = parts.map((part, index) =>
    index % 2 === 0 ? Buffer.from(part) : Buffer.of(part.charCodeAt(0) - 0xdc00),
  );
  return Buffer.concat([Buffer.from(prefix), ...bytes]);
}

/** The rest of a key after a prefix. Bytes that are not UTF-8 become lone surrogates, so that no two keys share a name. */
export function nameAfter(prefix: string, key: Uint8Array): string {
  const rest = key.subarray(Buffer.byteLength(prefix));
  if (isUtf8(rest)) return decodeText(rest);
  return Array.from(rest, (byte) => String.fromCharCode(byte < 0x80 ? byte : 0xdc00 + byte)).join('');
}
