import { toError } from '@quorate/protocol/realms';
import { tokenKeyName } from '../auth/auth-table.ts';
import { checkpointEntryName } from '../index-checkpoint/checkpoint-metadata.ts';
import type { EngineView, Fact, PositionedRecord } from '../engine/engine.ts';
import type { RevisionFilter } from '../compaction/revision-filter.ts';
import { decodeHeader } from '../mvcc/record.ts';
import {
  type EncodedCounts,
  endChunk,
  metadataChunks,
  recordChunks,
  startChunk,
} from './snapshot-encoder.ts';
import { decodeState, encodeState, type StoreState } from '../store-state.ts';

/**
 * The content of a store at one moment, while the store continues. It is the same, byte for byte, for all stores that
 * have applied the same entries, whatever their engine and the progress of compaction.
 *
 * While a snapshot is open, the engine's files keep what it reads, outside of the quota. So close it soon.
 */
export class StoreSnapshot {
  readonly #view: EngineView;
  readonly #filter: RevisionFilter;
  readonly #state: StoreState;
  readonly #released: () => void;
  /** The thread that reads the records for `stream`. It is not used if records must be filtered by the key index. */
  #thread: ReturnType<NonNullable<EngineView['encodeInThread']>> = null;
  #startFailure: Error | null = null;
  #isClosed = false;

  /** The snapshot owns `view`. Unless `isComplete`, it uses `filter` until it calls `released`. */
  constructor(view: EngineView, filter: RevisionFilter, released: () => void) {
    this.#view = view;
    this.#filter = filter;
    this.#state = decodeState(view.facts());
    this.#released = released;
  }

  /** The index and the term of the last applied log entry. */
  get appliedIndex(): number {
    return this.#state.appliedIndex;
  }

  get appliedTerm(): number {
    return this.#state.appliedTerm;
  }

  get revision(): number {
    return this.#state.revision;
  }

  get compactedRevision(): number {
    return this.#state.compactedRevision;
  }

  /** Whether compaction was complete, so that the snapshot contains every record of the engine. */
  get isComplete(): boolean {
    return this.#state.removedRevision === this.#state.compactedRevision;
  }

  /**
   * The content (DESIGN.md, "Snapshots") for `Store.install`. Each step reads the records of one chunk of about 64 KiB.
   * Pause between steps to let other work run. Each call returns the same chunks.
   */
  *chunks(): Iterable<Uint8Array> {
    const counts: EncodedCounts = { facts: 0, records: 0 };
    yield startChunk(this.#state.formatVersion);
    yield* metadataChunks(this.#metadata(), counts);
    yield* recordChunks(this.#records(), counts);
    yield endChunk(counts);
  }

  /**
   * Like `chunks`, but another thread reads the records if the engine supports that. Only one stream may be read at a
   * time. Ends early if the snapshot is closed meanwhile.
   */
  stream(): AsyncGenerator<Uint8Array, void> {
    return this.#stream(this.#metadata());
  }

  /** Like `stream`, for a backup. It omits the token key, with which a thief of the backup could act as any user. */
  backupStream(): AsyncGenerator<Uint8Array, void> {
    return this.#stream(this.#metadata().filter(({ name }) => name !== tokenKeyName));
  }

  async *#stream(facts: readonly Fact[]): AsyncGenerator<Uint8Array, void> {
    if (this.isComplete) this.#startThread();
    const counts: EncodedCounts = { facts: 0, records: 0 };
    yield startChunk(this.#state.formatVersion);
    yield* metadataChunks(facts, counts);
    let next = 1;
    if (this.#thread !== null) {
      for await (const { chunk, records, lastPosition } of this.#thread.chunks()) {
        counts.records = records;
        next = lastPosition + 1;
        yield chunk;
      }
    }
    if (this.#isClosed) return;
    // The records that no other thread has read: usually all or none.
    yield* recordChunks(this.#records(next), counts);
    yield endChunk(counts);
  }

  #startThread(): void {
    try {
      this.#thread = this.#view.encodeInThread?.(this.#state) ?? null;
    } catch (error) {
      this.#startFailure = toError(error);
    }
  }

  /**
   * The error of the thread that reads records for `stream`, or null. The stream then reads the remaining records
   * itself.
   */
  get threadFailure(): Error | null {
    return this.#thread?.failure ?? this.#startFailure;
  }

  /** Ends the snapshot, whose chunks cannot be read any more. May be called again. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    void this.#thread?.close();
    this.#view.close();
    this.#released();
  }

  /** The metadata entries, sorted by name so that all members have the same order. */
  #metadata(): readonly Fact[] {
    const state = encodeState({ ...this.#state, removedRevision: this.#state.compactedRevision });
    return this.#view
      .facts()
      .filter(({ name }) => name !== checkpointEntryName)
      .map((fact) => (fact.name === state.name ? state : fact))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** The records that the snapshot needs. The selection does not depend on the progress of compaction. */
  *#records(firstPosition = 1): Iterable<PositionedRecord> {
    const { isComplete } = this;
    const { nextPosition } = this.#state;
    for (const record of this.#view.records(firstPosition)) {
      // Later records belong to an entry that is not applied completely.
      if (record.position >= nextPosition) return;
      if (isComplete) {
        yield record;
        continue;
      }
      if (this.#filter.needs(record.position, decodeHeader(record.header))) yield record;
    }
  }
}
