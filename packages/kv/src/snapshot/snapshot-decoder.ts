import { clusterVersionMax } from '../commands/cluster-version.ts';
import type { Fact, PositionedRecord } from '../engine/engine.ts';
import { chunkKinds, entryPrefixBytes, recordPrefixBytes } from './snapshot-encoder.ts';
import { SnapshotError } from './snapshot-error.ts';

/** The content of a chunk. Its bytes are views of the chunk. */
export type SnapshotPart =
  | { readonly kind: 'start'; readonly formatVersion: number }
  | { readonly kind: 'facts'; readonly facts: readonly Fact[] }
  | { readonly kind: 'records'; readonly records: readonly PositionedRecord[] }
  | { readonly kind: 'end' };

/** Decodes the chunks of a `StoreSnapshot`. It checks their form, order and counts, but not each byte. */
export class SnapshotDecoder {
  #stage: SnapshotPart['kind'] = 'start';
  #lastPosition = 0;
  #entries = 0;
  #records = 0;

  /** The number of metadata entries decoded so far. */
  get factCount(): number {
    return this.#entries;
  }

  get recordCount(): number {
    return this.#records;
  }

  /** Throws a SnapshotError. */
  decode(chunk: Uint8Array): SnapshotPart {
    const input = new ChunkReader(chunk);
    switch (input.kind) {
      case chunkKinds.start:
        this.#enter('start', ['start']);
        this.#stage = 'facts';
        return { kind: 'start', formatVersion: readVersion(input) };
      case chunkKinds.facts: {
        this.#enter('facts', ['facts']);
        const facts = input.all(() => readEntry(input));
        this.#entries += facts.length;
        return { kind: 'facts', facts };
      }
      case chunkKinds.records: {
        this.#enter('records', ['facts', 'records']);
        const records = input.all(() => this.#readRecord(input));
        this.#records += records.length;
        return { kind: 'records', records };
      }
      case chunkKinds.end:
        this.#enter('end', ['facts', 'records']);
        this.#checkEnd(input);
        return { kind: 'end' };
      default:
        throw damaged('it has a part of a kind that does not exist');
    }
  }

  /** Call this after the last chunk. Throws a SnapshotError if the end is missing. */
  expectEnd(): void {
    if (this.#stage !== 'end') throw damaged('it ends too early');
  }

  #enter(next: SnapshotPart['kind'], allowed: readonly SnapshotPart['kind'][]): void {
    if (!allowed.includes(this.#stage)) throw damaged('its parts are in the wrong order');
    this.#stage = next;
  }

  #readRecord(input: ChunkReader): PositionedRecord {
    const at = input.take(recordPrefixBytes);
    const position = input.number(at);
    if (position <= this.#lastPosition) throw damaged('its records are in the wrong order');
    this.#lastPosition = position;
    const header = input.bytes(input.view.getUint32(at + 8, true));
    const value = input.bytes(input.view.getUint32(at + 12, true));
    return { position, header, value };
  }

  #checkEnd(input: ChunkReader): void {
    const at = input.take(16);
    input.expectEnd();
    if (input.number(at) !== this.#entries || input.number(at + 8) !== this.#records) {
      throw damaged('it does not hold as much as its end says');
    }
  }
}

function readVersion(input: ChunkReader): number {
  const version = input.view.getUint32(input.take(4), true);
  if (version > clusterVersionMax) {
    throw new SnapshotError(
      'newer-format',
      `the snapshot's content has format ${version}, this release knows up to ${clusterVersionMax}: upgrade this member first`,
    );
  }
  if (version === 0) throw damaged('it has no valid version');
  input.expectEnd();
  return version;
}

function readEntry(input: ChunkReader): Fact {
  const at = input.take(entryPrefixBytes);
  const name = input.text(input.view.getUint16(at, true));
  return { name, content: input.bytes(input.view.getUint32(at + 2, true)) };
}

export function damaged(found: string, cause?: unknown): SnapshotError {
  const message = `the content of the snapshot is invalid: ${found}`;
  return new SnapshotError('damaged', message, cause === undefined ? {} : { cause });
}

class ChunkReader {
  readonly view: DataView;
  readonly #chunk: Uint8Array;
  #at = 1;

  constructor(chunk: Uint8Array) {
    this.#chunk = chunk;
    this.view = new DataView(chunk.buffer, chunk.byteOffset, chunk.byteLength);
  }

  get kind(): number {
    return this.#chunk[0] ?? 0;
  }

  /** Skips bytes, and returns the offset of the first one. */
  take(count: number): number {
    const start = this.#at;
    if (start + count > this.#chunk.length) throw damaged('one of its parts ends too early');
    this.#at = start + count;
    return start;
  }

  bytes(count: number): Uint8Array {
    const start = this.take(count);
    return this.#chunk.subarray(start, start + count);
  }

  text(count: number): string {
    return new TextDecoder().decode(this.bytes(count));
  }

  number(at: number): number {
    const value = this.view.getUint32(at + 4, true) * 0x1_0000_0000 + this.view.getUint32(at, true);
    if (!Number.isSafeInteger(value)) throw damaged('it has a number that is too large');
    return value;
  }

  all<Item>(read: () => Item): readonly Item[] {
    const items: Item[] = [];
    while (this.#at < this.#chunk.length) items.push(read());
    return items;
  }

  expectEnd(): void {
    if (this.#at !== this.#chunk.length) throw damaged('one of its parts has bytes left over');
  }
}
