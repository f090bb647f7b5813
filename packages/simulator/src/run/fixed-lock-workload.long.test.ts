import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from '../plan/fault.ts';
import type { RunPlan } from '../plan/plan.ts';
import { planWith } from '../scenarios/scenario.ts';
import type { RunFigures } from './run-plan.ts';
import { runInThread } from './testing/run-in-thread.ts';

const quotaBytes = 36_000;
const full = { quotaBytes, ballast: { fromMs: 300, valueBytes: 500, holdMeanMs: 1e9 } };
const fullPrefix = { quotas: { changeMeanMs: 1e9, countStepKeys: undefined } };

/** Runs the lock's programs with hardly any others. */
async function run(changes: Partial<RunPlan>, faults: readonly Fault[] = []): Promise<RunFigures> {
  const few = { clientsMax: 0, watchersMax: 0, lessorsMax: 0, usersMax: 0, workersMax: 0 };
  const choices = {
    ...few,
    members: 3,
    mode: 'pipelined',
    engine: 'durable-memory',
    workload: 'registers',
  } as const;
  const plan = planWith(1, choices, { fixedLock: true, durationMs: 10_000, ...changes }, faults);
  const { violation, figures } = await runInThread(plan, 'off');
  assert.equal(violation, null, violation?.explanation);
  return figures;
}

function assertNeverRefused({ fixedLock }: RunFigures): void {
  assert(fixedLock !== undefined && fixedLock.turns > 4, JSON.stringify(fixedLock));
  assert.equal(fixedLock.refusals, 0);
}

test('a lock with a fixed name changes hands in a full prefix, which is undone again and again', async () => {
  const figures = await run(fullPrefix);
  assertNeverRefused(figures);
  assert((figures.fixedLock?.undos ?? 0) > 4);
});

test('a full store takes the lock while overwrites use up their part of the reserve', async () => {
  const figures = await run(full);
  assert.equal(figures.fills, 1);
  assertNeverRefused(figures);
});

test('the lock is taken while the member of the alarm is down and another has restarted', async () => {
  const memberLimits = [1, 100, 100].map((factor) => ({ quotaBytes: factor * quotaBytes }));
  const figures = await run({ ...full, memberLimits }, [
    { atMs: 2000, kind: 'crash', target: 0, point: 'now', downMs: 7500 },
    { atMs: 2500, kind: 'crash', target: 1, point: 'now', downMs: 20 },
  ]);
  assert.equal(figures.fills, 1);
  assertNeverRefused(figures);
});

test('a full store that is held at version 7 refuses the lock', async () => {
  const figures = await run({ ...full, versions: { old: 7, isHeld: true, delayMs: 300, joining: [] } });
  assert((figures.fixedLock?.refusals ?? 0) > 0);
});
