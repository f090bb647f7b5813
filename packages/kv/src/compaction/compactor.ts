import assert from 'node:assert/strict';
import type { Engine } from '../engine/engine.ts';
import type { CompactionOutcome, KeyHistory } from '../index/key-history.ts';
import type { Key } from '../key-range.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { closeMaxRecords } from './pace.ts';
import { RemovalQueue } from './removal-queue.ts';
import type { RevisionFilter } from './revision-filter.ts';

/** The maximum number of records, and of keys, in one step of `skipRemoved`. */
const skipStepSize = 256;
/** Collecting this many rows or versions takes about as long as visiting one key. */
const itemsPerKey = 8;

/**
 * Removes the records that no readable revision needs after a compaction, a few at a time. Readers do not notice its
 * progress, because old revisions are refused at once.
 *
 * A walk first removes replaced versions in the order of their records, and then all the rest in the order of the keys. If
 * there is another compaction during a walk, another walk follows.
 */
export class Compactor {
  /** The filters of open snapshots. The walk tells each filter before it removes a version that the filter needs. */
  readonly filters = new Set<RevisionFilter>();
  readonly #map: VersionedMap;
  /** The revision for which the current walk removes records; null between walks. */
  #target: number | null = null;
  /** Null except in the first part of a walk. */
  #queue: RemovalQueue | null = null;
  /** The last key that the walk has finished. */
  #cursor: Key | null = null;
  #removed: number;
  #lastRemovedDeletion = 0;

  /** `removedRevision` is the revision of the last completed walk. */
  constructor(map: VersionedMap, removedRevision: number) {
    this.#map = map;
    this.#removed = removedRevision;
  }

  get removedRevision(): number {
    return this.#removed;
  }

  /** The highest position of a deletion that a step has returned; 0 if there was none. */
  get lastRemovedDeletion(): number {
    return this.#lastRemovedDeletion;
  }

  get isDone(): boolean {
    return this.#removed === this.#map.compactedRevision;
  }

  /**
   * Continues until it has found `maxRecords` records or visited `maxKeys` keys, and returns the positions of the
   * records. They are no longer in the index. The caller must remove them from the engine before it stores
   * `removedRevision`, or in the same transaction.
   */
  step(maxRecords: number, maxKeys: number): readonly number[] {
    const positions: number[] = [];
    if (this.isDone) {
      return positions;
    }
    if (this.#target === null) {
      this.#target = this.#map.compactedRevision;
      this.#queue = new RemovalQueue(this.#map.index, this.#target);
    }
    if (this.#queue?.collect(maxKeys * itemsPerKey) === true) {
      this.#removeQueued(this.#queue, this.#target, Math.min(maxRecords, maxKeys), positions);
    }
    if (this.#queue !== null) return positions;
    const gone: Key[] = [];
    const outcome = this.#walk(this.#target, maxRecords, maxKeys, positions, gone);
    for (const key of gone) {
      this.#map.index.delete(key);
    }
    if (outcome === 'finished') {
      this.#removed = this.#target;
      this.#target = null;
      this.#cursor = null;
    }
    return positions;
  }

  /**
   * Fast-forwards to where an earlier process stopped its walk. It skips keys with nothing to remove, and versions from
   * an index checkpoint whose records are already gone. Otherwise a program that runs briefly would repeat the same
   * steps at every start. Returns the first records that still exist, like `step`.
   */
  skipRemoved(): number[] {
    const existing: number[] = [];
    // Continue past the first records found, or a few new versions could keep every run from the walk's second part.
    while (!this.isDone && existing.length < closeMaxRecords) {
      const found = this.step(skipStepSize, skipStepSize);
      existing.push(...found.filter((position) => this.#map.recordAt(position) !== null));
    }
    return existing;
  }

  /** See `RemovalQueue.readAhead`. */
  readAhead(engine: Engine): boolean {
    return this.#queue?.readAhead(engine) ?? true;
  }

  #removeQueued(queue: RemovalQueue, target: number, maxRecords: number, positions: number[]): void {
    while (positions.length < maxRecords) {
      const row = queue.take();
      if (row === null) {
        this.#queue = queue.following();
        return;
      }
      const outcome = this.#compact(this.#map.index.atRow(row), target, 1, positions);
      assert(outcome !== 'gone', 'the queue has only replaced versions');
    }
  }

  #compact(history: KeyHistory, target: number, max: number, positions: number[]): CompactionOutcome {
    for (const filter of this.filters) {
      const isAtRisk = target > filter.revision && history.modRevision > filter.revision;
      const version = isAtRisk ? history.at(filter.revision) : null;
      if (version !== null) filter.keep(version.position);
    }
    return history.compact(target, max, (position, isDeletion) => {
      positions.push(position);
      if (isDeletion) this.#lastRemovedDeletion = Math.max(this.#lastRemovedDeletion, position);
    });
  }

  #walk(
    target: number,
    maxRecords: number,
    maxKeys: number,
    positions: number[],
    gone: Key[],
  ): 'finished' | 'paused' {
    let keys = 0;
    for (const [key, history] of this.#map.index.entriesAfter(this.#cursor)) {
      if (positions.length >= maxRecords || keys >= maxKeys) {
        return 'paused';
      }
      keys += 1;
      const outcome = this.#compact(history, target, maxRecords - positions.length, positions);
      if (outcome === 'unfinished') {
        return 'paused';
      }
      if (outcome === 'gone') {
        gone.push(key);
      }
      this.#cursor = key;
    }
    return 'finished';
  }
}
