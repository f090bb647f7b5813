import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withinCapacity } from './capacity.ts';
import { drawPlan } from './draw-plan.ts';
import type { RunPlan } from './plan.ts';

/** An entry takes 14 ms: a flush, and two messages that are sometimes sent again. */
function slowPlan(mode: RunPlan['mode'], window: number | null): RunPlan {
  const plan = drawPlan(1, { mode, faults: [] });
  return {
    ...plan,
    network: { ...plan.network, delayMeanUs: 1000, retransmitChance: 0.01 },
    disk: { ...plan.disk, syncMeanUs: 8000 },
    limits: { ...plan.limits, appendMaxEntries: window, inflightMaxMessages: window },
    workload: { ...plan.workload, clients: 5, thinkMeanMs: 5, deadlineMs: 300 },
  };
}

test('the load follows from the capacity, whatever the mode', () => {
  const loadOf = (plan: RunPlan): number[] => {
    const { thinkMeanMs, deadlineMs } = withinCapacity(plan).workload;
    return [thinkMeanMs, deadlineMs];
  };
  assert.deepEqual(loadOf(slowPlan('vanilla', null)), [140, 1400]);
  assert.deepEqual(loadOf(slowPlan('pipelined', 1)), [140, 1400]);
  assert.deepEqual(loadOf(slowPlan('pipelined', null)), [5, 300]);
});

test('a lasting fault comes with the same network, disks and log in every mode', () => {
  const seeds = Array.from({ length: 200 }, (_, seed) => seed);
  const [vanilla, pipelined] = (['vanilla', 'pipelined'] as const).map((mode) =>
    seeds
      .map((seed) => drawPlan(seed, { mode }))
      .filter(({ progress }) => progress !== undefined)
      .map(({ network, disk, compaction, faults }) => ({ network, disk, compaction, faults })),
  );
  assert.notDeepEqual(vanilla, []);
  assert.deepEqual(vanilla, pipelined);
});
