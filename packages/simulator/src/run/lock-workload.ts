import { checkElectionOrder } from '../checkers/election-order.ts';
import { checkLockCalls } from '../checkers/lock-calls.ts';
import { checkLockFencing } from '../checkers/lock-fencing.ts';
import type { Violation } from '../cluster/run-observer.ts';
import type { LockPlan } from '../plan/plan.ts';
import { FencedResource } from '../workload/fenced-resource.ts';
import { LockHolder } from '../workload/lock-holder.ts';
import type { LockRecords } from '../workload/lock-record.ts';
import { Programs, type RunParts } from '../workload/programs.ts';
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
  readonly #outside = new FencedResource();
  readonly #records: LockRecords = {
    turns: [],
    acts: [],
    proclamations: [],
    sightings: [],
    finished: [],
    withdrawals: [],
  };

  constructor(plan: LockPlan, parts: RunParts) {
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
      this.#programs.start(`m${number}`, {}, async (program) =>
        new LockHolder(program, this.#plan, this.#records, this.#outside).run(),
      );
    }
    if (this.#plan.clients === 0) return;
    // With its long lease, a stall would keep the lock from the others for most of the run.
    const brief = { ...this.#plan, stallChance: 0, holdMaxMs: 50 };
    this.#programs.start(`m${this.#plan.clients}`, {}, async (program) =>
      new LockHolder(program, brief, this.#records, this.#outside).runImpatiently(),
    );
  }

  stop(): void {
    this.#programs.stop();
  }

  judge({ guardedWrites, truth }: LogReplay): Violation | null {
    const records = this.#records;
    // One that the log lacks is later than all that anybody can see.
    const proclamations = records.proclamations.map((proclamation) => ({
      ...proclamation,
      revision: truth.revisionOf(proclamation.value) ?? Infinity,
    }));
    return (
      checkLockFencing({ ...records, outside: this.#outside.acts, writes: guardedWrites.all }) ??
      checkLockCalls(records) ??
      checkElectionOrder({ ...records, proclamations })
    );
  }
}
