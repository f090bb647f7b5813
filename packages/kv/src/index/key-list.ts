import { type Key, toKey } from '../key-range.ts';
import { type AdjacentLists, PackedLists, partBits, partRows, trimParts } from './packed-lists.ts';

const slotMask = partRows - 1;

/** The key of each row, as bytes outside of V8's heap. A million strings would cause long pauses of the garbage collector. */
export class KeyList {
  readonly #parts: PackedLists<Buffer>[] = [];

  /** Makes a new string each time. */
  get(row: number): Key {
    const part = this.#partOf(row);
    const slot = row & slotMask;
    return toKey(part.itemsOf(slot), part.startOf(slot), part.endOf(slot));
  }

  /**
   * Negative if the key of a row is less than `key`, 0 if they are equal, and positive otherwise. The magnitude is one
   * more than the length of their common prefix. The first `equalBytes` bytes are assumed to be equal.
   */
  compare(row: number, key: Key, equalBytes = 0): number {
    const part = this.#partOf(row);
    const slot = row & slotMask;
    const bytes = part.itemsOf(slot);
    const start = part.startOf(slot);
    const length = part.endOf(slot) - start;
    const common = Math.min(length, key.length);
    for (let index = equalBytes; index < common; index++) {
      const difference = (bytes[start + index] as number) - key.charCodeAt(index);
      if (difference !== 0) return difference < 0 ? -index - 1 : index + 1;
    }
    return Math.sign(length - key.length) * (common + 1);
  }

  /** A byte of a row's key, or -1 after its end. */
  byteOf(row: number, index: number): number {
    const part = this.#partOf(row);
    const slot = row & slotMask;
    const at = part.startOf(slot) + index;
    return at < part.endOf(slot) ? (part.itemsOf(slot)[at] as number) : -1;
  }

  /** The length of the common prefix of two rows' keys, up to `maxBytes`. It must be at least `equalBytes`. */
  commonBytes(row: number, other: number, equalBytes: number, maxBytes: number): number {
    const part = this.#partOf(row);
    const otherPart = this.#partOf(other);
    const slot = row & slotMask;
    const otherSlot = other & slotMask;
    const bytes = part.itemsOf(slot);
    const otherBytes = otherPart.itemsOf(otherSlot);
    const start = part.startOf(slot);
    const otherStart = otherPart.startOf(otherSlot);
    const end = Math.min(maxBytes, part.endOf(slot) - start, otherPart.endOf(otherSlot) - otherStart);
    let index = equalBytes;
    while (index < end && bytes[start + index] === otherBytes[otherStart + index]) index++;
    return index;
  }

  equals(row: number, key: Key | Uint8Array): boolean {
    if (typeof key === 'string') return this.compare(row, key) === 0;
    const part = this.#partOf(row);
    const slot = row & slotMask;
    const bytes = part.itemsOf(slot);
    const start = part.startOf(slot);
    if (part.endOf(slot) - start !== key.length) return false;
    for (let index = 0; index < key.length; index++) if (bytes[start + index] !== key[index]) return false;
    return true;
  }

  /** Sets the key of a row that has none. The row may be at most one after the last one. */
  set(row: number, key: Key): void {
    if (row >>> partBits === this.#parts.length) this.#parts.push(new PackedLists(allocate));
    const part = this.#partOf(row);
    const slot = row & slotMask;
    const start = part.extend(slot, key.length);
    part.itemsOf(slot).write(key, start, 'latin1');
  }

  /** Adds a part with these keys. All parts before it must be full. */
  loadPart(keys: AdjacentLists<Uint8Array>): void {
    const part = new PackedLists(allocate);
    part.load(keys);
    this.#parts.push(part);
  }

  /** Removes the key of a row, and moves that of the last row there. */
  remove(row: number, last: number): void {
    const part = this.#partOf(row);
    part.dropBefore(row & slotMask, part.endOf(row & slotMask));
    if (row !== last) part.take(row & slotMask, this.#partOf(last), last & slotMask);
    trimParts(this.#parts, last);
  }

  #partOf(row: number): PackedLists<Buffer> {
    return this.#parts[row >>> partBits] as PackedLists<Buffer>;
  }
}

function allocate(length: number): Buffer {
  return Buffer.alloc(length);
}
