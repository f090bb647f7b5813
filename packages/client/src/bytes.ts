import { Buffer } from 'node:buffer';
import { isBytes } from '@quorate/protocol/realms';
import { describeType, QuorateError } from './quorate-error.ts';

/** A key or value as an argument. A string stands for its UTF-8 encoding. */
export type Bytes = string | Uint8Array;

/**
 * ASCII strings up to this length are encoded by a loop instead of a TextEncoder. V8 allocates a Uint8Array of up to
 * this size on its own heap. Filling such an array in a loop is ten times faster than calling a TextEncoder.
 */
const shortMaxBytes = 64;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/**
 * Converts a key or value to bytes. A string is encoded as UTF-8. A Uint8Array is returned without being copied, so do
 * not change the array until the client call that uses it has settled.
 */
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

/**
 * A Buffer whose `slice` copies the bytes, like `Uint8Array.slice` and unlike `Buffer.slice`. A program may treat the
 * bytes that it gets from an embedded member or a live value as a Buffer or as a Uint8Array, and both must work.
 * Node.js does not let a class extend Buffer, so the prototypes are linked by hand.
 */
class CopyingBuffer extends Uint8Array<ArrayBufferLike> {
  static {
    Object.setPrototypeOf(CopyingBuffer.prototype, Buffer.prototype);
    // Inherit `constructor` from Buffer, because deep comparisons and serializers recognize a Buffer by that property.
    Reflect.deleteProperty(CopyingBuffer.prototype, 'constructor');
  }

  override slice(start?: number, end?: number): Buffer<ArrayBuffer> {
    return copyOf(this.subarray(start, end));
  }

  override subarray(start = 0, end: number = this.length): Uint8Array {
    const from = toOffset(start, this.length);
    const length = Math.max(0, toOffset(end, this.length) - from);
    return new CopyingBuffer(this.buffer, this.byteOffset + from, length);
  }
}

function toOffset(index: number, length: number): number {
  const whole = Math.trunc(index) || 0;
  return whole < 0 ? Math.max(0, length + whole) : Math.min(whole, length);
}

/**
 * Returns a Buffer over the same memory, so that `toString` gives text. A Buffer is returned unchanged. Any other
 * Uint8Array becomes a `CopyingBuffer`, so that `slice` still copies.
 */
export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes)
    ? bytes
    : (new CopyingBuffer(bytes.buffer, bytes.byteOffset, bytes.length) as Buffer);
}

/** Copies the bytes into a `CopyingBuffer`. The copy does not keep the original buffer in memory. */
export function copyOf(bytes: Uint8Array): Buffer<ArrayBuffer> {
  return asBuffer(new Uint8Array(bytes)) as Buffer<ArrayBuffer>;
}

/** Decodes UTF-8; invalid sequences become U+FFFD, as in `Response.text()`. */
export function decodeText(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}
