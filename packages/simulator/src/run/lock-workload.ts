import { checkElectionOrder, checkProclamations } from '../checkers/election-order.ts';
import type { LeaseEnds } from '../checkers/lease-ends.ts';
import { checkLeasePromises } from '../checkers/lease-promises.ts';
import { checkLockCalls } from '../checkers/lock-calls.ts';
import { checkLockFencing } from '../checkers/lock-fencing.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Violation } from '../cluster/run-observer.ts';
import type { LockPlan } from '../plan/plan.ts';
import { FencedResource } from '../workload/fenced-resource.ts';
import { LockHolder } from '../workload/lock-holder.ts';
import { LockProxy } from '../workload/lock-proxy.ts';
import type { LockRecords } from '../workload/lock-record.ts';
import { outcomeOf, Programs, type RunParts } from '../workload/programs.ts';
import { takeTurnByService } from '../workload/service-candidate.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

export type LockFigures = {
  /** How often a client was told that it holds the lock. */
  readonly turns: number;
  /** The number of writes that were accepted, by the store and by the outside resource. */
  readonly accepted: number;
  /** The number of writes that the store refused because the lock was lost. */
  readonly refused: number;
  /**
   * The number of writes that the outside resource refused after one of a later holder. Only their tokens prevented
   * them.
   */
  readonly overtaken: number;
  /** How often a client was told who leads. */
  readonly sightings: number;
};

/** The programs that want the lock, and the resource that it guards. */
export class LockWorkload implements Workload {
  readonly #plan: LockPlan;
  readonly #programs: Programs;
  readonly #cluster: Cluster;
  readonly #ends: LeaseEnds;
  readonly #proxy = new LockProxy();
  readonly #outside = new FencedResource();
  readonly #records: LockRecords = {
    turns: [],
    acts: [],
    proclamations: [],
    sightings: [],
    finished: [],
    withdrawals: [],
  };

  constructor(plan: LockPlan, parts: RunParts, ends: LeaseEnds) {
    this.#cluster = parts.cluster;
    this.#ends = ends;
    this.#plan = plan;
    this.#programs = new Programs(parts);
  }

  get figures(): LockFigures {
    const { turns, acts: inside, sightings } = this.#records;
    const { acts: outside } = this.#outside;
    return {
      turns: turns.length,
      accepted: [...inside, ...outside].filter(({ isAccepted }) => isAccepted).length,
      refused: inside.filter(({ isAccepted }) => !isAccepted).length,
      overtaken: outside.filter(({ isAccepted }) => !isAccepted).length,
      sightings: sightings.length,
    };
  }

  start(): void {
    for (let number = 0; number < this.#plan.clients; number += 1) {
      this.#programs.start(`m${number}`, { intercept: this.#proxy }, async (program) =>
        new LockHolder(program, this.#plan, this.#records, this.#outside).run(),
      );
    }
    if (this.#plan.clients === 0) return;
    this.#programs.start('m.etcd', { intercept: this.#proxy }, async (program) => {
      await outcomeOf(takeTurnByService(program, this.#plan, this.#records));
    });
    // With its long lease, a stall would keep the lock from the others for most of the run.
    const brief = { ...this.#plan, stallChance: 0, holdMaxMs: 50 };
    this.#programs.start(`m${this.#plan.clients}`, { intercept: this.#proxy }, async (program) =>
      new LockHolder(program, brief, this.#records, this.#outside).runImpatiently(),
    );
  }

  stop(): void {
    this.#programs.stop();
  }

  judge({ guardedWrites, truth }: LogReplay): Violation | null {
    const records = this.#records;
    const { leases, revisions } = this.#proxy;
    const fastestRate = Math.max(...this.#cluster.clockRates);
    const proclamations = records.proclamations.map((proclamation) => ({
      ...proclamation,
      revision: revisions.get(proclamation.value) ?? 0,
    }));
    return (
      checkLockFencing({ ...records, outside: this.#outside.acts, writes: guardedWrites.all }) ??
      checkLockCalls(records) ??
      checkLeasePromises([...leases.values()], (id) => this.#ends.of(id, false), fastestRate) ??
      checkProclamations(proclamations, (key, revision) => truth.find(key, revision)?.state) ??
      checkElectionOrder({ ...records, proclamations })
    );
  }
}
