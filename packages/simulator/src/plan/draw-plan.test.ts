import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawPlan } from './draw-plan.ts';

test('seeds draw all modes', () => {
  const modes = Array.from({ length: 50 }, (_, seed) => drawPlan(seed, {}).mode);
  assert.deepEqual(new Set(modes), new Set(['vanilla', 'pipelined', 'nilext']));
});

test('if clocks drift, the clocks of added members drift, too', () => {
  const { members, spares, clockRates } = drawPlan(1, {
    faults: ['membership', 'clock-drift'],
    allFaults: true,
  });
  assert(spares > 0);
  assert.equal(clockRates.length, members + spares);
  assert(clockRates.every((rate) => rate !== 1 && rate >= 0.92 && rate <= 1.08));
});
