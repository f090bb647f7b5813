import type { PlanChoices } from '../plan/draw-plan.ts';
import { drawPlan } from '../plan/draw-plan.ts';
import type { Fault } from '../plan/fault.ts';
import type { RunPlan } from '../plan/plan.ts';

/** A situation in which a store has failed before, as a plan that causes it repeatedly with any seed. */
export type Scenario = {
  readonly name: string;
  readonly plan: (seed: number) => RunPlan;
  /** Each pattern must match a line in the detailed trace of some run, as a proof that the situation occurred. */
  readonly signs: readonly RegExp[];
};

const modes = ['nilext', 'vanilla', 'pipelined'] as const;

/** Any three seeds in a row have all modes of replication. */
export function modeOf(seed: number): RunPlan['mode'] {
  return modes[seed % modes.length] ?? 'pipelined';
}

/** Draws a plan with fast hosts, without a quota, and with the given faults. */
export function planWith(
  seed: number,
  choices: PlanChoices,
  changes: Partial<Omit<RunPlan, 'seed' | 'faults'>>,
  faults: readonly Fault[],
): RunPlan {
  const drawn = drawPlan(seed, { ...choices, faults: [], versions: 'current' });
  const lastFaultMs = Math.max(0, ...faults.map((fault) => fault.atMs));
  return {
    ...drawn,
    durationMs: lastFaultMs + 2000,
    quotaBytes: undefined,
    retention: undefined,
    waitsForTransfers: false,
    tickMs: 20,
    network: { ...drawn.network, delayMeanUs: 1000 },
    workload: { ...drawn.workload, thinkMeanMs: 20, deadlineMs: 1000 },
    ...changes,
    faults: faults.toSorted((one, other) => one.atMs - other.atMs),
  };
}

/** Repeats a fault `count` times, every `everyMs`. */
export function repeat(
  count: number,
  everyMs: number,
  faultAt: (atMs: number, round: number) => Fault,
): Fault[] {
  return Array.from({ length: count }, (_, round) => faultAt((round + 1) * everyMs, round));
}
