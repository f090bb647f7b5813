import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { QuotaFigures } from '../checkers/quota-decisions.ts';
import type { Fault } from '../plan/fault.ts';
import type { RunPlan } from '../plan/plan.ts';
import { planWith } from '../scenarios/scenario.ts';
import { runInThread } from './testing/run-in-thread.ts';

/** Upgrades the members from the version `old`, one by one, while the store is full. */
async function upgradeFullStore(mode: RunPlan['mode'], isHeld: boolean, old = 6): Promise<QuotaFigures> {
  const few = { members: 3, mode, clientsMax: 1, watchersMax: 0, lessorsMax: 0, usersMax: 0, workersMax: 0 };
  const upgrades = [0, 1, 2].map((target): Fault => {
    return { atMs: 1500 + 400 * target, kind: 'release', target, to: 'new', downMs: 20, afterAnswer: false };
  });
  const changes = {
    durationMs: 8000,
    versions: { old, delayMs: 300, isHeld, joining: [] },
    quotaBytes: 60_000,
    ballast: { fromMs: 500, valueBytes: 5000, holdMeanMs: 1e9 },
    quotas: { changeMeanMs: 100, countStepKeys: 1 },
  };
  const plan = planWith(1, { ...few, workload: 'registers' }, changes, upgrades);
  const workload = { ...plan.workload, thinkMeanMs: 100, valueBytes: 0 };
  const { violation, figures } = await runInThread({ ...plan, workload }, 'story');
  assert.equal(violation, null, violation?.explanation);
  assert(figures.quotas !== null && figures.fills === 1);
  return figures.quotas;
}

for (const mode of ['pipelined', 'nilext', 'vanilla'] as const) {
  test(`a full store is raised from version 6, and then has quotas and a reserve, in ${mode}`, async () => {
    const figures = await upgradeFullStore(mode, false);
    const { raisesWhileFull, reserveWrites, changes, countSteps } = figures;
    assert(Math.min(raisesWhileFull, reserveWrites, changes, countSteps) > 0, JSON.stringify(figures));
  });
}

test('a full store that is held at version 6 has neither quotas nor a reserve', async () => {
  assert.deepEqual(new Set(Object.values(await upgradeFullStore('pipelined', true))), new Set([0]));
});

for (const isHeld of [true, false]) {
  test(`a full store of version 7 has quotas and a reserve, and is ${isHeld ? 'held' : 'raised'}`, async () => {
    const { raisesWhileFull, reserveWrites, changes } = await upgradeFullStore('pipelined', isHeld, 7);
    assert(Math.min(reserveWrites, changes) > 0);
    assert.equal(raisesWhileFull, isHeld ? 0 : 1);
  });
}
