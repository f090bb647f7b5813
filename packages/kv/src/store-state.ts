import { clusterVersionMax } from './commands/cluster-version.ts';
import type { Engine, Fact } from './engine/engine.ts';
import { EngineError } from './engine/engine-error.ts';

/** The counters of a store, which are committed with every batch. */
export type StoreState = {
  /** The cluster version, or `firstFormatVersion` until that version is first raised. */
  readonly formatVersion: number;
  /** The log index of the last applied entry. */
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  readonly revision: number;
  readonly compactedRevision: number;
  /** The progress of compaction: the engine holds no record that only revisions before this one need. */
  readonly removedRevision: number;
  /** One more than the number of records ever written. */
  readonly nextPosition: number;
};

/** The format that every release reads. */
export const firstFormatVersion: number = 1;

export const initialState: StoreState = {
  formatVersion: firstFormatVersion,
  appliedIndex: 0,
  appliedTerm: 0,
  revision: 1,
  compactedRevision: 0,
  removedRevision: 0,
  nextPosition: 1,
};

/** The metadata entry that holds the state. A store without it is empty. */
export const stateEntryName = 'state';
const contentBytes = 4 + 6 * 8;
const unfinishedBytes = contentBytes + 4;
/** The first format version whose releases remove the records of an unfinished entry. */
const unfinishedFormatVersion = 3;

/** Encodes the state: the format version (32 bits), then six counters as doubles, all little-endian. */
export function encodeState(state: StoreState): Fact {
  const content = new Uint8Array(contentBytes);
  const view = new DataView(content.buffer);
  view.setUint32(0, state.formatVersion, true);
  view.setFloat64(4, state.appliedIndex, true);
  view.setFloat64(12, state.appliedTerm, true);
  view.setFloat64(20, state.revision, true);
  view.setFloat64(28, state.compactedRevision, true);
  view.setFloat64(36, state.removedRevision, true);
  view.setFloat64(44, state.nextPosition, true);
  return { name: stateEntryName, content };
}

/**
 * Encodes the state before an entry that is applied in slices, marked to show that the engine may hold some of that
 * entry's records. It declares a format version that keeps out the releases that would not remove those records. The
 * real format version follows the counters.
 */
export function encodeUnfinishedState(state: StoreState): Fact {
  const content = new Uint8Array(unfinishedBytes);
  const formatVersion = Math.max(state.formatVersion, unfinishedFormatVersion);
  content.set(encodeState({ ...state, formatVersion }).content);
  new DataView(content.buffer).setUint32(contentBytes, state.formatVersion, true);
  return { name: stateEntryName, content };
}

/** Whether the state has the mark of `encodeUnfinishedState`. */
export function isUnfinished(facts: readonly Fact[]): boolean {
  return facts.find((fact) => fact.name === stateEntryName)?.content.length === unfinishedBytes;
}

/** Decodes the state; without one the store is empty. Throws an EngineError `newer-format` or `damaged`. */
export function decodeState(facts: readonly Fact[]): StoreState {
  const content = facts.find((fact) => fact.name === stateEntryName)?.content;
  if (content === undefined) {
    return initialState;
  }
  const view = new DataView(content.buffer, content.byteOffset, content.byteLength);
  const version = content.length >= 4 ? view.getUint32(0, true) : 0;
  if (version > clusterVersionMax) {
    throw new EngineError(
      'newer-format',
      `the store has format ${version}, this release knows up to ${clusterVersionMax}: start the member with the release that wrote it, or a newer one`,
    );
  }
  const isMarked = content.length === unfinishedBytes;
  const formatVersion = isMarked ? view.getUint32(contentBytes, true) : version;
  if (
    formatVersion < firstFormatVersion ||
    formatVersion > version ||
    (!isMarked && content.length !== contentBytes)
  ) {
    throw new EngineError('damaged', 'the state of the store is invalid');
  }
  const counter = (offset: number): number => {
    const value = view.getFloat64(offset, true);
    if (!Number.isSafeInteger(value) || value < 0) {
      throw new EngineError('damaged', 'the state of the store is invalid');
    }
    return value;
  };
  return {
    formatVersion,
    appliedIndex: counter(4),
    appliedTerm: counter(12),
    revision: counter(20),
    compactedRevision: counter(28),
    removedRevision: counter(36),
    nextPosition: counter(44),
  };
}

/** The index of the last entry that an engine has. Throws an EngineError. */
export function appliedIndexIn(engine: Engine): number {
  const view = engine.openView();
  try {
    return decodeState(view.facts()).appliedIndex;
  } finally {
    view.close();
  }
}
