/** The first conflict earns a turn, and a turn has two attempts. So a call that only waits for its turn does not starve. */
const starvingConflictsMin = 3;
const starvingMinMs = 5_000;

/** The attempts that one call has lost to other writers. The wait in the lane does not count, nor does an attempt that an outage has ended. */
export type Conflicts = {
  count: number;
  lostMs: number;
  /** Whether it has also lost an attempt that left out all optional work. */
  hasLostWhileStarving: boolean;
};

/**
 * Decides how much a batch attempts. A process whose round trips are slow, as when it computes, gets no turn and loses
 * to every quicker one. Such a batch first leaves out its optional work, and then all operations but the first.
 */
export class Starvation {
  readonly #calls: readonly Conflicts[];
  #attempt = { startMs: 0, count: 0, isStarving: false };

  /** `calls` has an entry for each operation of the batch. */
  constructor(calls: readonly Conflicts[]) {
    this.#calls = calls;
  }

  /** Returns how many of the first `wanted` operations to run, and whether they should leave out optional work. */
  beginAttempt(wanted: number): { readonly count: number; readonly isStarving: boolean } {
    const { count, lostMs, hasLostWhileStarving } = this.#calls[0] as Conflicts;
    const isStarving = count >= starvingConflictsMin && lostMs >= starvingMinMs;
    this.#attempt = { startMs: performance.now(), count: hasLostWhileStarving ? 1 : wanted, isStarving };
    return this.#attempt;
  }

  /** Notes that the last attempt has conflicted. */
  noteConflict(): void {
    const { startMs, count, isStarving } = this.#attempt;
    for (const call of this.#calls.slice(0, count)) {
      call.count += 1;
      call.lostMs += performance.now() - startMs;
      call.hasLostWhileStarving ||= isStarving;
    }
    this.#attempt.count = 0;
  }
}
