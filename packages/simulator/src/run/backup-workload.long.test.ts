import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawPlan } from '../plan/draw-plan.ts';
import { runInThread } from './testing/run-in-thread.ts';

test('what a failing bucket holds restores the true history, and undoes mistakes', async () => {
  const sums = {
    removals: 0,
    restores: 0,
    timestamps: 0,
    refusals: 0,
    deadlines: 0,
    resumed: 0,
    fromBackup: 0,
  };
  for (let seed = 1; seed <= (process.env['QUORATE_TEST_SHORT'] === '1' ? 6 : 40); seed += 1) {
    const { violation, figures } = await runInThread(
      drawPlan(seed, { backup: true, http: false, services: false, fixedLock: false }),
      'off',
    );
    assert.equal(violation, null, `seed ${seed}`);
    const counts = { ...figures.backup, ...figures.undo };
    for (const name of Object.keys(sums) as (keyof typeof sums)[]) sums[name] += counts[name] ?? 0;
  }
  assert(
    Object.values(sums).every((sum) => sum > 0),
    JSON.stringify(sums),
  );
});
