import { checkKeyOrder } from '../checkers/key-order.ts';
import type { Violation } from '../cluster/run-observer.ts';
import type { RunPlan } from '../plan/plan.ts';
import { writeBursts } from '../workload/burst-writer.ts';
import type { KeyWrite } from '../workload/key-writes.ts';
import { Programs, type RunParts } from '../workload/programs.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

/** A program that does not await its writes. It runs in the plans with counters, whose quota has room for its key. */
export class OrderWorkload implements Workload {
  readonly #writes: KeyWrite[] = [];
  readonly #isDrawn: boolean;
  readonly #programs: Programs;

  constructor(plan: RunPlan, parts: RunParts) {
    this.#isDrawn = (plan.counters ?? 0) > 0;
    this.#programs = new Programs(parts);
  }

  start(): void {
    if (!this.#isDrawn) return;
    this.#programs.start('burst', {}, async (program) =>
      writeBursts(program, 'counters/burst/', this.#writes),
    );
  }

  stop(): void {
    this.#programs.stop();
  }

  judge({ truth }: LogReplay): Violation | null {
    return checkKeyOrder(this.#writes, truth.events);
  }
}
