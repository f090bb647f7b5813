import assert from 'node:assert/strict';
import type { Engine, EngineBatch, EngineView, Fact, PositionedRecord, StoredRecord } from './engine.ts';
import type { IndexFile } from './index-file.ts';
import { MemoryChunk } from './memory-chunk.ts';

/**
 * Stores everything in memory, for tests, simulations and temporary clusters.
 *
 * A view shares the chunks with the engine. Chunks of an earlier generation than the engine's may belong to a view, so
 * they are copied before a change.
 */
export class MemoryEngine implements Engine {
  readonly isPersistent: boolean = false;
  readonly upkeep = 'done';
  readonly indexFile: IndexFile | null;
  /** All chunks in the order of their positions. Empty ones remain until there are many. */
  #chunks: MemoryChunk[] = [];
  #emptyChunks = 0;
  #generation = 0;
  readonly #metadataByName = new Map<string, Uint8Array>();
  #totalBytes = 0;
  #inUseBytes = 0;

  /** Only tests need `indexFile`, because the content does not survive the process. */
  constructor(indexFile: IndexFile | null = null) {
    this.indexFile = indexFile;
  }

  commit(batch: EngineBatch): void {
    for (const record of batch.records) {
      this.#append(record);
    }
    for (const position of batch.removedPositions) {
      this.#remove(position);
    }
    for (const { name, content } of batch.facts) {
      this.#metadataByName.set(name, content.slice());
    }
    for (const name of batch.removedFacts) {
      this.#metadataByName.delete(name);
    }
  }

  read(position: number): StoredRecord | null {
    return this.#chunks[this.#indexOf(position)]?.read(position) ?? null;
  }

  valueBytes(position: number): number | null {
    return this.#chunks[this.#indexOf(position)]?.valueBytes(position) ?? null;
  }

  readFrom(position: number, maxRecords: number): readonly PositionedRecord[] {
    const found: PositionedRecord[] = [];
    for (let index = Math.max(0, this.#indexOf(position)); index < this.#chunks.length; index++) {
      for (const record of this.#chunks[index]?.recordsFrom(position) ?? []) {
        if (found.length === maxRecords) return found;
        found.push(record);
      }
    }
    return found;
  }

  openView(): EngineView {
    const facts = [...this.#metadataByName].map(([name, content]) => ({ name, content }));
    this.#generation += 1;
    return new MemoryView(facts, this.#chunks.slice());
  }

  async sync(): Promise<void> {
    // Memory cannot be made durable.
  }

  size(): { totalBytes: number; inUseBytes: number } {
    return { totalBytes: this.#totalBytes, inUseBytes: this.#inUseBytes };
  }

  /** Memory is freed when records are removed. */
  shrink(): boolean {
    return false;
  }

  async close(): Promise<void> {
    // The content remains, so that another store can open it like a file.
  }

  #append(record: PositionedRecord): void {
    while (this.#chunks.at(-1)?.isEmpty === true) {
      this.#chunks.pop();
      this.#emptyChunks -= 1;
    }
    if (this.#chunks.at(-1)?.hasRoomFor(record) !== true) {
      this.#chunks.push(MemoryChunk.startingAt(record.position, this.#generation));
    }
    this.#change(this.#chunks.length - 1, (chunk) => chunk.add(record));
  }

  #remove(position: number): void {
    const index = this.#indexOf(position);
    if (this.#chunks[index]?.has(position) !== true) return;
    this.#change(index, (chunk) => chunk.remove(position));
    if (!this.#chunks[index]?.isEmpty) return;
    this.#emptyChunks += 1;
    if (this.#emptyChunks * 2 > this.#chunks.length) {
      this.#chunks = this.#chunks.filter((chunk) => !chunk.isEmpty);
      this.#emptyChunks = 0;
    }
  }

  #change(index: number, work: (chunk: MemoryChunk) => void): void {
    const chunk = this.#chunkToChange(index);
    const { totalBytes, liveBytes } = chunk;
    work(chunk);
    this.#totalBytes += chunk.totalBytes - totalBytes;
    this.#inUseBytes += chunk.liveBytes - liveBytes;
  }

  /** Returns a chunk that belongs to no view. */
  #chunkToChange(index: number): MemoryChunk {
    const chunk = this.#chunks[index];
    assert(chunk !== undefined, 'a changed record is in a chunk');
    if (chunk.generation === this.#generation) return chunk;
    const copy = chunk.copy(this.#generation);
    this.#chunks[index] = copy;
    return copy;
  }

  /** The index of the last chunk that begins at or before a position; -1 if there is none. */
  #indexOf(position: number): number {
    let low = 0;
    let high = this.#chunks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#chunks[middle] as MemoryChunk).firstPosition <= position) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}

/** The chunks of a view do not change, so a list of them is a consistent state. */
class MemoryView implements EngineView {
  readonly #metadata: readonly Fact[];
  readonly #chunks: readonly MemoryChunk[];

  constructor(facts: readonly Fact[], chunks: readonly MemoryChunk[]) {
    this.#metadata = facts;
    this.#chunks = chunks;
  }

  facts(): readonly Fact[] {
    return this.#metadata;
  }

  headers(firstPosition?: number): Iterable<{ readonly position: number; readonly header: Uint8Array }> {
    return this.records(firstPosition);
  }

  *records(firstPosition = 1): Iterable<PositionedRecord> {
    for (const chunk of this.#chunks) {
      yield* chunk.recordsFrom(Math.max(firstPosition, chunk.firstPosition));
    }
  }

  close(): void {
    // Nothing to release.
  }
}
