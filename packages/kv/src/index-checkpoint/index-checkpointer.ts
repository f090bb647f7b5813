import type { MetadataChanges } from '../engine/changed-metadata.ts';
import { EngineError } from '../engine/engine-error.ts';
import type { IndexFile } from '../engine/index-file.ts';
import { type Key, keysAfter } from '../key-range.ts';
import { initialState } from '../store-state.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { type IndexCheckpoint, checkpointEntryName, encodeCheckpoint } from './checkpoint-metadata.ts';
import { PartWriter } from './checkpoint-part.ts';

/** When checkpoints are written, and how. */
export type CheckpointOptions = {
  /** A checkpoint is due when startup would read at least this many records, and at least a quarter of the index. */
  readonly minRecords: number;
  /** The maximum number of keys in one part. A part holds at most twice as many versions. */
  readonly partMaxKeys: number;
};

/** Startup reads `minRecords` records in a fifth of a second, and writing a part takes one or two milliseconds. */
export const defaultCheckpointOptions: CheckpointOptions = { minRecords: 50_000, partMaxKeys: 2048 };

/** A checkpoint is due when this fraction of the index is missing from the last checkpoint. */
const outdatedPart = 1 / 4;
/** A quiet store writes a checkpoint sooner, to restart faster after a kill. */
const quietOutdatedPart = 1 / 16;
/** A store is quiet if `quietLooks` calls of `look` in a row each found at most `quietMaxRecords` new records. */
const quietLooks = 16;
const quietMaxRecords = 16;
/** A part ends once the total length of its keys reaches this size. */
const partMaxKeyBytes = 1024 * 1024;
/** How many keys a step may visit per key that fits into a part. Keys newer than the checkpoint are only skipped. */
const visitsPerKey = 4;

/** A checkpoint that is being written. */
type Unfinished = IndexCheckpoint & {
  /** The last key that was visited, or null. */
  readonly after: Key | null;
  /** The revision of the last version that was written, if `after` may have more of them. */
  readonly cutAt: number | null;
};

/**
 * Writes the index to a file from time to time, so that a start does not read the headers of all records.
 *
 * A checkpoint has all records before a position. A start adds the records after it. Meanwhile compaction may have
 * removed some, and the index then has versions without a record. Nobody reads them, because their revisions are
 * compacted, and the next compaction removes them from the index. There is one exception: if a deletion after the
 * checkpoint is removed, the key would exist again. So the commit that removes such a deletion also invalidates the
 * checkpoint.
 */
export class IndexCheckpointer {
  readonly #file: IndexFile | null;
  readonly #options: CheckpointOptions;
  #valid: IndexCheckpoint | null;
  #unfinished: Unfinished | null = null;
  /** Whether the engine may have a metadata entry about a checkpoint that is not valid any more. */
  #mustForget = false;
  /** After a failure the next attempt waits for this position. */
  #notBefore = 0;
  #lookedAtPosition = 0;
  #quietCount = 0;

  /** `valid` is the checkpoint from which the index was loaded, or null. */
  constructor(file: IndexFile | null, options: CheckpointOptions, valid: IndexCheckpoint | null) {
    this.#file = file;
    this.#options = options;
    this.#valid = valid;
    this.#mustForget = valid === null;
  }

