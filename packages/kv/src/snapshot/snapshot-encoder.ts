import type { Fact, PositionedRecord } from '../engine/engine.ts';

/** The kinds of chunks in their order. The first byte of a chunk has its kind. The same content gives the same chunks. */
export const chunkKinds = { start: 1, facts: 2, records: 3, end: 4 } as const;

/** The fixed part of a metadata entry: lengths of its name (16 bits) and its content (32 bits). */
export const entryPrefixBytes = 6;
/** The fixed part of a record: its position (64 bits), lengths of its header and its value (32 bits each). */
export const recordPrefixBytes = 16;

/** The size of a chunk, unless a single metadata entry or record is larger. */
const chunkTargetBytes = 64 * 1024;

/** The numbers of encoded metadata entries and records, which the end chunk stores. */
export type EncodedCounts = { facts: number; records: number };

export function* metadataChunks(facts: Iterable<Fact>, counts: EncodedCounts): Iterable<Uint8Array> {
  const chunk = new ChunkWriter(chunkKinds.facts);
  for (const { name, content } of facts) {
    const nameBytes = new TextEncoder().encode(name);
    const at = chunk.reserve(entryPrefixBytes, nameBytes, content);
    chunk.view.setUint16(at, nameBytes.length, true);
    chunk.view.setUint32(at + 2, content.length, true);
    counts.facts += 1;
    if (chunk.isFull) yield chunk.take();
  }
  if (!chunk.isEmpty) yield chunk.take();
}

export function* recordChunks(
  records: Iterable<PositionedRecord>,
  counts: EncodedCounts,
): Iterable<Uint8Array<ArrayBuffer>> {
  const chunk = new ChunkWriter(chunkKinds.records);
  for (const { position, header, value } of records) {
    const at = chunk.reserve(recordPrefixBytes, header, value);
    writeNumber(chunk.view, at, position);
    chunk.view.setUint32(at + 8, header.length, true);
    chunk.view.setUint32(at + 12, value.length, true);
    counts.records += 1;
    if (chunk.isFull) yield chunk.take();
  }
  if (!chunk.isEmpty) yield chunk.take();
}

/**
 * `formatVersion` is the store's format, so a release that is too old refuses the snapshot before it changes any data.
 */
export function startChunk(formatVersion: number): Uint8Array {
  const bytes = new Uint8Array(5);
  bytes[0] = chunkKinds.start;
  new DataView(bytes.buffer).setUint32(1, formatVersion, true);
  return bytes;
}

export function endChunk({ facts, records }: EncodedCounts): Uint8Array {
  const bytes = new Uint8Array(17);
  const view = new DataView(bytes.buffer);
  bytes[0] = chunkKinds.end;
  writeNumber(view, 1, facts);
  writeNumber(view, 9, records);
  return bytes;
}

/** A safe integer in 64 bits, little-endian. */
function writeNumber(view: DataView, at: number, value: number): void {
  view.setUint32(at, value >>> 0, true);
  view.setUint32(at + 4, Math.floor(value / 0x1_0000_0000), true);
}

class ChunkWriter {
  view: DataView;
  #bytes: Uint8Array<ArrayBuffer>;
  #length = 1;

  constructor(kind: number) {
    this.#bytes = new Uint8Array(chunkTargetBytes + 4096);
    this.#bytes[0] = kind;
    this.view = new DataView(this.#bytes.buffer);
  }

  get isFull(): boolean {
    return this.#length >= chunkTargetBytes;
  }

  get isEmpty(): boolean {
    return this.#length <= 1;
  }

  /** Adds both parts after space for a prefix, and returns the offset of that space. */
  reserve(prefixBytes: number, first: Uint8Array, second: Uint8Array): number {
    const at = this.#length;
    const end = at + prefixBytes + first.length + second.length;
    if (end > this.#bytes.length) this.#grow(end);
    this.#bytes.set(first, at + prefixBytes);
    this.#bytes.set(second, at + prefixBytes + first.length);
    this.#length = end;
    return at;
  }

  /** Returns a copy of the chunk, and begins the next one of the same kind. */
  take(): Uint8Array<ArrayBuffer> {
    const chunk = this.#bytes.slice(0, this.#length);
    this.#length = 1;
    return chunk;
  }

  #grow(size: number): void {
    const bytes = new Uint8Array(size);
    bytes.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = bytes;
    this.view = new DataView(bytes.buffer);
  }
}
