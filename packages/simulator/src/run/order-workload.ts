import { checkCallOrder } from '../checkers/call-order.ts';
import type { Violation } from '../cluster/run-observer.ts';
import type { RunPlan } from '../plan/plan.ts';
import { type Burst, writeBursts } from '../workload/burst-writer.ts';
import { Programs, type RunParts } from '../workload/programs.ts';
import type { Workload } from './workload.ts';

/** A program that does not await its writes. It runs in the plans with counters, whose quota has room for its keys. */
export class OrderWorkload implements Workload {
  readonly #bursts: Burst[] = [];
  readonly #isDrawn: boolean;
  readonly #programs: Programs;
  #keys = 0;

  constructor(plan: RunPlan, parts: RunParts) {
    this.#isDrawn = (plan.counters ?? 0) > 0;
    this.#programs = new Programs(parts);
  }

  start(): void {
    if (!this.#isDrawn) return;
    this.#programs.start('burst', {}, async (program) =>
      writeBursts(program, `counters/burst/${this.#keys++}/`, this.#bursts),
    );
  }

  stop(): void {
    this.#programs.stop();
  }

  judge(): Violation | null {
    return this.#bursts.map(checkCallOrder).find((violation) => violation !== null) ?? null;
  }
}
