import type { Violation } from '../cluster/run-observer.ts';
import { checkWatchAtomicity } from '../checkers/watch-atomicity.ts';
import { checkWatchBookmarks } from '../checkers/watch-bookmarks.ts';
import type { WatchChecker } from '../checkers/watch-checker.ts';
import { checkWatchCompaction } from '../checkers/watch-compaction.ts';
import { checkWatchFilters } from '../checkers/watch-filters.ts';
import { checkWatchListing } from '../checkers/watch-listing.ts';
import { checkWatchOrder } from '../checkers/watch-order.ts';
import { checkWatchPrevious } from '../checkers/watch-previous.ts';
import { checkWatchReliability } from '../checkers/watch-reliability.ts';
import { checkWatchResumption } from '../checkers/watch-resumption.ts';
import { checkWatchUniqueness } from '../checkers/watch-uniqueness.ts';
import type { RunPlan } from '../plan/plan.ts';
import { Programs, type RunParts } from '../workload/programs.ts';
import type { WatchRecord } from '../workload/watch-record.ts';
import { WatchRecorder } from '../workload/watch-recorder.ts';
import { WatchingProgram } from '../workload/watching-program.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

/** The time in which clients that watch must receive all events, in simulated milliseconds. */
const catchUpMaxMs = 20_000;
/**
 * For so much of that time, they keep their smallest window. With it a member may send only one revision for each round trip, so
 * no bound holds for a long backlog.
 */
const smallWindowMs = catchUpMaxMs / 2;

const checkers: readonly (readonly [property: string, check: WatchChecker])[] = [
  ['watch-listing', checkWatchListing],
  ['watch-order', checkWatchOrder],
  ['watch-uniqueness', checkWatchUniqueness],
  ['watch-filters', checkWatchFilters],
  ['watch-atomicity', checkWatchAtomicity],
  ['watch-bookmarks', checkWatchBookmarks],
  ['watch-reliability', checkWatchReliability],
  ['watch-resumption', checkWatchResumption],
  ['watch-previous', checkWatchPrevious],
  ['watch-compaction', checkWatchCompaction],
];

/** The programs that watch. */
export class WatchWorkload implements Workload {
  readonly #plan: RunPlan;
  readonly #parts: RunParts;
  readonly #records: WatchRecord[] = [];
  readonly #watching: WatchingProgram[] = [];
  #hasSmallWindows = true;

  constructor(plan: RunPlan, parts: RunParts) {
    this.#plan = plan;
    this.#parts = parts;
  }

  start(): void {
    const { watch, workload, members, spares } = this.#plan;
    const programs = new Programs(this.#parts);
    // They must find a member even if all initial members have been replaced.
    const hosts = Array.from({ length: members + spares }, (_, host) => host);
    for (let number = 0; number * 2 < watch.clients; number += 1) {
      const name = `w${number}`;
      const recorder = new WatchRecorder(name, this.#parts.trace, this.#records);
      // With the smallest window, the events for a slow client wait in the member.
      programs.start(name, { hosts, intercept: recorder, windowBytes: 1 }, async (program) => {
        const watching = new WatchingProgram(program, watch, this.#records, recorder);
        this.#watching.push(watching);
        await watching.run(Math.min(2, watch.clients - number * 2), workload.keys);
      });
    }
  }

  stop(): void {
    for (const watching of this.#watching) watching.finish();
  }

  /** When the members serve again, all watches must deliver all events within a bound. */
  settle(servingMs: number): boolean | Violation {
    const revision = Math.max(0, ...this.#parts.cluster.usable.map(({ store }) => store?.revision ?? 0));
    const behind = this.#watching.flatMap((watching) => watching.behind(revision));
    if (this.#hasSmallWindows && servingMs >= smallWindowMs) {
      this.#hasSmallWindows = false;
      for (const watching of this.#watching) watching.widenWindow(revision);
    }
    return settleWatches(behind, revision, servingMs);
  }

  /** Compares what members sent, and what clients delivered, with the true changes. */
  judge(replay: LogReplay): Violation | null {
    return judgeWatches(this.#records, replay);
  }
}

export function judgeWatches(records: readonly WatchRecord[], { truth }: LogReplay): Violation | null {
  for (const watch of records) {
    for (const [property, check] of checkers) {
      const wrong = check(watch, truth);
      if (wrong !== null) return { property, explanation: `${watch.name}: ${wrong}` };
    }
  }
  return null;
}

/** Whether all watches have delivered all events up to a revision, or the violation if it is too late for those that are `behind`. */
export function settleWatches(
  behind: readonly string[],
  revision: number,
  servingMs: number,
): boolean | Violation {
  if (behind.length === 0 || servingMs < catchUpMaxMs) return behind.length === 0;
  const explanation = `${behind.join(', ')} did not receive all events up to revision ${revision} within ${catchUpMaxMs} ms after all members served requests`;
  return { property: 'watch-liveness', explanation };
}
