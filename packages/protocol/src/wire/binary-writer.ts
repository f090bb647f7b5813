import { halfOfWide, wide, wideHalves } from './wide-integer.ts';
import { WireError } from './wire-error.ts';

/** Messages lie one behind the other in buffers of this size: a buffer of its own costs more than a small message. */
const sharedBytes = 32 * 1024;
/** A longer message has a buffer of its own, so that nobody who keeps a part of it keeps much else. */
const sharingMaxBytes = 4 * 1024;
/** Below this many bytes a loop copies faster than TypedArray.set. */
const loopMaxBytes = 32;

/** What the length of a message takes at most. */
const lengthMaxBytes = 5;

/** Before each of several messages: a zero, because it is not compressed, and its length (4 bytes, big endian). */
export const messageHeadBytes = 5;

const textEncoder = new TextEncoder();
const twoTo32 = 0x1_0000_0000;
const uint64Max = 2n ** 64n - 1n;
const int64Min = -(2n ** 63n);
const int64Max = 2n ** 63n - 1n;

/** What a writer leaves to the next one. To make the view and the list takes as long as to write a small message. */
type Memory = {
  readonly buffer: ArrayBuffer;
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly forks: number[];
  /** Finished messages lie before this offset. */
  end: number;
};

/** Shared buffers that no writer has now. There are two, because a message may be encoded while another one is written. */
const spares: Memory[] = [];
const sparesMax = 2;

/** Messages that are longer than `sharedBytes` are written here, and copied when their length is known. */
let scratchBuffer: Memory | null = null;
/** A page of one of Kubernetes' lists fits. Beyond this, growing leaves up to three times the message as garbage. */
const scratchMaxBytes = 8 * 1024 * 1024;

/**
 * The bytes that the length of the last nested message took, by depth. The next one is probably similar, and is not moved
 * then.
 */
const lengthBytesAt = new Uint8Array(8).fill(1);

/**
 * Writes one message in protobuf's binary format. The generated codecs call it in place of ts-proto's usual
 * runtime, which costs several times as much for a small message.
 *
 * Every method that takes a 64-bit value throws a WireError if it does not fit or is a number outside the safe
 * integers.
 */
export class BinaryWriter {
  #memory: Memory;
  #buffer: Uint8Array<ArrayBuffer>;
  /** Where the message begins, and how far it is written. */
  #start: number;
  #position: number;
  /** The positions of the lengths of unfinished nested messages, and their number. */
  readonly #forks: number[];
  #depth = 0;

  constructor() {
    this.#memory = spares.pop() ?? allocate(sharedBytes);
    this.#start = this.#memory.end;
    this.#position = this.#start;
    this.#buffer = this.#memory.bytes;
    this.#forks = this.#memory.forks;
  }

  /** How much was written. */
  get length(): number {
    return this.#position - this.#start;
  }

  /** Returns the message. The writer cannot be used any more. */
  finish(): Uint8Array<ArrayBuffer> {
    const memory = this.#memory;
    const start = this.#start;
    const length = this.#position - start;
    if (memory.bytes.length > scratchMaxBytes) return new Uint8Array(memory.buffer, start, length);
    if (memory.bytes.length !== sharedBytes) {
      scratchBuffer = memory;
      // Unlike slice, the constructor does not fill its memory with zeros first.
      return new Uint8Array(new Uint8Array(memory.buffer, start, length));
    }
    if (spares.length < sparesMax) spares.push(memory);
    const isShared = length <= sharingMaxBytes;
    memory.end = isShared ? this.#position : start;
    return isShared
      ? new Uint8Array(memory.buffer, start, length)
      : this.#buffer.slice(start, this.#position);
  }

