import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawPlan } from '../plan/draw-plan.ts';
import { runInThread } from './testing/run-in-thread.ts';

const isShort = process.env['QUORATE_TEST_SHORT'] === '1';
const modes = isShort ? (['nilext'] as const) : (['vanilla', 'pipelined', 'nilext'] as const);
const others = {
  clientsMax: 1,
  operationsMax: 20,
  watchersMax: 0,
  lessorsMax: 0,
  usersMax: 0,
  workersMax: 0,
  http: false,
  services: false,
  fixedLock: false,
};

for (const mode of modes) {
  test(`an increment counts once under faults, in the mode ${mode}`, async () => {
    let increments = 0;
    for (let seed = 2; seed <= (isShort ? 2 : 10); seed += 1) {
      const plan = drawPlan(seed, { ...others, counters: true, mode, members: 3, durationMs: 3000 });
      const { violation, figures } = await runInThread(plan, 'off');
      assert.equal(violation, null, `seed ${seed}`);
      increments += figures.increments;
    }
    assert(increments > 0, 'some increments were answered');
  });
}
