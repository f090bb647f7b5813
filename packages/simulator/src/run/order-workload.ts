import { checkKeyOrder } from '../checkers/key-order.ts';
import { rootLogin } from '../cluster/logins.ts';
import type { Violation } from '../cluster/run-observer.ts';
import { writePipelines } from '../plain/pipeline-writer.ts';
import type { RunPlan } from '../plan/plan.ts';
import { writeBursts } from '../workload/burst-writer.ts';
import type { KeyWrite } from '../workload/key-writes.ts';
import { Programs, type RunParts } from '../workload/programs.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

/**
 * Programs that do not await their writes. The one with the client runs in the plans with counters, whose quota has room for its key.
 * The other pipelines requests of HTTP.
 */
export class OrderWorkload implements Workload {
  readonly #writes: KeyWrite[] = [];
  readonly #plan: RunPlan;
  readonly #programs: Programs;

  constructor(plan: RunPlan, parts: RunParts) {
    this.#plan = plan;
    this.#programs = new Programs(parts);
  }

  start(): void {
    const { pipelining, counters = 0, access } = this.#plan;
    if (pipelining !== undefined) {
      const login = access.users > 0 ? rootLogin : null;
      this.#programs.start('pipeline', {}, async (program) =>
        writePipelines(program, login, 'counters/pipeline/', this.#writes),
      );
    }
    if (counters === 0) return;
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
