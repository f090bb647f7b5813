import assert from 'node:assert/strict';
import type { SlicedRead } from '../sliced-read.ts';
import { Delivery, type DeliveryParts } from './delivery.ts';
import type { Watcher } from './watcher.ts';
import { WatcherIndex } from './watcher-index.ts';

/** Watchers that have received all events before `next`. One read serves all of them. */
class Cohort {
  readonly watchers = new WatcherIndex();
  next: number;
  /** The position of the first change of `next`; null if it is not known. */
  position: number | null = null;

  constructor(next: number) {
    this.next = next;
  }
}

/** Slices end before revisions that are multiples of this, so that nearby cohorts meet and merge. */
const sliceRevisions = 512;

/** Reading one change costs about as much as adding a run to the lists of this many watcher groups. */
const workPerChange = 64;

type Slice = {
  readonly delivery: Delivery;
  readonly end: number;
  readonly reached: number;
};

/**
 * The watchers that are behind the store. They receive past events in slices, one cohort after the other, so that a
 * watcher that starts far in the past delays the others by only one slice.
 */
export class Cohorts {
  /** The cohorts by `next`, in the order of their turns. */
  readonly #queue = new Map<number, Cohort>();
  readonly #cohortOf = new Map<Watcher, Cohort>();
  /** The cohort whose turn has paused within a revision. It is not in the queue, so no watcher joins it. */
  #current: { readonly cohort: Cohort; readonly turn: SlicedRead<readonly Watcher[]> } | null = null;

  get isEmpty(): boolean {
    return this.#queue.size === 0 && this.#current === null;
  }

  /** Returns a predicate that is true as long as the cohort now at revision `next` is queued there or in its turn. */
  waitingAt(next: number): () => boolean {
    const cohort = this.#queue.get(next);
    return () =>
      cohort !== undefined && (this.#queue.get(next) === cohort || this.#current?.cohort === cohort);
  }

  add(watcher: Watcher, next: number): void {
    let cohort = this.#queue.get(next);
    if (cohort === undefined) {
      cohort = new Cohort(next);
      this.#queue.set(next, cohort);
    }
    this.#join(watcher, cohort);
  }

  remove(watcher: Watcher): void {
    const cohort = this.#cohortOf.get(watcher);
    assert(cohort !== undefined, 'a watcher that is catching up is in a cohort');
    this.#leave(watcher, cohort);
    if (cohort.watchers.size === 0 && this.#current?.cohort === cohort) this.#current = null;
    // During its turn a cohort is not in the queue.
    if (cohort.watchers.size === 0 && this.#queue.get(cohort.next) === cohort)
      this.#queue.delete(cohort.next);
  }

  /** Removes all watchers, and returns each with its next revision. */
  takeAll(): { readonly watcher: Watcher; readonly next: number }[] {
    const cohorts = [...this.#queue.values(), ...(this.#current === null ? [] : [this.#current.cohort])];
    this.#current = null;
    const all = cohorts.flatMap(({ next, watchers }) =>
      [...watchers.watchers].map((watcher) => ({ watcher, next })),
    );
    this.#queue.clear();
    this.#cohortOf.clear();
    return all;
  }

  /** Reads a slice for the next cohort. Returns the watchers that are up to date now. */
  step(parts: DeliveryParts): readonly Watcher[] {
    const { log } = parts.pages;
    let current = this.#current;
    this.#current = null;
    if (current === null) {
      const [cohort] = this.#queue.values();
      assert(cohort !== undefined, 'there is a cohort to read for');
      this.#queue.delete(cohort.next);
      current = { cohort, turn: this.#turn(parts, cohort) };
    }
    const { cohort, turn } = current;
    if (cohort.next < log.compactedRevision) {
      for (const watcher of [...cohort.watchers.watchers]) {
        watcher.stream.compacted(watcher, log.compactedRevision);
      }
      return [];
    }
    const step = turn.next();
    if (step.done === true) return step.value;
    this.#current = current;
    return [];
  }

  *#turn(parts: DeliveryParts, cohort: Cohort): SlicedRead<readonly Watcher[]> {
    const { delivery, end, reached } = yield* this.#read(parts, cohort);
    yield* delivery.readAhead();
    for (const watcher of delivery.send(reached)) {
      this.#leave(watcher, cohort);
      watcher.stream.hold(watcher, cohort.next);
    }
    if (reached === parts.pages.log.revision) return this.#disband(cohort);
    cohort.next = reached + 1;
    cohort.position = end;
    this.#enqueue(cohort);
    return [];
  }

  *#read(parts: DeliveryParts, cohort: Cohort): SlicedRead<Slice> {
    const { log } = parts.pages;
    const { maxChanges, maxBytes } = parts.slice;
    const boundary = (Math.floor(cohort.next / sliceRevisions) + 1) * sliceRevisions;
    const delivery = new Delivery(cohort.watchers, parts);
    const begin = cohort.position ?? log.locate(cohort.next);
    let reached = cohort.next - 1;
    let bytes = 0;
    /** The changes that were read and the events that were made since the last pause. */
    let work = 0;
    let position = begin;
    for (const run of log.runsFrom(begin)) {
      const change = run.first;
      const isFull = position - begin >= maxChanges || bytes >= maxBytes;
      if (change.revision > reached) {
        if (change.revision >= boundary || isFull) return { delivery, end: position, reached };
        reached = change.revision;
      }
      position += run.changes.length;
      if (isFull && work >= workPerChange * maxChanges) {
        work = 0;
        yield;
      }
      work += workPerChange * run.changes.length + delivery.add(run);
      bytes = delivery.readBytes;
    }
    return { delivery, end: log.end, reached: log.revision };
  }

  /** Puts a cohort at the end of the queue, or merges it with the one at the same revision. */
  #enqueue(cohort: Cohort): void {
    if (cohort.watchers.size === 0) return;
    const other = this.#queue.get(cohort.next);
    if (other === undefined) {
      this.#queue.set(cohort.next, cohort);
      return;
    }
    for (const watcher of cohort.watchers.watchers) this.#join(watcher, other);
  }

  #disband(cohort: Cohort): readonly Watcher[] {
    const watchers = [...cohort.watchers.watchers];
    for (const watcher of watchers) this.#cohortOf.delete(watcher);
    return watchers;
  }

  #join(watcher: Watcher, cohort: Cohort): void {
    cohort.watchers.add(watcher);
    this.#cohortOf.set(watcher, cohort);
    watcher.state = { type: 'catching-up' };
  }

  #leave(watcher: Watcher, cohort: Cohort): void {
    cohort.watchers.delete(watcher);
    this.#cohortOf.delete(watcher);
  }
}
