import { checkOutcomes, checkReadings, checkUpdates } from '../checkers/call-outcomes.ts';
import type { StateMachineSafety } from '../checkers/state-machine-safety.ts';
import type { Violation } from '../cluster/run-observer.ts';
import type { RunPlan } from '../plan/plan.ts';
import { Application } from '../workload/application.ts';
import { CallLedger } from '../workload/call-ledger.ts';
import { Programs, type RunParts } from '../workload/programs.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

/** Up to two applications. They schedule jobs, so they take part in the runs that are prepared for job workers. */
export class ApplicationWorkload implements Workload {
  readonly #plan: RunPlan;
  readonly #programs: Programs;
  readonly #ledger: CallLedger;

  constructor(plan: RunPlan, parts: RunParts, log: StateMachineSafety) {
    this.#plan = plan;
    this.#programs = new Programs(parts);
    this.#ledger = new CallLedger(log);
  }

  start(): void {
    for (let number = 0; number < Math.min(2, this.#plan.jobs.workers); number += 1) {
      this.#programs.start(`app${number}`, {}, async (program) =>
        new Application(program, this.#ledger).run(this.#plan.engine),
      );
    }
  }

  stop(): void {
    this.#programs.stop();
  }

  judge({ truth, revisions }: LogReplay): Violation | null {
    // From `schedule/` to `typed/`.
    const watched = { start: 's', end: 'u', wantsPrevious: true, without: null };
    const events = truth.between({ name: 'applications', watched, listing: null, sessions: [] }, 0, Infinity);
    const changes = { events, revisions };
    const { calls, readings } = this.#ledger;
    return checkOutcomes(calls, changes) ?? checkUpdates(changes) ?? checkReadings(readings, changes);
  }
}
