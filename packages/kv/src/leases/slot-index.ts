/** The index grows one shard at a time, so an insertion rehashes at most one shard. */
const shardBits = 8;
const shardCount = 2 ** shardBits;
const cellsMin = 8;

/** What the slots hold. */
export interface Slots {
  /** The hash of the id in a slot, or null if the slot is vacant. */
  hashAt(slot: number): number | null;
  holds(slot: number, id: bigint): boolean;
}

type Shard = { readonly cells: Uint32Array; used: number };

/** Mixes the two halves of an id into 32 bits. */
export function hashOf(low: number, high: number): number {
  const mixed = Math.imul(low ^ Math.imul(high, 0x2c1b3c6d), 0x9e3779b1);
  return Math.imul(mixed ^ (mixed >>> 15), 0x297a2d39) >>> 0;
}

/**
 * Finds the slot of an id, in about eight bytes for each id: a hash table with linear probing that stores only the numbers
 * of slots, which are positive. Nothing is removed. A cell whose slot has lost its id is skipped until its shard is rebuilt.
 */
export class SlotIndex {
  readonly #slots: Slots;
  readonly #shards = new Map<number, Shard>();

  constructor(slots: Slots) {
    this.#slots = slots;
  }

  find(id: bigint, hash: number): number | null {
    const cells = this.#shards.get(shardOf(hash))?.cells;
    if (cells === undefined) return null;
    for (let cell = hash % cells.length; ; cell = (cell + 1) % cells.length) {
      const slot = cells[cell] as number;
      if (slot === 0) return null;
      if (this.#slots.holds(slot, id)) return slot;
    }
  }

  add(slot: number, hash: number): void {
    const shard = this.#shards.get(shardOf(hash));
    const hasRoom = shard !== undefined && 4 * shard.used < 3 * shard.cells.length;
    insert(hasRoom ? shard : this.#rebuild(shardOf(hash)), slot, hash);
  }

  /** Makes room for `count` ids in an empty index, so that adding them rebuilds hardly any shard. */
  reserve(count: number): void {
    if (count === 0) return;
    for (let number = 0; number < shardCount; number++) {
      if (!this.#shards.has(number)) this.#shards.set(number, newShard(count / shardCount));
    }
  }

  #rebuild(number: number): Shard {
    const kept: (readonly [slot: number, hash: number])[] = [];
    for (const slot of this.#shards.get(number)?.cells ?? []) {
      const hash = slot === 0 ? null : this.#slots.hashAt(slot);
      if (hash !== null && shardOf(hash) === number) kept.push([slot, hash]);
    }
    const shard = newShard(kept.length);
    for (const [slot, hash] of kept) insert(shard, slot, hash);
    this.#shards.set(number, shard);
    return shard;
  }
}

function newShard(ids: number): Shard {
  return { cells: new Uint32Array(cellsMin + Math.ceil(2.5 * ids)), used: 0 };
}

function shardOf(hash: number): number {
  return hash >>> (32 - shardBits);
}

function insert(shard: Shard, slot: number, hash: number): void {
  const { cells } = shard;
  let cell = hash % cells.length;
  for (; cells[cell] !== 0; cell = (cell + 1) % cells.length) if (cells[cell] === slot) return;
  cells[cell] = slot;
  shard.used += 1;
}
