const chunkSlots = 4096;
const chunksMax = 512;
const slotsMax = chunkSlots * chunksMax;

/**
 * The sizes of values by their records' positions, because a lookup in the engine takes a third as long as a whole put.
 * Each position has one slot, so the latest two million fit without a conflict. The cache takes at most 16 MiB, which it
 * allocates as it fills. A size never becomes stale, because the record at a position never changes.
 */
export class SizeCache {
  /** A slot has two elements: the `lapOf` its position, or 0 if it is empty, and the size. */
  readonly #chunks = new Map<number, Uint32Array>();

  get(position: number): number | undefined {
    const chunk = this.#chunks.get(chunkOf(position));
    const at = 2 * (position % chunkSlots);
    return chunk?.[at] === lapOf(position) ? chunk[at + 1] : undefined;
  }

  set(position: number, bytes: number): void {
    let chunk = this.#chunks.get(chunkOf(position));
    if (chunk === undefined) this.#chunks.set(chunkOf(position), (chunk = new Uint32Array(2 * chunkSlots)));
    const at = 2 * (position % chunkSlots);
    chunk[at] = lapOf(position);
    chunk[at + 1] = bytes;
  }
}

function chunkOf(position: number): number {
  return Math.floor(position / chunkSlots) % chunksMax;
}

/** Tells apart the positions that share a slot. It counts from 1. */
function lapOf(position: number): number {
  return Math.floor(position / slotsMax) + 1;
}
