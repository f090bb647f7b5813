import type { Report, Violation } from '../cluster/run-observer.ts';
import type { RunPlan } from '../plan/plan.ts';
import { type AskForLock, rewriteSettings, takeFixedLock, undoFixedLock } from '../workload/fixed-lock.ts';
import { outcomeOf, type Program, Programs, type RunParts } from '../workload/programs.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

/** How often the lock was held, its prefix was undone, and a request for it was refused for space or for a quota. */
export type FixedLockFigures = { turns: number; undos: number; refusals: number };

/** From this cluster version on, such a lock may use the whole reserve. */
const reserveVersion = 8;
/** A request for the lock, and those of the other candidates that are in flight. */
const lockBytes = 256;

/** Candidates for a lock with a fixed name, a program that overwrites the keys beside it, and an operator who undoes them all. */
export class FixedLockWorkload implements Workload {
  readonly figures: FixedLockFigures = { turns: 0, undos: 0, refusals: 0 };
  /** The number of keys beside the lock. With ballast there are enough for their overwrites to fill the reserve. */
  readonly #settings: number;
  readonly #parts: RunParts;
  readonly #programs: Programs;
  readonly #report: Report;
  /** The last times at which a running member was below `reserveVersion`, and had no room in its reserve. */
  readonly #lastUs = { old: 0, full: 0 };

  constructor({ ballast }: RunPlan, parts: RunParts, report: Report) {
    this.#settings = ballast === undefined ? 16 : 64;
    this.#parts = parts;
    this.#programs = new Programs(parts);
    this.#report = report;
  }

  start(): void {
    for (const name of ['f0', 'f1']) {
      this.#programs.start(name, {}, async (program) => {
        const ask = this.#askOf(program);
        for (;;) if ((await outcomeOf(takeFixedLock(program, ask))) === true) this.figures.turns += 1;
      });
    }
    this.#programs.start('f.undo', {}, async (program) => {
      for (;;) if ((await outcomeOf(undoFixedLock(program))) === true) this.figures.undos += 1;
    });
    this.#programs.start('f.settings', {}, async (program) => rewriteSettings(program, this.#settings));
    this.#observeMembers();
  }

  stop(): void {
    this.#programs.stop();
  }

  judge({ fixedLockOwners }: LogReplay): Violation | null {
    return fixedLockOwners.violation;
  }

  #observeMembers(): void {
    const { cluster, kernel } = this.#parts;
    for (const { replica } of cluster.members) {
      if (replica === null) continue;
      const use = replica.reserveUse();
      if (replica.clusterVersion.current < reserveVersion) this.#lastUs.old = kernel.nowUs;
      else if (use !== null && use.usedBytes + lockBytes > use.sizeBytes) this.#lastUs.full = kernel.nowUs;
    }
    cluster.afterMs(cluster.plan.tickMs, () => this.#observeMembers());
  }

  #askOf({ name, process, kernel, cluster }: Program): AskForLock {
    const { tickMs } = cluster.plan;
    return async (method, request) => {
      const sinceUs = kernel.nowUs - tickMs * 1000;
      const result = await process.attempt(method, request);
      if (result.ok) return method.response.decode(result.body);
      const { details: message } = result.failure;
      const isQuota = message.includes('quota');
      if (!isQuota && !message.includes('database space exceeded')) return null;
      this.figures.refusals += 1;
      // A member measures its reserve at its next tick.
      await process.sleep(3 * tickMs);
      if (this.#lastUs.old < sinceUs && (isQuota || this.#lastUs.full < sinceUs)) {
        const explanation = `${method.path} of ${name} fails with "${message}", although every reserve has room`;
        this.#report({ property: 'lock-refused', explanation });
      }
      return null;
    };
  }
}
