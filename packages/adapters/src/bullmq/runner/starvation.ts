import { attemptsPerLostTurn } from './turns.ts';

/**
 * A call counts as starving, and drops its optional work, only after this many conflicts. By then it has had its turn
 * among the conflicting transactions, and has still lost.
 */
const starvingConflictsMin = attemptsPerLostTurn;
/**
 * The lost attempts must also have taken this long together, so that a quick process does not starve in a short burst
 * of conflicts.
 */
const starvingMinMs = 5_000;

/**
 * The attempts that one call has lost to other writers, and the time that they took. Waiting behind earlier calls does
 * not count, nor does an attempt that failed in an outage.
 */
export type Conflicts = {
  count: number;
  lostMs: number;
  /** Whether the call has conflicted even in an attempt without optional work. Its next attempts then run alone. */
  hasLostWhileStarving: boolean;
};

/**
 * Shrinks a batch that keeps conflicting, so that it reads fewer keys that other processes change.
 *
 * A process with slow round trips, such as one that computes, gets no turn, and loses every attempt to quicker
 * processes. Its batch then *starves*. It first leaves out optional work, such as fetching the next job. If it still
 * conflicts, only its first operation runs.
 */
export class Starvation {
  readonly #calls: readonly Conflicts[];
  #attempt = { startMs: 0, count: 0, isStarving: false };

  /** `calls` has the conflict counters of the batch's operations, in their order. */
  constructor(calls: readonly Conflicts[]) {
    this.#calls = calls;
  }

  /**
   * Returns how many of the batch's `wanted` operations this attempt should run, and whether they must leave out
   * optional work.
   */
  beginAttempt(wanted: number): { readonly count: number; readonly isStarving: boolean } {
    const { count, lostMs, hasLostWhileStarving } = this.#calls[0] as Conflicts;
    const isStarving = count >= starvingConflictsMin && lostMs >= starvingMinMs;
    this.#attempt = { startMs: performance.now(), count: hasLostWhileStarving ? 1 : wanted, isStarving };
    return this.#attempt;
  }

  /** Counts a conflict for each operation that ran in the last attempt. */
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
