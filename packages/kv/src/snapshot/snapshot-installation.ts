import type { IndexCheckpoint } from '../index-checkpoint/checkpoint-metadata.ts';
import type { Engine, Fact, PositionedRecord } from '../engine/engine.ts';
import type { KeyIndex } from '../index/key-index.ts';
import { KeyIndexBuilder } from '../index/key-index-builder.ts';
import { LeaseTable } from '../leases/lease-table.ts';
import { decodeHeader, type RecordHeader } from '../mvcc/record.ts';
import { damaged, SnapshotDecoder } from './snapshot-decoder.ts';
import { decodeState, stateEntryName } from '../store-state.ts';

/**
 * This metadata entry exists from before the first old record is removed until all new records are there. An engine
 * that has the entry may hold a mix of old and new records, and is treated as empty.
 */
const markerName = 'installing';

/** The number of records that one step removes. */
const removalMaxRecords = 500;
/** The number of positions that are read at a time. */
const positionsMax = 2000;
/**
 * Records are buffered until they reach this many bytes or records, because each commit writes the inner pages of the
 * engine's tree again. The first commits are smaller, so that slices are short while the code is not optimized yet.
 */
const commitBytes = 512 * 1024;
const commitRecords = 1500;

/** The part of an engine's content that a store has in memory. */
export type EngineContent = {
  readonly facts: readonly Fact[];
  /** The leases from the metadata entries, with their keys attached from the records. */
  readonly leases: LeaseTable;
  readonly index: KeyIndex;
  /** The checkpoint from which the index was loaded, if it was. */
  readonly checkpoint: IndexCheckpoint | null;
};

/** Removes all content of an engine in which the installation of a snapshot was interrupted. */
export function discardPartlyInstalled(engine: Engine): void {
  for (const _ of emptyEngine(engine));
  engine.commit({ records: [], removedPositions: [], facts: [], removedFacts: [markerName] });
}

/** Whether an engine with these metadata entries has only a part of a snapshot. */
export function isPartlyInstalled(facts: readonly Fact[]): boolean {
  return facts.some(({ name }) => name === markerName);
}

/** Removes everything except the marker, with one commit in each step of the iteration. */
function* emptyEngine(engine: Engine): Generator<void, void> {
  const removedFacts = metadataNames(engine).filter((name) => name !== markerName);
  const marker = { name: markerName, content: new Uint8Array(0) };
  yield engine.commit({ records: [], removedPositions: [], facts: [marker], removedFacts });
  for (;;) {
    const positions = firstPositions(engine);
    if (positions.length === 0) return;
    for (let at = 0; at < positions.length; at += removalMaxRecords) {
      const removedPositions = positions.slice(at, at + removalMaxRecords);
      yield engine.commit({ records: [], removedPositions, facts: [], removedFacts: [] });
    }
  }
}

/**
 * Replaces an engine's content by that of a snapshot. It calls `begun` before the first change; an earlier failure
 * changes nothing. It awaits `pause` between slices of a few milliseconds.
 *
 * A slice has at most one commit, and the last commit completes the content. If a crash or a power failure loses the
 * last commits, the engine has the marker of a partial installation, or still the old content.
 */
export async function installContent(
  engine: Engine,
  source: AsyncIterable<Uint8Array>,
  pause: () => Promise<void>,
  begun: () => void,
): Promise<EngineContent> {
  const decoder = new SnapshotDecoder();
  const builder = new KeyIndexBuilder();
  const leases = new LeaseTable();
  const facts: Fact[] = [];
  const writer = new RecordWriter(engine);
  for await (const chunk of source) {
    // The source may reuse the chunk's memory before its records are committed.
    const part = decoder.decode(new Uint8Array(chunk));
    switch (part.kind) {
      case 'start':
        begun();
        await drain(emptyEngine(engine), pause);
        break;
      case 'facts': {
        const more = part.facts.map(({ name, content }) => ({ name, content: content.slice() }));
        leases.restore(more);
        facts.push(...more);
        break;
      }
      case 'records':
        for (const record of part.records) addRecord(builder, leases, record);
        writer.add(part.records, chunk.length);
        break;
      case 'end':
        writer.commit();
        break;
    }
    await pause();
  }
  decoder.expectEnd();
  if (!facts.some(({ name }) => name === stateEntryName)) throw damaged('it has no state');
  decodeState(facts);
  const index = await drain(builder.buildInSteps(), pause);
  engine.commit({ records: [], removedPositions: [], facts, removedFacts: [markerName] });
  return { facts, leases, index, checkpoint: null };
}

/** Joins the records of several chunks in one commit. */
class RecordWriter {
  readonly #engine: Engine;
  #waiting: PositionedRecord[] = [];
  #waitingBytes = 0;
  #committedBytes = 0;

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  add(records: readonly PositionedRecord[], bytes: number): void {
    for (const record of records) this.#waiting.push(record);
    this.#waitingBytes += bytes;
    const isFull = this.#waitingBytes >= Math.min(commitBytes, this.#committedBytes / 4);
    if (isFull || this.#waiting.length >= commitRecords) this.commit();
  }

  commit(): void {
    if (this.#waiting.length === 0) return;
    this.#engine.commit({ records: this.#waiting, removedPositions: [], facts: [], removedFacts: [] });
    this.#committedBytes += this.#waitingBytes;
    this.#waiting = [];
    this.#waitingBytes = 0;
  }
}

/** Runs all steps, and returns the result. */
async function drain<Result>(steps: Iterator<void, Result>, pause: () => Promise<void>): Promise<Result> {
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
    await pause();
  }
}

function metadataNames(engine: Engine): readonly string[] {
  const view = engine.openView();
  try {
    return view.facts().map(({ name }) => name);
  } finally {
    view.close();
  }
}

function firstPositions(engine: Engine): readonly number[] {
  const view = engine.openView();
  try {
    const positions: number[] = [];
    for (const { position } of view.headers()) {
      positions.push(position);
      if (positions.length === positionsMax) break;
    }
    return positions;
  } finally {
    view.close();
  }
}

function addRecord(
  builder: KeyIndexBuilder,
  leases: LeaseTable,
  { header, position }: PositionedRecord,
): void {
  const { key, modRevision, createRevision, version, lease } = decode(header);
  if (!builder.add(key, { modRevision, createRevision, version, position })) {
    throw damaged('the versions of a key are in the wrong order');
  }
  leases.attach(key, lease);
}

function decode(header: Uint8Array): RecordHeader {
  try {
    return decodeHeader(header);
  } catch (error) {
    throw damaged('it has a record that cannot be read', error);
  }
}
