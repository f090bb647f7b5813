/** Where an item is in the log. */
export type Location = { readonly segmentId: number; readonly offset: number; readonly length: number };

const chunkPositions = 4096;
/** A mask instead of `%`: V8 treats positions read from a commit table as doubles, for which `%` is slow. */
const slotMask = chunkPositions - 1;
/** A row has the position within its chunk, and the three numbers of its location. Length 0 marks a removed record. */
const rowWords = 4;

/** The rows of one range of positions, in their order. Only its `owner` may change it. */
type Chunk = {
  readonly number: number;
  readonly owner: object;
  rows: Uint32Array;
  count: number;
  live: number;
};

/** The locations of all records. Memory use is proportional to their number, however sparse the positions are. */
export class RecordLocations {
  /** Ascending, and none is empty. */
  #chunks: Chunk[] = [];
  #owner: object = {};

  /** Returns a copy-on-write copy: each chunk is shared until either side changes it. */
  copy(): RecordLocations {
    const copy = new RecordLocations();
    copy.#chunks = this.#chunks.slice();
    this.#owner = {};
    return copy;
  }

  get(position: number): Location | null {
    const number = Math.floor(position / chunkPositions);
    const chunk = this.#chunks[this.#indexOf(number)];
    if (chunk?.number !== number) return null;
    const slot = position & slotMask;
    const row = rowOf(chunk, slot);
    return row < chunk.count && chunk.rows[row * rowWords] === slot ? locationAt(chunk, row) : null;
  }

  /** The records at or after a position, in order. Nothing may change meanwhile. */
  *from(position: number): Generator<readonly [number, Location]> {
    for (
      let index = this.#indexOf(Math.floor(position / chunkPositions));
      index < this.#chunks.length;
      index++
    ) {
      const chunk = this.#chunks[index] as Chunk;
      const first = chunk.number * chunkPositions;
      for (let row = rowOf(chunk, position - first); row < chunk.count; row++) {
        const location = locationAt(chunk, row);
        if (location !== null) yield [first + (chunk.rows[row * rowWords] as number), location];
      }
    }
  }

  /** The length 0 removes the record. Returns its earlier location. */
  set(position: number, segmentId: number, offset: number, length: number): Location | null {
    if (length === 0 && this.get(position) === null) return null;
    const number = Math.floor(position / chunkPositions);
    const index = this.#indexOf(number);
    const found = this.#chunks[index];
    const chunk =
      found?.number === number && found.owner === this.#owner ? found : this.#ownChunk(index, number);
    const slot = position & slotMask;
    const row = rowOf(chunk, slot);
    const at = row * rowWords;
    const hasRow = row < chunk.count && chunk.rows[at] === slot;
    const earlier = hasRow ? locationAt(chunk, row) : null;
    if (!hasRow) insertRow(chunk, row);
    const { rows } = chunk;
    rows[at] = slot;
    rows[at + 1] = segmentId;
    rows[at + 2] = offset;
    rows[at + 3] = length;
    chunk.live += (length > 0 ? 1 : 0) - (earlier === null ? 0 : 1);
    if (chunk.live === 0) this.#chunks.splice(index, 1);
    else if (2 * chunk.live < chunk.count) dropRemoved(chunk);
    return earlier;
  }

  /** Makes a chunk that is missing, or copies one that is shared. */
  #ownChunk(index: number, number: number): Chunk {
    const found = this.#chunks[index];
    const owner = this.#owner;
    if (found?.number !== number) {
      // Start with the size of the previous chunk, so that a chunk without gaps never grows and leaves no garbage.
      const rows = new Uint32Array(rowWords * (this.#chunks[index - 1]?.count ?? 1));
      this.#chunks.splice(index, 0, { number, owner, rows, count: 0, live: 0 });
    } else this.#chunks[index] = { ...found, owner, rows: found.rows.slice() };
    return this.#chunks[index] as Chunk;
  }

  /** The index of the first chunk with this number or a higher one. Most calls are for the last chunk. */
  #indexOf(number: number): number {
    const chunks = this.#chunks;
    let low = 0;
    let high = chunks.length;
    if (high > 0 && (chunks[high - 1] as Chunk).number === number) return high - 1;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((chunks[middle] as Chunk).number < number) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/**
 * The first row with this slot or a higher one. The number of gaps bounds the binary search, so a chunk without gaps
 * needs no search.
 */
function rowOf({ rows, count }: Chunk, slot: number): number {
  const lastSlot = count === 0 ? -1 : (rows[(count - 1) * rowWords] as number);
  if (slot > lastSlot) return count;
  let low = Math.max(0, count - 1 - (lastSlot - slot));
  let high = Math.min(count, slot);
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((rows[middle * rowWords] as number) < slot) low = middle + 1;
    else high = middle;
  }
  return low;
}

function locationAt({ rows }: Chunk, row: number): Location | null {
  const at = row * rowWords;
  const length = rows[at + 3] as number;
  return length === 0 ? null : { segmentId: rows[at + 1] as number, offset: rows[at + 2] as number, length };
}

function insertRow(chunk: Chunk, row: number): void {
  const { rows, count } = chunk;
  if (count * rowWords === rows.length) {
    chunk.rows = new Uint32Array(rowWords * Math.min(2 * count, chunkPositions));
    chunk.rows.set(rows);
  }
  if (row < count) chunk.rows.copyWithin((row + 1) * rowWords, row * rowWords, count * rowWords);
  chunk.count += 1;
}

function dropRemoved(chunk: Chunk): void {
  const { rows, count, live } = chunk;
  let end = 0;
  for (let at = 0; at < count * rowWords; at += rowWords) {
    if (rows[at + 3] === 0) continue;
    rows.copyWithin(end, at, at + rowWords);
    end += rowWords;
  }
  chunk.rows = rows.slice(0, end);
  chunk.count = live;
}
