import { KeyList } from './key-list.ts';
import { type Key, toKey } from '../key-range.ts';

/** A power of two. The lowest bits of a hash select the shard, the next ones the slot. */
const shardCount = 256;
const shardBits = 8;
/** Up to this many keys, one shard is enough. It takes far fewer cache lines than many small shards. */
const singleShardMaxKeys = 8192;
const slotsMin = 8;
/** The hash of an empty slot, which no key has. */
const free = 0;
/** Among a million ordinary keys none is this far from its home slot. */
const defaultReach = 256;
const noSlot = -1;
const fnvOffset = 0x811c9dc5 | 0;
const fnvPrime = 0x01000193;

/** What `KeyTable.find` returns for a key that is not in the table. */
export const noRow = -1;

/**
 * Gives each key a *row*: a small number, under which other data of the key is kept in lists and typed arrays. The rows
 * have no gaps: when a key is removed, the key of the last row gets its row.
 *
 * A row is found by a hash table. When it is large, it consists of many small tables, so that it never pauses for long
 * when it grows. One large table would copy all entries each time it doubles.
 *
 * JavaScript's Map is no alternative, because V8 adds each string that is a Map's key to a global table. With a million
 * keys the garbage collector needs 20 ms for that table in every full collection, and look-ups take twice as long.
 */
export class KeyTable {
  #shards: readonly Shard[];
  readonly #reach: number;
  readonly #keys: KeyList;
  #size = 0;

  /** A table of the keys in a list. `hashes` has their hashes in the order of the rows, in pieces of any length. */
  static of(keys: KeyList, hashes: readonly Int32Array[], reach?: number): KeyTable {
    const table = new KeyTable(reach, keys);
    table.#size = hashes.reduce((sum, { length }) => sum + length, 0);
    // Filled one after another, each shard stays in the processor's cache, and never has to grow.
    const groups = groupByShard(hashes, table.#size > singleShardMaxKeys ? shardCount : 1);
    table.#shards = groups.map((entries) => new Shard(keys, table.#reach, entries));
    return table;
  }

  /** `reach` is the maximum probe length: an entry is within this many slots of its home slot. */
  constructor(reach = defaultReach, keys = new KeyList()) {
    this.#reach = reach;
    this.#keys = keys;
    this.#shards = [new Shard(this.#keys, reach)];
  }

  /** The number of keys. */
  get size(): number {
    return this.#size;
  }

  /** The row of a key, or `noRow`. It is quicker to look for bytes than for a string. */
  find(key: Key | Uint8Array): number {
    const hash = hashOf(key);
    return this.#shardOf(hash).find(key, hash);
  }

  /** The key of a row, which must be in use. */
  keyOf(row: number): Key {
    return this.#keys.get(row);
  }

  /** See `KeyList.compare`. This is quicker than `keyOf`. */
  compare(row: number, key: Key, equalBytes = 0): number {
    return this.#keys.compare(row, key, equalBytes);
  }

  /** See `KeyList.byteOf`. */
  byteOf(row: number, index: number): number {
    return this.#keys.byteOf(row, index);
  }

  /** See `KeyList.commonBytes`. */
  commonBytes(row: number, other: number, equalBytes: number, maxBytes: number): number {
    return this.#keys.commonBytes(row, other, equalBytes, maxBytes);
  }

  /** Adds a key that is not in the table, and returns its row. */
  add(key: Key): number {
    if (this.#shards.length === 1 && this.size === singleShardMaxKeys) this.#divide();
    const row = this.#size++;
    this.#keys.set(row, key);
    const hash = hashOf(key);
    this.#shardOf(hash).add(key, hash, row);
    return row;
  }

  /** Removes a key if it is in the table. Returns the row that it had, or `noRow`. */
  remove(key: Key): number {
    const hash = hashOf(key);
    const row = this.#shardOf(hash).remove(key, hash);
    if (row === noRow) return noRow;
    this.#size -= 1;
    if (row !== this.#size) {
      const moved = this.#keys.get(this.#size);
      const movedHash = hashOf(moved);
      this.#shardOf(movedHash).setRow(moved, movedHash, row);
    }
    this.#keys.remove(row, this.#size);
    return row;
  }

  #shardOf(hash: number): Shard {
    return this.#shards[hash & (this.#shards.length - 1)] as Shard;
  }

  /** Replaces the single shard. */
  #divide(): void {
    this.#shards = Array.from({ length: shardCount }, () => new Shard(this.#keys, this.#reach));
    for (let row = 0; row < this.#size; row++) {
      const key = this.#keys.get(row);
      const hash = hashOf(key);
      this.#shardOf(hash).add(key, hash, row);
    }
  }
}

