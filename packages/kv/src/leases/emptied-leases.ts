import { invalidMetadata, type MetadataChanges } from '../engine/changed-metadata.ts';
import type { Fact } from '../engine/engine.ts';
import { hashOf, SlotIndex, type Slots } from './slot-index.ts';

/** The cluster version from which on a wall-clock lease can be used after it has lost its last key. */
export const emptiedLeasesVersion = 5;

/**
 * What is kept of a wall-clock lease without keys. It is not removed when it expires, so compare `endDateMs` with the
 * wall-clock time.
 */
export type EmptiedLease = { readonly ttlSeconds: number; readonly endDateMs: number };

/** This many leases fit into a row that SQLite stores without an overflow page. */
const blockLeases = 100;
/** Compaction spares the newest blocks, so that a lease survives between a deletion and the put that follows. */
const keptBlocks = 101;

const entryPrefix = 'emptied/';
const headerBytes = 8;
const leaseBytes = 8 + 6 + 5;
const endTimeMaxMs = 2 ** 48 - 1;

/**
 * `content` has the revision of the last addition as a double. Each lease follows with its id (8 bytes), its end (6) and its
 * TTL (5), all little-endian. The id of a removed lease is 0.
 */
type Block = {
  readonly number: number;
  /** Its position in `#byHandle`, which differs between members. */
  readonly handle: number;
  readonly content: Buffer;
  /** How many leases were added, and how many of them are left. */
  added: number;
  left: number;
};

/**
 * The wall-clock leases that have lost their last key, for as long as the history has that key. Every put with a TTL
 * may add one, so they have no object, no timer and no metadata entry of their own. Decision 0032 has the reasons.
 *
 * All members must drop the same leases, so a change of the constants needs a cluster version.
 */
export class EmptiedLeases implements Slots {
  /** Oldest first, except between `restore` and the next `#inOrder`, which sorts them. */
  #blocks = new Map<number, Block>();
  #isSorted = true;
  #newest: Block | null = null;
  /** The handle 0 is not used, because the numbers of slots are positive. */
  readonly #byHandle: (Block | undefined)[] = [undefined];
  readonly #freeHandles: number[] = [];
  readonly #index = new SlotIndex(this);
  /** The numbers of the blocks that have changed since the last commit. */
  readonly #changed = new Set<number>();

