import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawPlan } from '../plan/draw-plan.ts';
import type { Fault, Release } from '../plan/fault.ts';
import { runPlan } from '../run/run-plan.ts';
import { planWith } from '../scenarios/scenario.ts';

const few = {
  members: 3,
  mode: 'pipelined',
  clientsMax: 1,
  watchersMax: 0,
  lessorsMax: 0,
  usersMax: 0,
  workersMax: 0,
} as const;

/** Runs a cluster with one client that wants a session. Returns the detailed trace. */
async function traceOf(old: number | null, faults: readonly Fault[], extraMs = 0): Promise<string> {
  const versions =
    old === null ? undefined : { old, delayMs: 300, joining: ['old', 'old', 'old', 'old'] as const };
  const plan = planWith(1, { ...few, workload: 'registers' }, { versions, spares: 1 }, faults);
  const workload = { ...plan.workload, sessionChance: 1, thinkMeanMs: 100, valueBytes: 0 };
  const { violation, trace } = await runPlan(
    { ...plan, workload, durationMs: plan.durationMs + extraMs },
    'detail',
  );
  assert.equal(violation, null);
  return trace.join('\n');
}

function release(atMs: number, target: number, to: Release): Fault {
  return { atMs, kind: 'release', target, to, downMs: 20, afterAnswer: false };
}

test('some seeds start on each earlier format, and most at the highest version', () => {
  const olds = Array.from({ length: 200 }, (_, seed) => drawPlan(seed, {}).versions?.old);
  assert.deepEqual(new Set(olds), new Set([1, 3, 4, 5, 6, 7, undefined]));
  assert(olds.filter((old) => old === undefined).length > 140);
});

test('the clients of a new cluster write in sessions', async () => {
  assert.match(await traceOf(null, []), /the cluster has version 8[^]*c0 .*session and sequence/);
});

test('no client is served before the raise, which follows a rollback and the last upgrade, despite a hold', async () => {
  const steps = [release(900, 0, 'new'), release(1000, 1, 'held'), release(1100, 0, 'old')];
  const trace = await traceOf(1, [...steps, release(1200, 2, 'new'), release(2000, 0, 'new')], 3500);
  const [before = '', ...after] = trace.split('the cluster has version 6');
  assert.match(before, /for a put of old data[^]*from new to old[^]*n1 +changes its release from old to new/);
  assert.doesNotMatch(before, /c0 +put .* is answered|all faults end/);
  assert.match(after.join(''), /c0 +put .* is answered/);
});

test('upgraded members name one that is down, and raise the version when it is back', async () => {
  const upgrades = [
    release(900, 0, 'new'),
    release(900, 1, 'new'),
    { ...release(900, 2, 'new'), downMs: 6000 },
  ];
  const trace = await traceOf(4, upgrades, 8000);
  assert.match(trace, /n3 does not answer[^]*n3 +changes its release[^]*the cluster has version 6/);
  assert.doesNotMatch(trace, /the cluster has version 6[^]*n3 +changes its release/);
});

test('an old member that joins after the raise gets no message until it is upgraded', async () => {
  const upgrades = [0, 1, 2].map((host) => release(900, host, 'new'));
  const trace = await traceOf(3, [...upgrades, { atMs: 2500, kind: 'membership', change: 'add-learner' }]);
  const [whileOld = '', upgraded = ''] = trace.split(/n4 +changes its release from old to new/);
  const reachesJoined = /reaches n(?![123]:)/;
  assert.match(whileOld, /has version 3[^]*has version 6[^]*n4 +starts/);
  assert.doesNotMatch(whileOld, reachesJoined);
  assert.match(upgraded, reachesJoined);
});