/**
 * A hash table with open addressing and linear probing. An entry is in the first slot that was free, starting at its
 * home slot, and there is no free slot between them. At most three quarters of the slots are used.
 *
 * An attacker could choose keys with close hashes, so that each look-up probes a long run of slots. So entries that
 * find no slot within reach are in a Map, whose hashes are unpredictable. There are normally very few.
 */
class Shard {
  readonly #keys: KeyList;
  readonly #reach: number;
  /** Two numbers for each slot: the hash of the key, and its row. */
  #slots = new Int32Array(2 * slotsMin);
  #mask = slotsMin - 1;
  #count = 0;
  #overflow: Map<Key, number> | null = null;

  /** `keys` has the key of each row. `entries` has a hash and a row for each key with which the shard begins. */
  constructor(keys: KeyList, reach: number, entries?: Int32Array) {
    this.#keys = keys;
    this.#reach = reach;
    if (entries === undefined) return;
    this.#count = entries.length / 2;
    let slots = slotsMin;
    while (this.#count * 4 > slots * 3) slots *= 2;
    this.#rebuild(entries, slots);
  }

  find(key: Key | Uint8Array, hash: number): number {
    const slot = this.#slotOf(key, hash);
    if (this.#isTaken(slot)) return this.#rowAt(slot);
    return this.#overflow?.get(typeof key === 'string' ? key : toKey(key)) ?? noRow;
  }

  add(key: Key, hash: number, row: number): void {
    const slot = this.#freeSlotFor(hash);
    if (slot === noSlot) {
      this.#addToOverflow(key, row);
      return;
    }
    this.#fill(slot, hash, row);
    this.#count += 1;
    if (this.#count * 4 > (this.#mask + 1) * 3) this.#resize(2);
  }

  /** Changes the row of a key that is in the shard. */
  setRow(key: Key, hash: number, row: number): void {
    const slot = this.#slotOf(key, hash);
    if (this.#isTaken(slot)) this.#fill(slot, hash, row);
    else this.#addToOverflow(key, row);
  }

  /** Backward-shift deletion: later entries move up, as if the removed entry had never existed. */
  remove(key: Key, hash: number): number {
    let gap = this.#slotOf(key, hash);
    if (!this.#isTaken(gap)) {
      const row = this.#overflow?.get(key) ?? noRow;
      this.#overflow?.delete(key);
      return row;
    }
    const removed = this.#rowAt(gap);
    this.#count -= 1;
    for (let slot = this.#after(gap); this.#hashAt(slot) !== free; slot = this.#after(slot)) {
      if (((slot - gap) & this.#mask) >= this.#reach) break;
      const home = this.#homeOf(this.#hashAt(slot));
      // An entry must not move to a slot before its home slot.
      if (((slot - home) & this.#mask) >= ((slot - gap) & this.#mask)) {
        this.#fill(gap, this.#hashAt(slot), this.#rowAt(slot));
        gap = slot;
      }
    }
    this.#fill(gap, free, 0);
    if (this.#mask >= slotsMin && this.#count * 8 <= this.#mask) this.#resize(1 / 2);
    return removed;
  }

  /** The slot of the key, or the first free slot, or `noSlot` if both are out of reach. */
  #slotOf(key: Key | Uint8Array, hash: number): number {
    const slots = this.#slots;
    const mask = this.#mask;
    const reach = this.#reach;
    let slot = this.#homeOf(hash);
    for (let steps = 0; steps < reach; steps++) {
      const found = slots[2 * slot];
      if (found === free) return slot;
      if (found === hash && this.#keys.equals(slots[2 * slot + 1] as number, key)) return slot;
      slot = (slot + 1) & mask;
    }
    return noSlot;
  }

  #freeSlotFor(hash: number): number {
    let slot = this.#homeOf(hash);
    for (let steps = 0; steps < this.#reach; steps++) {
      if (this.#hashAt(slot) === free) return slot;
      slot = this.#after(slot);
    }
    return noSlot;
  }

  #isTaken(slot: number): boolean {
    return slot !== noSlot && this.#hashAt(slot) !== free;
  }

  #addToOverflow(key: Key, row: number): void {
    this.#overflow ??= new Map();
    this.#overflow.set(key, row);
  }

  #homeOf(hash: number): number {
    return (hash >>> shardBits) & this.#mask;
  }

  #after(slot: number): number {
    return (slot + 1) & this.#mask;
  }

  #hashAt(slot: number): number {
    return this.#slots[2 * slot] as number;
  }

  #rowAt(slot: number): number {
    return this.#slots[2 * slot + 1] as number;
  }

  #fill(slot: number, hash: number, row: number): void {
    this.#slots[2 * slot] = hash;
    this.#slots[2 * slot + 1] = row;
  }

  #resize(factor: number): void {
    this.#rebuild(this.#slots, (this.#mask + 1) * factor);
  }

