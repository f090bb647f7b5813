import type { LeaseEnds } from '../checkers/lease-ends.ts';
import { checkLeasesOverdue } from '../checkers/lease-overdue.ts';
import { checkLeasePromises } from '../checkers/lease-promises.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Violation } from '../cluster/run-observer.ts';
import type { LeasePlan, RunPlan } from '../plan/plan.ts';
import { holdLeases, reuseLeaseIds } from '../workload/lease-holder.ts';
import type { LeaseRecord } from '../workload/lease-record.ts';
import { Programs, type RunParts } from '../workload/programs.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

/** The programs with leases. */
export class LeaseWorkload implements Workload {
  readonly #plan: LeasePlan;
  readonly #cluster: Cluster;
  readonly #programs: Programs;
  readonly #ends: LeaseEnds;
  readonly #records: LeaseRecord[] = [];

  constructor({ leases }: RunPlan, parts: RunParts, ends: LeaseEnds) {
    this.#plan = leases;
    this.#cluster = parts.cluster;
    this.#programs = new Programs(parts);
    this.#ends = ends;
  }

  start(): void {
    for (let number = 0; number < this.#plan.clients; number += 1) {
      this.#programs.start(`l${number}`, {}, async (program) =>
        holdLeases(program, this.#plan, this.#records),
      );
    }
    if (this.#plan.clients === 0) return;
    this.#programs.start(`l${this.#plan.clients}`, {}, async (program) =>
      reuseLeaseIds(program, this.#plan, this.#records),
    );
  }

  stop(): void {
    this.#programs.stop();
  }

  /** All leases must end, also those of other workloads, unless they last longer than any of this one. */
  settle(servingMs: number): boolean | Violation {
    if (this.#plan.clients === 0) return true;
    const leases = this.#cluster.usable
      .flatMap(({ store }) => [...(store?.leases() ?? [])])
      .filter(({ ttlSeconds }) => ttlSeconds <= this.#plan.ttlMaxSeconds);
    if (leases.length === 0) return true;
    return checkLeasesOverdue(leases, servingMs, Math.min(...this.#cluster.clockRates)) ?? false;
  }

  judge({ leaseViolation }: LogReplay): Violation | null {
    const fastestRate = Math.max(...this.#cluster.clockRates);
    return (
      checkLeasePromises(this.#records, (id, reusesId) => this.#ends.of(id, reusesId), fastestRate) ??
      leaseViolation
    );
  }
}
