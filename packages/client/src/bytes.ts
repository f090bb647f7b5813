import { Buffer } from 'node:buffer';
import { isBytes } from '@quorate/protocol/internal/realms';
import { describeType, QuorateError } from './quorate-error.ts';

/** A key or value as an argument. A string stands for its UTF-8 encoding. */
export type Bytes = string | Uint8Array;

/** V8 keeps an array of up to so many bytes in its heap. That is ten times as quick as a TextEncoder. */
const shortMaxBytes = 64;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Encodes a string. A Uint8Array is not copied: do not change it until the call has settled. */
export function toBytes(value: Bytes): Uint8Array {
  if (typeof value === 'string') return encodeText(value);
  if (isBytes(value)) return value;
  throw new QuorateError(
    'invalid-argument',
    `a key or value must be a string or a Uint8Array, got ${describeType(value)}`,
  );
}

function encodeText(text: string): Uint8Array {
  if (text.length > shortMaxBytes) return encoder.encode(text);
  const bytes = new Uint8Array(text.length);
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    if (code > 0x7f) return encoder.encode(text);
    bytes[index] = code;
  }
  return bytes;
}

/** The same memory as a Buffer. Results have Buffers, whose `toString` gives text, however the answer has travelled. */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** A copy that keeps no other bytes in memory. */
export function copyOf(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length);
  copy.set(bytes);
  return copy;
}

/** Decodes UTF-8; invalid sequences become U+FFFD, as in `Response.text()`. */
export function decodeText(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}