  /** Starts a nested message, which `join` ends. */
  fork(): this {
    const room = lengthBytesAt[this.#depth] ?? 1;
    this.#reserve(room);
    this.#forks[this.#depth] = this.#position;
    this.#depth += 1;
    this.#buffer[this.#position] = room; // Until `join` writes the length here.
    this.#position += room;
    return this;
  }

  join(): this {
    if (this.#depth === 0) throw new WireError('no nested message to end');
    // Room for a longer length. It may move the message, so that its beginning is looked up only afterwards.
    this.#reserve(lengthMaxBytes);
    this.#depth -= 1;
    const start = this.#forks[this.#depth] as number;
    const room = this.#buffer[start] as number;
    const length = this.#position - start - room;
    const needed = varintBytes(length);
    if (needed !== room) {
      this.#buffer.copyWithin(start + needed, start + room, this.#position);
      lengthBytesAt[this.#depth] = needed;
    }
    this.#position = start;
    this.uint32(length);
    this.#position += length;
    return this;
  }

  /** Starts one of several messages that lie one behind the other, as gRPC sends them. `endMessage` ends it. */
  beginMessage(): this {
    this.#forks[this.#depth] = this.#position;
    this.#depth += 1;
    this.#reserve(messageHeadBytes);
    this.#position += messageHeadBytes;
    return this;
  }

  endMessage(): this {
    if (this.#depth === 0) throw new WireError('no message to end');
    this.#depth -= 1;
    const start = this.#forks[this.#depth] as number;
    const length = this.#position - start - messageHeadBytes;
    const buffer = this.#buffer;
    buffer[start] = 0;
    buffer[start + 1] = length >>> 24;
    buffer[start + 2] = length >>> 16;
    buffer[start + 3] = length >>> 8;
    buffer[start + 4] = length;
    return this;
  }

  uint32(value: number): this {
    if (value >>> 0 !== value) {
      throw new WireError(`not an unsigned 32-bit integer: ${value}`);
    }
    if (this.#position + lengthMaxBytes > this.#buffer.length) this.#grow(lengthMaxBytes);
    const buffer = this.#buffer;
    let at = this.#position;
    let rest = value;
    while (rest > 0x7f) {
      buffer[at++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    buffer[at] = rest;
    this.#position = at + 1;
    return this;
  }

  int32(value: number): this {
    if ((value | 0) !== value) {
      throw new WireError(`not a 32-bit integer: ${value}`);
    }
    if (value >= 0) return this.uint32(value);
    this.#varint64(value >>> 0, 0xffff_ffff);
    return this;
  }

  bool(value: boolean): this {
    this.#reserve(1);
    this.#buffer[this.#position++] = value ? 1 : 0;
    return this;
  }

  bytes(value: Uint8Array): this {
    this.#reserve(value.length + lengthMaxBytes);
    return this.uint32(value.length).encoded(value);
  }

  /** Appends fields that were encoded before. */
  encoded(value: Uint8Array): this {
    const length = value.length;
    this.#reserve(length);
    if (length <= loopMaxBytes) {
      const buffer = this.#buffer;
      const at = this.#position;
      for (let index = 0; index < length; index++) buffer[at + index] = value[index] as number;
    } else {
      this.#buffer.set(value, this.#position);
    }
    this.#position += length;
    return this;
  }

  /** Lone surrogates become U+FFFD. */
  string(value: string): this {
    // No UTF-16 code unit takes more than three bytes of UTF-8.
    this.#reserve(value.length * 3 + 5);
    this.fork();
    this.#position += textEncoder.encodeInto(value, this.#buffer.subarray(this.#position)).written;
    return this.join();
  }

  uint64(value: number | bigint): this {
    if (typeof value === 'number') {
      if (value >>> 0 === value) return this.uint32(value);
      if (!Number.isSafeInteger(value) || value < 0) {
        throw new WireError(`not a safe unsigned integer: ${value}`);
      }
      this.#varint64(value % twoTo32, Math.floor(value / twoTo32));
    } else {
      if (value < 0n || value > uint64Max) throw new WireError(`not an unsigned 64-bit integer: ${value}`);
      this.#wideVarint(value);
    }
    return this;
  }

  int64(value: number | bigint): this {
    if (typeof value === 'number') {
      if (value >>> 0 === value) return this.uint32(value);
      if (!Number.isSafeInteger(value)) {
        throw new WireError(`not a safe integer: ${value}`);
      }
      const high = Math.floor(value / twoTo32);
      this.#varint64(value - high * twoTo32, high >>> 0);
    } else {
      if (value < int64Min || value > int64Max) throw new WireError(`not a 64-bit integer: ${value}`);
      this.#wideVarint(value);
    }
    return this;
  }

  fixed64(value: bigint): this {
    if (value < 0n || value > uint64Max) throw new WireError(`not an unsigned 64-bit integer: ${value}`);
    this.#reserve(8);
    wide[0] = value;
    this.#fixed32(wideHalves[halfOfWide.low] as number);
    this.#fixed32(wideHalves[halfOfWide.high] as number);
    return this;
  }

  double(value: number): this {
    return this.fixed64(new BigUint64Array(Float64Array.of(value).buffer)[0] as bigint);
  }

  #fixed32(value: number): void {
    const at = this.#position;
    this.#buffer[at] = value;
    this.#buffer[at + 1] = value >>> 8;
    this.#buffer[at + 2] = value >>> 16;
    this.#buffer[at + 3] = value >>> 24;
    this.#position = at + 4;
  }

  #wideVarint(value: bigint): void {
    wide[0] = value;
    this.#varint64(wideHalves[halfOfWide.low] as number, wideHalves[halfOfWide.high] as number);
  }

  /** Both halves are unsigned. */
  #varint64(low: number, high: number): void {
    this.#reserve(10);
    const buffer = this.#buffer;
    let lowRest = low;
    let highRest = high;
    while (highRest > 0) {
      buffer[this.#position++] = (lowRest & 0x7f) | 0x80;
      lowRest = ((lowRest >>> 7) | (highRest << 25)) >>> 0;
      highRest >>>= 7;
    }
    this.uint32(lowRest);
  }

  #reserve(bytes: number): void {
    if (this.#position + bytes > this.#buffer.length) this.#grow(bytes);
  }

  #grow(bytes: number): void {
    const start = this.#start;
    const written = this.#position - start;
    const memory = makeRoom(written, bytes);
    const larger = memory.bytes;
    larger.set(this.#buffer.subarray(start, this.#position));
    this.#memory = memory;
    this.#buffer = larger;
    this.#start = 0;
    this.#position = written;
    for (let each = 0; each < this.#depth; each += 1)
      this.#forks[each] = (this.#forks[each] as number) - start;
  }
}

/** A buffer for a message of which so many bytes were written, and so many follow at once. */
function makeRoom(written: number, bytes: number): Memory {
  if (written + bytes <= sharedBytes) return allocate(sharedBytes);
  const roomBytes = Math.max(written + bytes, 2 * written);
  const free = scratchBuffer;
  if (free === null || free.bytes.length < roomBytes) return allocate(roomBytes);
  scratchBuffer = null;
  return free;
}

function allocate(length: number): Memory {
  const buffer = new ArrayBuffer(length);
  return { buffer, bytes: new Uint8Array(buffer), forks: [], end: 0 };
}

function varintBytes(value: number): number {
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x20_0000) return 3;
  return value < 0x1000_0000 ? 4 : 5;
}
