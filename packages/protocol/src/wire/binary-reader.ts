import { halfOfWide, wide, wideHalves } from './wide-integer.ts';
import { WireError } from './wire-error.ts';

/**
 * The deepest nesting of messages, so that a request cannot exhaust the stack. Each nested transaction takes two
 * levels, and a store accepts at most 128 nested transactions.
 */
const depthMax = 512;
/** A loop decodes ASCII strings up to this length. */
const asciiMaxBytes = 64;

const twoTo32 = 0x1_0000_0000;
const textDecoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/**
 * Reads a message in protobuf's binary format. Throws a WireError if the message is malformed: if it ends too early or
 * too late, if a number is not a safe integer, or if text is not UTF-8.
 *
 * Byte fields are views of the input, not copies.
 */
export class BinaryReader {
  pos = 0;
  readonly #input: Uint8Array;
  #depth = 0;
  /** The halves of the last 64-bit integer. They are signed, because V8 needs no object for such a number. */
  #low = 0;
  #high = 0;

  constructor(input: Uint8Array) {
    this.#input = input;
  }

  /** Starts a message of the given length, or with all of the input. Returns its end, which `leave` checks. */
  enter(length: number | undefined): number {
    this.#depth += 1;
    if (this.#depth > depthMax) {
      throw new WireError(`messages are nested more than ${depthMax} deep`);
    }
    return length === undefined ? this.#input.length : this.#endOf(length);
  }

  leave(end: number): void {
    if (this.pos !== end) {
      throw new WireError('a field reaches beyond the end of its message');
    }
    this.#depth -= 1;
  }

  /** Skips the value of an unknown field with this tag. */
  skip(tag: number): void {
    if (tag >>> 3 === 0) {
      throw new WireError('field number 0 is not allowed');
    }
    switch (tag & 7) {
      case 0:
        this.#varint64();
        return;
      case 1:
        this.pos = this.#endOf(8);
        return;
      case 2:
        this.pos = this.#endOf(this.uint32());
        return;
      case 5:
        this.pos = this.#endOf(4);
        return;
      default:
        throw new WireError(`wire type ${tag & 7} is not supported`);
    }
  }

  /** Where a field ends that holds several numbers. Its length is read now, and `pos` must be at the result when it ends. */
  packedEnd(): number {
    return this.#endOf(this.uint32());
  }

  /** Also reads tags and lengths. Of a longer varint it returns the low 32 bits, as protobuf requires. */
  uint32(): number {
    const byte = this.#input[this.pos];
    if (byte !== undefined && byte < 0x80) {
      this.pos += 1;
      return byte;
    }
    this.#varint64();
    return this.#low >>> 0;
  }

  int32(): number {
    return this.uint32() | 0;
  }

  bool(): boolean {
    this.#varint64();
    return this.#low !== 0 || this.#high !== 0;
  }

  bytes(): Uint8Array {
    const end = this.#endOf(this.uint32());
    const bytes = this.#input.subarray(this.pos, end);
    this.pos = end;
    return bytes;
  }

  string(): string {
    const end = this.#endOf(this.uint32());
    const start = this.pos;
    this.pos = end;
    if (end - start <= asciiMaxBytes) {
      const text = asciiText(this.#input, start, end);
      if (text !== null) return text;
    }
    try {
      return textDecoder.decode(this.#input.subarray(start, end));
    } catch (error) {
      throw new WireError('a string is not UTF-8', { cause: error });
    }
  }

  uint64(): bigint {
    this.#varint64();
    return bigintOf(this.#low, this.#high);
  }

  int64(): bigint {
    return BigInt.asIntN(64, this.uint64());
  }

  uint64Number(): number {
    this.#varint64();
    return this.#number(this.#high >>> 0);
  }

  int64Number(): number {
    this.#varint64();
    return this.#number(this.#high);
  }

  #number(high: number): number {
    return high === 0 && this.#low >= 0 ? this.#low : safe(high * twoTo32 + (this.#low >>> 0));
  }

  fixed64(): bigint {
    const end = this.#endOf(8);
    const low = this.#fixed32(this.pos);
    const high = this.#fixed32(this.pos + 4);
    this.pos = end;
    return bigintOf(low, high);
  }

  double(): number {
    return new Float64Array(BigUint64Array.of(this.fixed64()).buffer)[0] as number;
  }

  #fixed32(at: number): number {
    const bytes = this.#input;
    return (
      (bytes[at] as number) |
      ((bytes[at + 1] as number) << 8) |
      ((bytes[at + 2] as number) << 16) |
      ((bytes[at + 3] as number) << 24)
    );
  }

  #endOf(length: number): number {
    const end = this.pos + length;
    if (end > this.#input.length) {
      throw new WireError('the message ends before its last field does');
    }
    return end;
  }

  #varint64(): void {
    const bytes = this.#input;
    let at = this.pos;
    let low = 0;
    let high = 0;
    for (let shift = 0; shift < 70; shift += 7) {
      const byte = bytes[at++];
      if (byte === undefined) {
        throw new WireError('the message ends within an integer');
      }
      const bits = byte & 0x7f;
      if (shift < 28) {
        low |= bits << shift;
      } else if (shift === 28) {
        low |= bits << 28;
        high = bits >>> 4;
      } else {
        high |= bits << (shift - 32);
      }
      if (byte < 0x80) {
        this.pos = at;
        this.#low = low;
        this.#high = high;
        return;
      }
    }
    throw new WireError('an integer is longer than ten bytes');
  }
}

/** The last integer that was made. The writes of a batch repeat their session, and need no object each for it. */
const last = { low: 0, high: 0, value: 0n };

function bigintOf(low: number, high: number): bigint {
  if (low === last.low && high === last.high) return last.value;
  wideHalves[halfOfWide.low] = last.low = low;
  wideHalves[halfOfWide.high] = last.high = high;
  last.value = wide[0] as bigint;
  return last.value;
}

function safe(value: number): number {
  if (!Number.isSafeInteger(value)) {
    throw new WireError('an integer is outside the safe range');
  }
  return value;
}

/** Returns null if a byte is not ASCII. */
function asciiText(bytes: Uint8Array, start: number, end: number): string | null {
  let text = '';
  for (let index = start; index < end; index++) {
    const byte = bytes[index] as number;
    if (byte > 0x7f) return null;
    text += String.fromCharCode(byte);
  }
  return text;
}
