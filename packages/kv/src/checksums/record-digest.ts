import { AssertionError } from 'node:assert';
import { crc32 } from 'node:zlib';
import type { PositionedRecord } from '../engine/engine.ts';
import { decodeHeader } from '../mvcc/record.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';

/** The records that a digest includes. */
export type DigestRange = {
  readonly firstPosition: number;
  /** The last record to include; `Infinity` for all. */
  readonly lastPosition: number;
  /**
   * Includes only versions that are current at this revision, so that the checksum is the same as long as the revision
   * can be read. `Infinity` includes all records that the store needs.
   */
  readonly throughRevision: number;
};

/**
 * - `unfinished`: there are more records.
 * - `finished`: all records are included.
 * - `outdated`: the store was compacted or replaced since the start. Start again.
 */
export type DigestProgress = 'unfinished' | 'finished' | 'outdated';

/** The parts of a store that a digest needs. */
export type DigestSource = {
  readonly map: VersionedMap;
  readonly readFrom: (position: number, maxRecords: number) => readonly PositionedRecord[];
  /** Whether the store still has the content with which the digest started. */
  readonly isCurrent: () => boolean;
};

/**
 * A CRC-32 of the needed records of a range. It is computed a few records at a time while the store is in use.
 *
 * Records never change, and the compacted revision alone decides which ones a store needs. So all members have the same
 * checksum for the same range at the same compacted revision, whatever engine they use and however many later entries
 * they have applied. Each record is read from the engine, not from memory, so that damage on the disk is found.
 */
export class RecordDigest {
  /** The compacted revision at which the checksum is valid. */
  readonly compactedRevision: number;
  readonly #source: DigestSource;
  readonly #range: DigestRange;
  #checksum = 0;
  #recordCount = 0;
  #readBytes = 0;
  #position: number;
  #isFinished = false;

  constructor(source: DigestSource, range: DigestRange) {
    this.#source = source;
    this.#range = range;
    this.#position = range.firstPosition;
    this.compactedRevision = source.map.compactedRevision;
  }

  get crc(): number {
    return this.#checksum;
  }

  /** The number of included records. */
  get records(): number {
    return this.#recordCount;
  }

  /** The size of the records that were read, included or not. */
  get readBytes(): number {
    return this.#readBytes;
  }

  /** All records of the range before this position are included. */
  get nextPosition(): number {
    return this.#position;
  }

  /** Reads at most `maxRecords` more records. Throws an EngineError. */
  step(maxRecords: number): DigestProgress {
    if (this.#isFinished) return 'finished';
    const { map, readFrom, isCurrent } = this.#source;
    if (!isCurrent() || map.compactedRevision !== this.compactedRevision) return 'outdated';
    const records = readFrom(this.#position, maxRecords);
    for (const record of records) {
      if (record.position > this.#range.lastPosition) break;
      if (map.isPaused && record.position >= map.nextPosition) break;
      const need = this.#needOf(record);
      if (need === 'later') break;
      this.#position = record.position + 1;
      this.#readBytes += record.header.length + record.value.length;
      if (need === 'needed') this.#add(record);
    }
    const last = records.at(-1);
    this.#isFinished = records.length < maxRecords || (last !== undefined && last.position >= this.#position);
    return this.#isFinished ? 'finished' : 'unfinished';
  }

  #needOf({ header }: PositionedRecord): 'needed' | 'not-needed' | 'later' {
    const { map } = this.#source;
    try {
      const { key, modRevision } = decodeHeader(header);
      const { throughRevision } = this.#range;
      if (modRevision > throughRevision) return 'later';
      const history = map.index.get(key);
      const isNeeded =
        throughRevision === Infinity
          ? history?.isNeeded(modRevision, this.compactedRevision)
          : history?.at(throughRevision)?.modRevision === modRevision;
      return isNeeded === true ? 'needed' : 'not-needed';
    } catch (error) {
      // An unreadable record is damaged. Include it, so that the checksum differs.
      if (error instanceof AssertionError) return 'needed';
      throw error;
    }
  }

  #add(record: PositionedRecord): void {
    this.#checksum = addRecord(this.#checksum, record);
    this.#recordCount += 1;
  }
}

function addRecord(checksum: number, { position, header, value }: PositionedRecord): number {
  return addBytes(addBytes(crc32(`${position},${header.length};`, checksum), header), value);
}

/** On Node.js 22 and 24.0 to 24.14, `crc32` of an empty array without memory returns 0, not the initial value. */
function addBytes(checksum: number, bytes: Uint8Array): number {
  return bytes.length === 0 ? checksum : crc32(bytes, checksum);
}
