import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawPlan } from '../plan/draw-plan.ts';
import { runPlan } from './run-plan.ts';

const onlyServices = {
  members: 1,
  versions: 'current',
  faults: [],
  durationMs: 1600,
  clientsMax: 1,
  operationsMax: 5,
  watchersMax: 0,
  lessorsMax: 0,
  lockersMax: 0,
  usersMax: 0,
  workersMax: 0,
  services: true,
  backup: false,
  balancer: false,
  ballast: false,
  counters: false,
  downtime: false,
  http: false,
  slips: false,
} as const;

test('a service goes on if the removal of the only member that it knows is interrupted', async () => {
  const faults = [
    { atMs: 700, kind: 'membership', change: 'add' },
    { atMs: 1400, kind: 'membership', change: 'remove' },
    { atMs: 1430, kind: 'crash', target: 1, point: 'now', downMs: 50 },
  ] as const;
  for (let seed = 1; seed <= 30; seed += 1) {
    const { violation, trace } = await runPlan(
      { ...drawPlan(seed, onlyServices), spares: 1, faults },
      'story',
    );
    assert.equal(violation, null);
    const story = trace.join('\n');
    if (!/n1 +transferring leadership.*n1 +configuration changed.*not done: unknown-outcome/s.test(story))
      continue;
    assert.doesNotMatch(story, /is restarted/);
    return;
  }
  assert.fail('no removal was interrupted after it had made a learner of the first member');
});
