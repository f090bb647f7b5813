import { QuorateError } from '@quorate/client';
import type { Report } from '../cluster/run-observer.ts';
import type { BallastPlan } from '../plan/plan.ts';
import { outcomeOf, type Program, Programs, type RunParts } from '../workload/programs.ts';
import type { Workload } from './workload.ts';

/** Below that of the counters, whose writes the history takes from the log. */
const prefix = 'counters/ballast/';
const retryMs = 100;
/** A member may have twice the plan's quota, and learns a moment late that it is full. */
const quotasMax = 3;

/**
 * A program that fills the quota with live data until it is refused, waits, and deletes the data, again and again. After the
 * faults it only deletes. Nobody compacts or clears the alarm for it, and `Recovery` demands that writes succeed again.
 */
export class BallastWorkload implements Workload {
  /** How often the store was full. */
  fills = 0;
  readonly #plan: BallastPlan;
  readonly #parts: RunParts;
  readonly #report: Report;
  #isStopped = false;
  #isEmpty = true;

  constructor(plan: BallastPlan, parts: RunParts, report: Report) {
    this.#plan = plan;
    this.#parts = parts;
    this.#report = report;
  }

  start(): void {
    new Programs(this.#parts).start('ballast', { hasOwnHost: true }, async (program) => {
      await program.process.sleep(this.#isEmpty ? this.#plan.fromMs + retryMs : retryMs);
      if (this.#isEmpty && !this.#isStopped) await this.#fill(program);
      if (this.#isEmpty) return;
      this.#isEmpty = !((await outcomeOf(program.client.deleteRange({ prefix }))) instanceof QuorateError);
      await this.#wait(program, this.#isEmpty ? 2000 : 0);
    });
  }

  stop(): void {
    this.#isStopped = true;
  }

  settle(servingMs: number): boolean {
    if (!this.#isEmpty && servingMs > 20_000) {
      this.#report({ property: 'space', explanation: 'the ballast cannot be deleted after the faults' });
    }
    return this.#isEmpty;
  }

  judge(): null {
    return null;
  }

  async #fill(program: Program): Promise<void> {
    const { name, client, process, random, trace, cluster } = program;
    const { valueBytes, holdMeanMs } = this.#plan;
    const { quotaBytes = 0 } = cluster.plan;
    this.#isEmpty = false;
    for (let count = 0; !this.#isStopped; ) {
      const outcome = await outcomeOf(client.put(`${prefix}${count}`, '.'.repeat(valueBytes)));
      if (!(outcome instanceof QuorateError)) {
        count += 1;
      } else if (outcome.code === 'database-full') {
        this.fills += 1;
        trace.story(name, `has filled the quota with ${count} values`);
        return this.#wait(program, random.exponential(holdMeanMs));
      } else {
        trace.story(name, `cannot put value ${count}: ${outcome.message}`);
        await process.sleep(retryMs);
      }
      if (count * valueBytes > quotasMax * quotaBytes) {
        const explanation = `${count * valueBytes} bytes were stored under a quota of ${quotaBytes}`;
        return this.#report({ property: 'space', explanation });
      }
    }
  }

  /** Ends early when the faults end. */
  async #wait({ process }: Program, forMs: number): Promise<void> {
    for (let leftMs = forMs; leftMs > 0 && !this.#isStopped; leftMs -= retryMs) await process.sleep(retryMs);
  }
}
