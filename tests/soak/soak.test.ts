import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StoreResult } from '@quorate/simulator';
import type { StoreAccess } from '../chaos/store-access.ts';
import { patientElectionTimeoutMs } from '../system/harness/test-cluster.ts';
import { type SoakPlan, SoakRun } from './soak-run.ts';

/** A single window, with one member. */
const plan: SoakPlan = {
  durationMs: 1,
  windowMs: 1,
  windowsPerDisturbance: 1,
  electionTimeoutMs: patientElectionTimeoutMs,
  distance: null,
  pauseFactor: 1,
  sampleEveryMs: 200,
  members: 1,
  engine: 'memory',
  compacts: false,
  isSecure: false,
  seed: 1,
};

test('a sound cluster passes every check, and is measured', async () => {
  await using run = await SoakRun.start(plan, () => undefined);
  const checks = await run.run();
  assert.deepEqual(
    checks.flatMap(({ problems }) => problems),
    [],
  );
  assert(run.judgedCalls > 0);
  assert(run.visitors.count > 0, 'clients came and went');
  const values = run.samples.rows.at(-1)?.members[0]?.values;
  assert(values !== undefined && values.resident > 10 && values.log > 0 && values.keys > 0);
});

test('finds stale reads and lost writes', async () => {
  await using run = await SoakRun.start(plan, () => undefined, withCache);
  const running = run.run();
  while (run.visitors.count === 0) await new Promise((resolve) => setTimeout(resolve, 10));
  await run.cluster.client.deleteRange({ prefix: 'soak/steady/' });
  const [, calls, writes] = await running;
  assert.match(calls?.problems.join('\n') ?? '', /No order of the operations explains/);
  assert.match(writes?.problems[0] ?? '', /^soak\/steady\/\d+ is 0 after \d+ was acknowledged/);
});

/** Answers linearizable reads with what was read first. */
function withCache(access: StoreAccess): StoreAccess {
  const remembered = new Map<string, StoreResult>();
  return async (operation, signal) => {
    const result = await access(operation, signal);
    if (operation.type !== 'range' || operation.revision > 0 || operation.serializable) return result;
    const question = JSON.stringify(operation.range);
    const stale = remembered.get(question) ?? result;
    remembered.set(question, stale);
    return stale;
  };
}
