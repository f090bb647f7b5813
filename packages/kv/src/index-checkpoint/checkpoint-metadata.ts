import type { Fact } from '../engine/engine.ts';

/** What the engine knows about the content of its index file. */
export type CheckpointEntry = {
  /** The index has all records before this position. */
  readonly nextPosition: number;
  /** The `removedRevision` of the store when the checkpoint was begun. */
  readonly removedRevision: number;
  /** `VersionedMap.deletions` at that time. It is negative if an earlier process began the checkpoint. */
  readonly deletions: number;
  /** The checksum of the last part, which is chained over all earlier parts. */
  readonly crc: number;
};

/** The content of an index file that was written or loaded. */
export type IndexCheckpoint = CheckpointEntry & { readonly versions: number };

/** The metadata entry that makes an index file valid. */
export const checkpointEntryName = 'index-checkpoint';
const formatVersion = 1;
const contentBytes = 4 + 4 + 4 * 8;

/** `appliedIndex` and `deletions` are the values at the commit that stores this entry. */
export function encodeCheckpoint(checkpoint: CheckpointEntry, appliedIndex: number, deletions: number): Fact {
  const content = new Uint8Array(contentBytes);
  const view = new DataView(content.buffer);
  view.setUint32(0, formatVersion, true);
  view.setUint32(4, checkpoint.crc, true);
  view.setFloat64(8, checkpoint.nextPosition, true);
  view.setFloat64(16, checkpoint.removedRevision, true);
  view.setFloat64(24, appliedIndex, true);
  view.setFloat64(32, deletions - checkpoint.deletions, true);
  return { name: checkpointEntryName, content };
}

/**
 * Returns the checkpoint of a store, or null if there is none that this release can use. Every commit writes the
 * metadata entry again. So if the entry's applied index differs from the store's, a release without index checkpoints
 * has changed the store.
 */
export function decodeCheckpoint(facts: readonly Fact[], appliedIndex: number): CheckpointEntry | null {
  const content = facts.find(({ name }) => name === checkpointEntryName)?.content;
  if (content?.length !== contentBytes) return null;
  const view = new DataView(content.buffer, content.byteOffset, content.byteLength);
  if (view.getUint32(0, true) !== formatVersion || view.getFloat64(24, true) !== appliedIndex) return null;
  return {
    crc: view.getUint32(4, true),
    nextPosition: view.getFloat64(8, true),
    removedRevision: view.getFloat64(16, true),
    deletions: -view.getFloat64(32, true),
  };
}
