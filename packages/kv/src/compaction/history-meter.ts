import type { StoredRecord } from '../engine/engine.ts';
import { decodeHeader } from '../mvcc/record.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { ChangeLog } from '../watch/change-log.ts';

/** The minimum space that an engine needs for a record besides its bytes. */
const recordOverheadBytes = 8;
/** The maximum of that overhead, for short records in full pages. */
const recordOverheadMaxBytes = 24;
/** The maximum number of records that an estimate samples. */
const samplesMax = 64;
/** One call of `measure` ends after reading this many bytes. */
const sliceMaxBytes = 4 * 1024 * 1024;

/** The limits of one call of `HistoryMeter.measure`. */
type MeasureLimits = {
  /** The most changes to read. */
  readonly maxChanges: number;
  /** Measuring stops once this much history is known. */
  readonly enoughBytes: number;
  /** The granularity of `revisionThatFrees`. The meter keeps one object per this many bytes of history. */
  readonly precisionBytes: number;
};

/**
 * Measures the history: the records that a compaction would remove. These are replaced values, deleted values and
 * deletions. The index has no sizes, so the meter reads the changes since the compacted revision, oldest first, each once.
 *
 * It counts the bytes of records. An engine needs more for them, because its pages are not full.
 */
export class HistoryMeter {
  readonly #map: VersionedMap;
  /** A compaction at `revision` frees the bytes of this part and of all before it. */
  #parts: { revision: number; bytes: number }[] = [];
  #bytes = 0;
  /** The position of the next change to read, and the revision of the last one that was read. */
  #position = 1;
  #revision = 0;
  /** The size of the deletions at `#revision`. Watchers need them until a later revision is compacted. */
  #deletionBytes = 0;
  /** Caches the position of the first change at the compacted revision. */
  #oldest = { revision: 0, position: 1 };

  constructor(map: VersionedMap) {
    this.#map = map;
  }

  /** The size of the history that `measure` has found, less what had been compacted by its last call. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether `bytes` is all the history. */
  get isComplete(): boolean {
    return this.#position === this.#map.nextPosition;
  }

  /** The number of puts and deletions since the compacted revision. It needs no `measure`. Throws an EngineError. */
  get changes(): number {
    const { compactedRevision, nextPosition } = this.#map;
    if (this.#oldest.revision !== compactedRevision) {
      const position = new ChangeLog(this.#map).locate(compactedRevision);
      this.#oldest = { revision: compactedRevision, position };
    }
    return nextPosition - this.#oldest.position;
  }

  /** The oldest revision whose compaction frees `bytes`, or else all measured history. 0 if none is measured. */
  revisionThatFrees(bytes: number): number {
    let left = bytes;
    for (const part of this.#parts) {
      left -= part.bytes;
      if (left <= 0) return part.revision;
    }
    return this.#parts.at(-1)?.revision ?? 0;
  }

  /**
   * If the index certainly has more than `maxVersions` replaced versions, the revision whose compaction leaves about
   * `keptVersions`. Otherwise 0. It needs no `measure`. Throws an EngineError.
   */
  revisionThatKeeps(maxVersions: number, keptVersions: number): number {
    const { compactedRevision, index } = this.#map;
    // Each change since the compacted revision is the newest version of its key, or a replaced one.
    const versions = this.changes - index.size;
    if (versions <= maxVersions) return 0;
    const { header } = this.#map.neededRecordAt(this.#oldest.position + Math.floor(versions - keptVersions));
    const { modRevision } = decodeHeader(header);
    return modRevision > compactedRevision ? modRevision : 0;
  }

  /** Estimates the space of the deletions that the compacted revision itself has made. Throws an EngineError. */
  compactedDeletionBytes(): number {
    const log = new ChangeLog(this.#map);
    if (log.compactedRevision === 0) return 0;
    const first = log.locate(log.compactedRevision);
    const changes = log.locate(log.compactedRevision + 1) - first;
    const samples = Math.min(changes, samplesMax);
    let bytes = 0;
    for (let sample = 0; sample < samples; sample++) {
      const { header } = this.#map.neededRecordAt(first + Math.floor((sample * changes) / samples));
      if (decodeHeader(header).version === 0) bytes += header.length + recordOverheadMaxBytes;
    }
    return samples === 0 ? 0 : Math.round((bytes * changes) / samples);
  }

  /** Reads more changes. Throws an EngineError. */
  measure({ maxChanges, enoughBytes, precisionBytes }: MeasureLimits): void {
    this.#forgetCompacted();
    for (let changes = 0, readBytes = 0; changes < maxChanges && readBytes < sliceMaxBytes; changes++) {
      if (this.isComplete || this.#bytes >= enoughBytes) return;
      readBytes += this.#readChange(precisionBytes);
    }
  }

  #forgetCompacted(): void {
    const { compactedRevision } = this.#map;
    if ((this.#parts[0]?.revision ?? Infinity) <= compactedRevision) {
      this.#parts = this.#parts.filter(({ revision }) => revision > compactedRevision);
      this.#bytes = this.#parts.reduce((sum, { bytes }) => sum + bytes, 0);
    }
    if (this.#revision >= compactedRevision) return;
    this.#position = new ChangeLog(this.#map).locate(compactedRevision);
    this.#revision = compactedRevision;
    this.#deletionBytes = 0;
  }

  /** Returns the number of bytes that it has read. */
  #readChange(precisionBytes: number): number {
    const record = this.#map.neededRecordAt(this.#position);
    const { key, modRevision, version } = decodeHeader(record.header);
    // A version that was replaced at the compacted revision is already compacted.
    const replaces = version !== 1 && modRevision > this.#map.compactedRevision;
    const replaced = replaces ? (this.#map.index.get(key)?.at(modRevision - 1) ?? null) : null;
    const replacedBytes = replaced === null ? 0 : sizeOf(this.#map.neededRecordAt(replaced.position));
    if (modRevision > this.#revision) {
      this.#add(modRevision, this.#deletionBytes, precisionBytes);
      this.#deletionBytes = 0;
    }
    this.#add(modRevision, replacedBytes, precisionBytes);
    if (version === 0) this.#deletionBytes += sizeOf(record);
    this.#revision = modRevision;
    this.#position += 1;
    return sizeOf(record) + replacedBytes;
  }

  #add(revision: number, bytes: number, precisionBytes: number): void {
    if (bytes === 0) return;
    this.#bytes += bytes;
    const last = this.#parts.at(-1);
    if (last === undefined || (last.revision < revision && last.bytes + bytes > precisionBytes)) {
      this.#parts.push({ revision, bytes });
    } else {
      last.revision = revision;
      last.bytes += bytes;
    }
  }
}

function sizeOf({ header, value }: StoredRecord): number {
  return header.length + value.length + recordOverheadBytes;
}