  /** Like `isDue`, and sooner if the store is quiet. Call it regularly. */
  look(map: VersionedMap): boolean {
    const isQuiet = map.nextPosition - this.#lookedAtPosition <= quietMaxRecords;
    this.#lookedAtPosition = map.nextPosition;
    this.#quietCount = isQuiet ? this.#quietCount + 1 : 0;
    return this.isDue(map, this.#quietCount >= quietLooks ? quietOutdatedPart : outdatedPart);
  }

  /**
   * Whether startup would have to read many records, or load a file whose versions are mostly compacted. Those records
   * must be at least the fraction `minPart` of the index.
   */
  isDue(map: VersionedMap, minPart: number): boolean {
    if (this.#file === null || map.nextPosition < this.#notBefore) return false;
    if (this.#unfinished !== null) return true;
    const unread = map.nextPosition - (this.#valid ?? initialState).nextPosition;
    const { minRecords } = this.#options;
    const { size, versions } = map.index;
    const fileVersions = this.#valid?.versions ?? 0;
    if (fileVersions > 2 * versions + minRecords) return true;
    // A key may have many versions, and the file has all of them.
    return unread >= Math.max(minRecords, Math.max(size, fileVersions) * minPart);
  }

  /**
   * Begins a checkpoint or writes the next part of it. Returns whether it is finished. It is valid after the next
   * commit, which must contain `takeMetadata`. A file error abandons the checkpoint, but does no harm to the store.
   */
  step(map: VersionedMap, removedRevision: number): boolean {
    const file = this.#file;
    if (file === null) return true;
    try {
      if (this.#unfinished === null) file.begin();
      const current = this.#unfinished ?? {
        nextPosition: map.nextPosition,
        removedRevision,
        deletions: map.deletions,
        crc: 0,
        versions: 0,
        after: null,
        cutAt: null,
      };
      if (hasLostVersions(map, current)) {
        this.abandon();
        return false;
      }
      const { part, after, cutAt, isLast } = nextPart(map, current, this.#options.partMaxKeys);
      const { bytes, crc } = part.finish(current.crc);
      const versions = current.versions + part.versions;
      if (part.entries > 0) file.append(bytes);
      if (!isLast) {
        this.#unfinished = { ...current, crc, versions, after, cutAt };
        return false;
      }
      file.finish();
      this.#valid = { ...current, crc, versions };
      this.#unfinished = null;
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      // A full disk, for example, which also stops the commits of the engine. The store does not need the file.
      this.abandon();
      this.#notBefore = map.nextPosition + this.#options.minRecords;
    }
    return true;
  }

  /** Must be called before a commit removes the record of a deletion. */
  removingDeletion(position: number): void {
    if (this.#unfinished !== null && position >= this.#unfinished.nextPosition) this.abandon();
    if (this.#valid === null || position < this.#valid.nextPosition) return;
    this.#valid = null;
    this.#mustForget = true;
  }

  /** The changes for a commit of all records of `map`. `appliedIndex` is that of the commit. */
  takeMetadata(map: VersionedMap, appliedIndex: number): MetadataChanges {
    if (this.#valid !== null)
      return { facts: [encodeCheckpoint(this.#valid, appliedIndex, map.deletions)], removedFacts: [] };
    const removedFacts = this.#mustForget ? [checkpointEntryName] : [];
    this.#mustForget = false;
    return { facts: [], removedFacts };
  }

  /** Gives up a checkpoint that is not finished. */
  abandon(): void {
    this.#unfinished = null;
    this.#file?.close();
  }
}

/**
 * Whether compaction has removed versions of a key between two parts. The first part has the older ones. If a deletion
 * after them is gone, the file would bring the key back. Versions are removed oldest first, so it is enough to look for
 * the last one that was written.
 */
function hasLostVersions(map: VersionedMap, { after, cutAt }: Unfinished): boolean {
  if (after === null || cutAt === null) return false;
  return map.index.get(after)?.before(cutAt + 1)?.modRevision !== cutAt;
}

type NextPart = Pick<Unfinished, 'after' | 'cutAt'> & {
  /** Empty if all visited keys are newer than the checkpoint. */
  readonly part: PartWriter;
  readonly isLast: boolean;
};

function nextPart(map: VersionedMap, { nextPosition, after, cutAt }: Unfinished, maxKeys: number): NextPart {
  const part = new PartWriter(nextPosition, 2 * maxKeys);
  if (after !== null && cutAt !== null) {
    const history = map.index.get(after);
    if (history !== undefined) part.add(after, map.leases.leaseOf(after), history, cutAt);
  }
  let last = after;
  let visits = 0;
  const next = map.index.visitHistories(keysAfter(after), (key, history) => {
    const isFull = part.isFull || part.entries >= maxKeys || part.keyBytes >= partMaxKeyBytes;
    if (isFull || visits === maxKeys * visitsPerKey) return false;
    part.add(key, map.leases.leaseOf(key), history, 0);
    last = key;
    visits += 1;
    return true;
  });
  if (part.isFull) return { part, after: last, cutAt: part.lastRevision, isLast: false };
  return { part, after: last, cutAt: null, isLast: next === null };
}
