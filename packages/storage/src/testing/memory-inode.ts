import type { RandomStream } from '@quorate/raft/testing';

/** A completed write that no sync has made durable yet, with the bytes that it replaced. */
type UnsyncedWrite = {
  /** Writes to a file are numbered in the order of their completion. */
  readonly sequence: number;
  readonly position: number;
  readonly length: number;
  /** The bytes before the write. Shorter than `length` if the write extended the file. */
  readonly previous: Uint8Array;
  /** A sync failed, but the page cache considers the write durable. No later sync writes it. */
  readonly doomed: boolean;
};

/**
 * The content of a file in the page cache and on the disk.
 *
 * The inode keeps the content of the page cache, and the bytes that unsynced writes replaced. A power loss restores
 * these bytes in the sectors that it loses.
 */
export class MemoryInode {
  readonly #sectorBytes: number;
  #bytes = new Uint8Array(0);
  #length = 0;
  #durableLength = 0;
  #writeCount = 0;
  #unsynced: UnsyncedWrite[] = [];
  /** The newest synced write. `flipBit` does not damage it. */
  #lastSynced: { readonly position: number; readonly length: number } | null = null;

  /** The disk writes a sector completely or not at all. */
  constructor(sectorBytes: number) {
    this.#sectorBytes = sectorBytes;
  }

  get size(): number {
    return this.#length;
  }

  /** The number of the newest write. A sync that begins now includes it. */
  get lastWrite(): number {
    return this.#writeCount;
  }

  read(target: Uint8Array, position: number): number {
    const count = Math.max(0, Math.min(target.length, this.#length - position));
    target.set(this.#bytes.subarray(position, position + count));
    return count;
  }

  write(source: Uint8Array, position: number): void {
    const end = position + source.length;
    this.#reserve(end);
    const previous = this.#bytes.slice(position, Math.max(position, Math.min(end, this.#length)));
    this.#bytes.set(source, position);
    this.#length = Math.max(this.#length, end);
    this.#writeCount += 1;
    const sequence = this.#writeCount;
    this.#unsynced.push({ sequence, position, length: source.length, previous, doomed: false });
  }

  /** Makes the writes up to number `through` durable. */
  sync(through: number): void {
    const written = new Set<number>();
    for (const write of this.#unsynced) {
      if (write.sequence <= through && !write.doomed) {
        this.#durableLength = Math.max(this.#durableLength, write.position + write.length);
        this.#lastSynced = write;
        for (const { start } of this.#piecesOf(write)) {
          written.add(this.#sectorOf(start));
        }
      }
    }
    // If a sector was written again after a failed sync, its whole content has reached the disk.
    this.#unsynced = this.#unsynced.filter((write) =>
      write.doomed ? !written.has(this.#sectorOf(write.position)) : write.sequence > through,
    );
  }

  /** Fails a sync of the writes up to number `through`. Each sector has reached the disk, or never will. */
  failSync(through: number, random: RandomStream): void {
    this.#unsynced = this.#unsynced.flatMap((write) =>
      write.sequence > through || write.doomed
        ? [write]
        : this.#piecesOf(write).map(({ start, stop }) => ({
            sequence: write.sequence,
            position: start,
            length: stop - start,
            previous: write.previous.slice(start - write.position, stop - write.position),
            doomed: random.chance(0.5),
          })),
    );
  }

  /**
   * Simulates a power loss. Every sector of an unsynced write survives with probability `survival`, together with all
   * earlier writes to this sector. Returns the number of lost bytes.
   */
  losePower(survival: number, random: RandomStream): number {
    const settledSectors = new Set<number>();
    let lengthAfter = this.#durableLength;
    let lostBytes = 0;
    for (const write of this.#unsynced.toReversed()) {
      for (const { start, stop } of this.#piecesOf(write)) {
        const sector = this.#sectorOf(start);
        if (settledSectors.has(sector)) {
          continue;
        }
        if (!write.doomed && random.chance(survival)) {
          settledSectors.add(sector);
          lengthAfter = Math.max(lengthAfter, stop);
        } else {
          this.#restore(write, start, stop);
          lostBytes += stop - start;
        }
      }
    }
    this.#bytes.fill(0, lengthAfter, this.#length);
    this.#length = lengthAfter;
    this.#durableLength = lengthAfter;
    this.#unsynced = [];
    return lostBytes;
  }

  /**
   * Flips one bit of durable data. Returns the position, or null if there is nothing to damage. Unless the file
   * `isComplete`, the bit is before the newest synced write, because a log cannot distinguish damage to its last record
   * from a torn write.
   */
  flipBit(random: RandomStream, isComplete = false): number | null {
    const bound = isComplete
      ? this.#durableLength
      : Math.min(this.#durableLength, this.#lastSynced?.position ?? 0);
    if (bound === 0 || this.#unsynced.length > 0) {
      return null;
    }
    const position = random.integer(bound);
    const value = this.#bytes[position];
    if (value === undefined) {
      return null;
    }
    this.#bytes[position] = value ^ (1 << random.integer(8));
    return position;
  }

  /** Changes bytes on the disk. All earlier writes become durable, too. */
  overwrite(position: number, bytes: Uint8Array): void {
    this.write(bytes, position);
    this.sync(this.#writeCount);
  }

  /** Shortens the file on the disk. */
  truncate(size: number): void {
    this.sync(this.#writeCount);
    this.#bytes.fill(0, size);
    this.#length = Math.min(this.#length, size);
    this.#durableLength = this.#length;
  }

  #restore(write: UnsyncedWrite, start: number, stop: number): void {
    const replaced = write.previous.subarray(start - write.position, stop - write.position);
    this.#bytes.fill(0, start, stop);
    this.#bytes.set(replaced, start);
  }

  #reserve(size: number): void {
    if (size > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(size, this.#bytes.length * 2, 4096));
      larger.set(this.#bytes);
      this.#bytes = larger;
    }
  }

  #sectorOf(position: number): number {
    return Math.floor(position / this.#sectorBytes);
  }

  /** Cuts a write at the borders of sectors. */
  #piecesOf(write: UnsyncedWrite): { readonly start: number; readonly stop: number }[] {
    const pieces: { start: number; stop: number }[] = [];
    const end = write.position + write.length;
    for (let start = write.position; start < end; ) {
      const stop = Math.min(end, (this.#sectorOf(start) + 1) * this.#sectorBytes);
      pieces.push({ start, stop });
      start = stop;
    }
    return pieces;
  }
}