  /** About how many bytes their metadata entries have. */
  get bytes(): number {
    const unusedLeases = blockLeases - (this.#newest?.added ?? blockLeases);
    return this.#blocks.size * (headerBytes + blockLeases * leaseBytes) - unusedLeases * leaseBytes;
  }

  get uncommitted(): number {
    return this.#changed.size;
  }

  /** Restores the blocks among these metadata entries. Throws an EngineError `damaged`. */
  restore(facts: readonly Fact[]): void {
    const entries = facts.filter(({ name }) => name.startsWith(entryPrefix));
    this.#index.reserve(entries.length * blockLeases);
    for (const { name, content } of entries) {
      const digits = name.slice(entryPrefix.length);
      const added = (content.length - headerBytes) / leaseBytes;
      const isValid = Number.isInteger(added) && added > 0 && added <= blockLeases;
      if (!isValid || !/^[\da-f]{12}$/.test(digits)) throw invalidMetadata(name);
      const block = this.#newBlock(Number.parseInt(digits, 16));
      block.content.set(content);
      while (block.added < added) this.#countAdded(block);
      this.#isSorted = false;
    }
  }

  get(id: bigint): EmptiedLease | undefined {
    const slot = this.#find(id);
    if (slot === null) return undefined;
    const { content } = this.#blockOf(slot) as Block;
    const offset = offsetOf(slot);
    return { ttlSeconds: content.readUIntLE(offset + 14, 5), endDateMs: content.readUIntLE(offset + 8, 6) };
  }

  /** Adds a lease that is not here. It stays at least until `revision` is compacted. */
  add(id: bigint, { ttlSeconds, endDateMs }: EmptiedLease, revision: number): void {
    const newest = this.#newest;
    const hasRoom = newest !== null && newest.added < blockLeases;
    const block = hasRoom ? newest : this.#newBlock((newest?.number ?? 0) + 1);
    const offset = offsetOf(block.added);
    block.content.writeDoubleLE(revision, 0);
    block.content.writeBigInt64LE(id, offset);
    block.content.writeUIntLE(Math.min(endDateMs, endTimeMaxMs), offset + 8, 6);
    block.content.writeUIntLE(ttlSeconds, offset + 14, 5);
    this.#countAdded(block);
    this.#changed.add(block.number);
    if (!hasRoom && newest?.left === 0) this.#drop(newest);
  }

  /** Returns whether the lease was here. */
  remove(id: bigint): boolean {
    const slot = this.#find(id);
    if (slot === null) return false;
    const block = this.#blockOf(slot) as Block;
    block.content.fill(0, offsetOf(slot), offsetOf(slot) + leaseBytes);
    block.left -= 1;
    this.#changed.add(block.number);
    if (block.left === 0 && block !== this.#newest) this.#drop(block);
    return true;
  }

  /** Drops the leases that were emptied at or before `revision`, in whole blocks, except the newest 10,000. */
  compact(revision: number): void {
    for (const block of this.#inOrder()) {
      if (this.#blocks.size <= keptBlocks || block.content.readDoubleLE(0) > revision) return;
      this.#drop(block);
    }
  }

  facts(): readonly Fact[] {
    return Array.from(this.#inOrder(), toFact);
  }

  /** Returns and clears the uncommitted changes. The caller must commit them at once. */
  takeMetadata(): MetadataChanges {
    const facts: Fact[] = [];
    const removedFacts: string[] = [];
    for (const number of this.#changed) {
      const block = this.#blocks.get(number);
      if (block === undefined) removedFacts.push(entryName(number));
      else facts.push(toFact(block));
    }
    this.#changed.clear();
    return { facts, removedFacts };
  }

  hashAt(slot: number): number | null {
    const content = this.#blockOf(slot)?.content;
    if (content === undefined) return null;
    const low = int32At(content, offsetOf(slot));
    const high = int32At(content, offsetOf(slot) + 4);
    return low === 0 && high === 0 ? null : hashOf(low, high);
  }

  holds(slot: number, id: bigint): boolean {
    return this.#blockOf(slot)?.content.readBigInt64LE(offsetOf(slot)) === id;
  }

  #find(id: bigint): number | null {
    if (this.#newest === null || id === 0n) return null;
    return this.#index.find(id, hashOf(Number(BigInt.asIntN(32, id)), Number(id >> 32n)));
  }

  #blockOf(slot: number): Block | undefined {
    return this.#byHandle[Math.floor(slot / blockLeases)];
  }

  #countAdded(block: Block): void {
    const slot = block.handle * blockLeases + block.added;
    const hash = this.hashAt(slot);
    block.added += 1;
    if (hash === null) return;
    block.left += 1;
    this.#index.add(slot, hash);
  }

  #newBlock(number: number): Block {
    const handle = this.#freeHandles.pop() ?? this.#byHandle.length;
    const content = Buffer.alloc(headerBytes + blockLeases * leaseBytes);
    const block = { number, handle, content, added: 0, left: 0 };
    this.#byHandle[handle] = block;
    this.#blocks.set(number, block);
    if (number > (this.#newest?.number ?? -1)) this.#newest = block;
    return block;
  }

  #drop({ number, handle }: Block): void {
    this.#blocks.delete(number);
    this.#byHandle[handle] = undefined;
    this.#freeHandles.push(handle);
    this.#changed.add(number);
  }

  #inOrder(): Iterable<Block> {
    if (!this.#isSorted) this.#blocks = new Map([...this.#blocks].sort(([one], [other]) => one - other));
    this.#isSorted = true;
    return this.#blocks.values();
  }
}

function offsetOf(slot: number): number {
  return headerBytes + (slot % blockLeases) * leaseBytes;
}

/** Like `readInt32LE`, but without argument checks, which would run twice per lease at startup. */
function int32At(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
  return low | ((bytes[at + 2] as number) << 16) | ((bytes[at + 3] as number) << 24);
}

function entryName(number: number): string {
  return `${entryPrefix}${number.toString(16).padStart(12, '0')}`;
}

/** The content is a copy, because an engine may keep it. */
function toFact({ number, content, added }: Block): Fact {
  const used = content.subarray(0, headerBytes + added * leaseBytes);
  return { name: entryName(number), content: new Uint8Array(used) };
}
