import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawPlan } from '../plan/draw-plan.ts';
import { runPlan } from '../run/run-plan.ts';

const keysOnly = { watchersMax: 0, lessorsMax: 0, lockersMax: 0, workersMax: 0 };

test('a wiped member waits while the others are parted, and then returns by itself', async () => {
  const few = { ...keysOnly, members: 3, operationsMax: 10, usersMax: 0, versions: 'current' } as const;
  const drawn = drawPlan(1747, { ...few, durationMs: 4000, faults: [] });
  const cuts = [0, 1].map(
    (target) => ({ atMs: 1499, kind: 'one-way', target, direction: 'out', forMs: 2400 }) as const,
  );
  const wipe = { atMs: 1500, kind: 'membership', change: 'wipe' } as const;
  const { violation, trace } = await runPlan({ ...drawn, spares: 1, faults: [...cuts, wipe] }, 'story');
  assert.equal(violation, null);
  const back = trace.find((line) => line.includes('returns as a new member'));
  assert.ok(Number.parseFloat(back ?? '') > 3.89, back);
});
