import type { Violation } from '../cluster/run-observer.ts';
import type { QuotaPlan } from '../plan/plan.ts';
import { Programs, type RunParts } from '../workload/programs.ts';
import { toText } from '../workload/requests.ts';
import { actAsTenant, changeQuotas, type TenantPut } from '../workload/tenant.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

const tenants = 2;
/** Each tick of a leader begins steps, and a step takes a round trip. */
const countMaxMs = 20_000;

/** Tenants, and an operator who changes quotas. `QuotaDecisions` judges the log, and this judges what tenants were told. */
export class TenantWorkload implements Workload {
  readonly #puts: TenantPut[] = [];
  readonly #plan: QuotaPlan;
  readonly #parts: RunParts;
  readonly #programs: Programs;

  constructor(plan: QuotaPlan, parts: RunParts) {
    this.#plan = plan;
    this.#parts = parts;
    this.#programs = new Programs(parts);
  }

  start(): void {
    for (let number = 0; number < tenants; number += 1) {
      this.#programs.start(`tenant${number}`, {}, async (program) => actAsTenant(program, this.#puts));
    }
    this.#programs.start('quotas', {}, async (program) => changeQuotas(program, this.#plan.changeMeanMs));
  }

  stop(): void {
    this.#programs.stop();
  }

  /** The leader must complete every first count by itself. */
  settle(servingMs: number): boolean | Violation {
    if (this.#parts.cluster.usable.every(({ store }) => (store?.quotas.uncounted.size ?? 0) === 0))
      return true;
    const explanation = `the first count of a quota has not ended ${countMaxMs} ms after the faults`;
    return servingMs > countMaxMs && { property: 'liveness', explanation };
  }

  judge({ truth }: LogReplay): Violation | null {
    for (const { key, value, outcome, code } of this.#puts) {
      const { length } = truth.versionsOf(key).filter((version) => toText(version.value) === value);
      // The state machine refuses every copy of such a write alike, so its outcome is known.
      const isTold = code !== 'quota-exceeded' || outcome === 'none';
      if (isTold && length <= (outcome === 'none' ? 0 : 1) && (length === 1 || outcome !== 'done')) continue;
      const call = `the put of ${value} to ${key} has the outcome ${outcome} (${code ?? 'no error'})`;
      return { property: 'call-outcome', explanation: `${call}, and took effect ${length} times` };
    }
    return null;
  }
}
