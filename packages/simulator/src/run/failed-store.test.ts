import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EngineError, Store } from '@quorate/kv';
import { planWith } from '../scenarios/scenario.ts';
import { runPlan } from './run-plan.ts';

test('a member that goes on with a failed store is a violation', async (context) => {
  // The planted fault: the store says that it has failed, but nothing throws, so the member never stops.
  const fault = new EngineError('damaged', 'a record is damaged');
  context.mock.getter(Store.prototype, 'fault', () => fault);
  const keysOnly = { watchersMax: 0, lessorsMax: 0, lockersMax: 0, usersMax: 0, workersMax: 0 };
  const plan = planWith(1, { ...keysOnly, members: 1, engine: 'memory' }, { durationMs: 200 }, []);
  const { violation } = await runPlan(plan, 'off');
  assert.equal(violation?.property, 'member-failure');
  assert.match(violation.explanation, /still runs 20000 ms after its store has failed/);
});
