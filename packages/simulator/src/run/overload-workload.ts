import { checkKeyOrder } from '../checkers/key-order.ts';
import { checkAllSucceed, checkSteadyRate, measurePeriods, textOf } from '../checkers/steady-rate.ts';
import type { Violation } from '../cluster/run-observer.ts';
import type { OverloadPlan } from '../plan/plan.ts';
import { type KeyWrite, KeyWriter, writeKinds } from '../workload/key-writes.ts';
import { type Program, Programs, type RunParts } from '../workload/programs.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

/** How many times the capacity the programs ask for. */
const overloadFactor = 3;

/** Programs that call writes of every kind, usually faster than they can succeed, and never wait for an answer. */
export class OverloadWorkload implements Workload {
  readonly #plan: OverloadPlan;
  readonly #parts: RunParts;
  readonly #programs: Programs;
  readonly #writes: KeyWrite[] = [];

  constructor(plan: OverloadPlan, parts: RunParts) {
    this.#plan = plan;
    this.#parts = parts;
    this.#programs = new Programs(parts);
  }

  start(): void {
    for (let number = 0; number < this.#plan.clients; number += 1) {
      // All but the first also write through followers.
      const client = { timeoutMs: this.#plan.timeoutMs, preferLeader: number === 0 };
      this.#programs.start(
        `o${number}`,
        { hasOwnHost: true, client, roundTripMs: this.#plan.distant?.roundTripMs },
        async (program) => this.#run(program),
      );
    }
  }

  stop(): void {
    this.#programs.stop();
  }

  judge({ truth }: LogReplay): Violation | null {
    const periods = measurePeriods(this.#plan, this.#writes);
    this.#parts.trace.story('overload', `succeeded/refused/late: ${periods.map(textOf).join(' ')}`);
    const wrongRate =
      this.#plan.distant === undefined ? checkSteadyRate(this.#plan, periods) : checkAllSucceed(periods);
    return checkKeyOrder(this.#writes, truth.events) ?? wrongRate;
  }

  async #run(program: Program): Promise<void> {
    const { name, process, random, kernel } = program;
    const { fromMs, clients, keys, capacityPerSecond, distant } = this.#plan;
    const writesPerSecond = distant?.writesPerSecond ?? overloadFactor * capacityPerSecond;
    const writer = await KeyWriter.open(program, this.#writes);
    await process.sleep(Math.max(0, fromMs - kernel.nowUs / 1000));
    for (;;) {
      // The history takes the writes below this prefix from the log.
      void writer.write(random.pick(writeKinds), `counters/${name}/${random.integer(keys)}/`);
      await process.sleep(random.exponential((1000 * clients) / writesPerSecond));
    }
  }
}
