import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaseClock } from './lease-clock.ts';

test('the time of leases stops while one entry takes long, and not for short ones that come one by one', () => {
  let nowMs = 0;
  const store = { isWithinEntry: true, appliedIndex: 0 };
  const clock = new LeaseClock({ monotonicMs: () => nowMs }, { core: {}, store });
  const after = (ms: number): number => {
    nowMs += ms;
    return clock.monotonicMs();
  };
  assert.deepEqual([after(0), after(200), after(400), after(3000)], [0, 200, 250, 250]);
  store.isWithinEntry = false;
  store.appliedIndex += 1;
  assert.deepEqual([after(100), after(1000)], [350, 1350]);
  store.isWithinEntry = true;
  for (const expectedMs of [1750, 2150, 2550]) {
    store.appliedIndex += 1;
    assert.equal(after(400), expectedMs);
  }
});

test('it stops for a backlog of short entries, and runs a while for each backlog if the leader never catches up', () => {
  let nowMs = 0;
  const core = { commit: 100 };
  const store = { isWithinEntry: false, appliedIndex: 0 };
  const clock = new LeaseClock({ monotonicMs: () => nowMs }, { core, store });
  const afterEntries = (count: number): number => {
    for (let entry = 0; entry < count; entry++) {
      clock.monotonicMs();
      nowMs += 50;
      store.appliedIndex += 1;
      core.commit += 1;
    }
    return clock.monotonicMs();
  };
  assert.deepEqual([4, 95, 1, 100, 100].map(afterEntries), [200, 250, 300, 600, 900]);
});
