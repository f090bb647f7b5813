import assert from 'node:assert/strict';
import type { PositionedRecord, StoredRecord } from './engine.ts';

/** The size of a chunk, unless a single record is larger. It limits the work for one change. */
const chunkMaxBytes = 64 * 1024;
const chunkMinBytes = 4096;
const chunkMaxRecords = 1024;
/** Table elements per record: its position minus `firstPosition`, its offset, and its header and value lengths. */
const width = 4;
const positionsMax = 2 ** 32;
/** The header length of a record that was removed. */
const removed = 0xffff_ffff;

/**
 * Records with neighbouring positions in one buffer, in the order of their positions.
 *
 * There is no JavaScript object for a single record. A million records are only a few thousand objects, so the garbage
 * collector needs little time for them.
 */
export class MemoryChunk {
  /** See `MemoryEngine`. */
  readonly generation: number;
  readonly firstPosition: number;
  /** Written bytes never change, so readers may keep them. */
  #bytes: Uint8Array;
  #table: Uint32Array;
  /** The number of records in the table, including removed ones. */
  #count = 0;
  #usedBytes = 0;
  #live = { records: 0, bytes: 0 };

  static startingAt(firstPosition: number, generation: number): MemoryChunk {
    return new MemoryChunk(firstPosition, generation, new Uint8Array(0), new Uint32Array(width));
  }

  private constructor(firstPosition: number, generation: number, bytes: Uint8Array, table: Uint32Array) {
    this.firstPosition = firstPosition;
    this.generation = generation;
    this.#bytes = bytes;
    this.#table = table;
  }

  get isEmpty(): boolean {
    return this.#live.records === 0;
  }

  get totalBytes(): number {
    return this.#bytes.length;
  }

  get liveBytes(): number {
    return this.#live.bytes;
  }

  /** Returns a copy that can be changed independently. */
  copy(generation: number): MemoryChunk {
    const copy = new MemoryChunk(this.firstPosition, generation, this.#bytes, this.#table.slice());
    copy.#count = this.#count;
    copy.#usedBytes = this.#usedBytes;
    copy.#live = { ...this.#live };
    return copy;
  }

  hasRoomFor({ position, header, value }: PositionedRecord): boolean {
    const isFull =
      this.#count === chunkMaxRecords || this.#usedBytes + header.length + value.length > chunkMaxBytes;
    // The table may still have removed records at or after this position.
    const isLast = position - this.firstPosition > (this.#table[(this.#count - 1) * width] ?? -1);
    return this.#count === 0 || (!isFull && isLast && position - this.firstPosition < positionsMax);
  }

  /** Adds a record at the end. */
  add({ position, header, value }: PositionedRecord): void {
    assert(header.length < removed && value.length < removed, 'a record is not that large');
    const length = header.length + value.length;
    this.#makeRoom(length);
    this.#bytes.set(header, this.#usedBytes);
    this.#bytes.set(value, this.#usedBytes + header.length);
    this.#enter(position - this.firstPosition, this.#usedBytes, header.length, value.length);
    this.#usedBytes += length;
  }

  /** Removes a record if it exists, and frees memory when half of the bytes belong to removed ones. */
  remove(position: number): void {
    const at = this.#find(position);
    if (at === null) return;
    this.#live.records -= 1;
    this.#live.bytes -= this.#lengthAt(at);
    this.#table[at + 2] = removed;
    if (this.#live.bytes * 2 <= this.#bytes.length) this.#rewrite();
  }

  has(position: number): boolean {
    return this.#find(position) !== null;
  }

  read(position: number): StoredRecord | null {
    const at = this.#find(position);
    return at === null ? null : this.#recordAt(at);
  }

  valueBytes(position: number): number | null {
    const at = this.#find(position);
    return at === null ? null : (this.#table[at + 3] as number);
  }

  /** The records at or after a position, in order. */
  *recordsFrom(position: number): Iterable<PositionedRecord> {
    for (let at = this.#firstNotBefore(position); at < this.#count * width; at += width) {
      if (this.#table[at + 2] === removed) continue;
      const { header, value } = this.#recordAt(at);
      yield { position: this.firstPosition + (this.#table[at] as number), header, value };
    }
  }

  #recordAt(at: number): StoredRecord {
    const start = this.#table[at + 1] as number;
    const middle = start + (this.#table[at + 2] as number);
    const end = middle + (this.#table[at + 3] as number);
    return { header: this.#bytes.subarray(start, middle), value: this.#bytes.subarray(middle, end) };
  }

  #lengthAt(at: number): number {
    return (this.#table[at + 2] as number) + (this.#table[at + 3] as number);
  }

  /** The index of an existing record in the table, or null. */
  #find(position: number): number | null {
    const at = this.#firstNotBefore(position);
    const isThere = at < this.#count * width && this.#table[at] === position - this.firstPosition;
    return isThere && this.#table[at + 2] !== removed ? at : null;
  }

  #firstNotBefore(position: number): number {
    const offset = position - this.firstPosition;
    let low = 0;
    let high = this.#count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#table[middle * width] as number) < offset) low = middle + 1;
      else high = middle;
    }
    return low * width;
  }

  #makeRoom(length: number): void {
    const neededBytes = this.#usedBytes + length;
    if (neededBytes > this.#bytes.length) {
      const grownBytes = Math.min(chunkMaxBytes, Math.max(chunkMinBytes, this.#bytes.length * 2));
      const bytes = new Uint8Array(Math.max(neededBytes, grownBytes));
      bytes.set(this.#bytes.subarray(0, this.#usedBytes));
      this.#bytes = bytes;
    }
    if (this.#count * width === this.#table.length) {
      const table = new Uint32Array(this.#table.length * 2);
      table.set(this.#table);
      this.#table = table;
    }
  }

  #enter(offset: number, start: number, headerLength: number, valueLength: number): void {
    this.#table.set([offset, start, headerLength, valueLength], this.#count * width);
    this.#count += 1;
    this.#live.records += 1;
    this.#live.bytes += headerLength + valueLength;
  }

  /** Moves the remaining records to new buffers of the right size. */
  #rewrite(): void {
    const table = this.#table;
    const bytes = this.#bytes;
    const count = this.#count;
    this.#bytes = new Uint8Array(this.#live.bytes);
    this.#table = new Uint32Array(Math.max(1, this.#live.records) * width);
    this.#count = 0;
    this.#usedBytes = 0;
    this.#live = { records: 0, bytes: 0 };
    for (let at = 0; at < count * width; at += width) {
      const [offset = 0, start = 0, headerLength = 0, valueLength = 0] = table.subarray(at, at + width);
      if (headerLength === removed) continue;
      const length = headerLength + valueLength;
      this.#bytes.set(bytes.subarray(start, start + length), this.#usedBytes);
      this.#enter(offset, this.#usedBytes, headerLength, valueLength);
      this.#usedBytes += length;
    }
  }
}