  /** Replaces the table by one with `slots` slots, and inserts the entries of `old`. */
  #rebuild(old: Int32Array, slots: number): void {
    this.#slots = new Int32Array(2 * slots);
    this.#mask = slots - 1;
    for (let from = 0; from < old.length; from += 2) {
      const hash = old[from] as number;
      if (hash === free) continue;
      const row = old[from + 1] as number;
      const slot = this.#freeSlotFor(hash);
      if (slot === noSlot) {
        this.#addToOverflow(this.#keys.get(row), row);
        this.#count -= 1;
      } else {
        this.#fill(slot, hash, row);
      }
    }
  }
}

/** For each of `count` shards, the hash and the row of each of its keys. This is a counting sort. */
function groupByShard(hashes: readonly Int32Array[], count: number): Int32Array[] {
  const next = new Int32Array(count);
  for (const piece of hashes) countEntries(piece, next);
  let length = 0;
  for (const [shard, numbers] of next.entries()) {
    next[shard] = length;
    length += numbers;
  }
  const entries = new Int32Array(length);
  let row = 0;
  for (const piece of hashes) {
    placeEntries(piece, row, next, entries);
    row += piece.length;
  }
  return Array.from(next, (end, shard) => entries.subarray(next[shard - 1] ?? 0, end));
}

function countEntries(hashes: Int32Array, numbers: Int32Array): void {
  for (let at = 0; at < hashes.length; at++) {
    const shard = (hashes[at] as number) & (numbers.length - 1);
    numbers[shard] = (numbers[shard] as number) + 2;
  }
}

/** `next` has the index in `entries` at which each shard continues. */
function placeEntries(hashes: Int32Array, firstRow: number, next: Int32Array, entries: Int32Array): void {
  for (let at = 0; at < hashes.length; at++) {
    const hash = hashes[at] as number;
    const shard = hash & (next.length - 1);
    const to = next[shard] as number;
    entries[to] = hash;
    entries[to + 1] = firstRow + at;
    next[shard] = to + 2;
  }
}

/** The hash of a key in 32 bits: FNV-1a, mixed as in MurmurHash3. */
export function hashOf(key: Key | Uint8Array): number {
  let hash = fnvOffset;
  if (typeof key === 'string') {
    for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), fnvPrime);
  } else {
    for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ (key[at] as number), fnvPrime);
  }
  return mix(hash);
}

/** Copies a key, and returns its `hashOf`. One loop for both is quicker than two, and so are four bytes at a time. */
export function copyAndHash(
  source: DataView,
  start: number,
  end: number,
  target: DataView,
  at: number,
): number {
  let hash = fnvOffset;
  let from = start;
  let to = at;
  for (; from + 4 <= end; from += 4, to += 4) {
    const word = source.getInt32(from, true);
    target.setInt32(to, word, true);
    hash = Math.imul(hash ^ (word & 0xff), fnvPrime);
    hash = Math.imul(hash ^ ((word >>> 8) & 0xff), fnvPrime);
    hash = Math.imul(hash ^ ((word >>> 16) & 0xff), fnvPrime);
    hash = Math.imul(hash ^ (word >>> 24), fnvPrime);
  }
  for (; from < end; from++, to++) {
    const byte = source.getUint8(from);
    target.setUint8(to, byte);
    hash = Math.imul(hash ^ byte, fnvPrime);
  }
  return mix(hash);
}

function mix(fnv: number): number {
  let hash = Math.imul(fnv ^ (fnv >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  hash ^= hash >>> 16;
  return hash === free ? 1 : hash;
}
