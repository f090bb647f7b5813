import { isUtf8 } from 'node:buffer';
import type { KeyValue } from '@quorate/protocol';

/**
 * The JSON of a key in a list or an event. Bytes that are not UTF-8 go into a field of another name, so that no client
 * mistakes base64 for text.
 */
export function keyJson({ key, value, modRevision }: KeyValue, isDeleted = false): object {
  return { ...field('key', key), ...(isDeleted ? {} : field('value', value)), revision: modRevision };
}

function field(name: string, bytes: Uint8Array): Record<string, string> {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  return isUtf8(buffer) ? { [name]: buffer.toString() } : { [`${name}Base64`]: buffer.toString('base64') };
}

/** The length of each UTF-8 byte inside a JSON string: 1, 2 as in `\n`, or 6 as in `\u0000`. */
const escapedLengths = Uint8Array.from(
  { length: 256 },
  (_, byte) => JSON.stringify(String.fromCharCode(byte)).length - 2,
);

/** The bytes that a key and its value take in `keyJson`, without the names of the fields. */
export function keyJsonBytes({ key, value }: KeyValue): number {
  return fieldBytes(key) + fieldBytes(value);
}

function fieldBytes(bytes: Uint8Array): number {
  if (!isUtf8(bytes)) return 4 * Math.ceil(bytes.length / 3);
  let sum = 0;
  for (let at = 0; at < bytes.length; at += 1) sum += escapedLengths[bytes[at] as number] as number;
  return sum;
}
