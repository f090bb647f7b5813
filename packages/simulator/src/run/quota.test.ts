import assert from 'node:assert/strict';
import { test } from 'node:test';
import { overwriteUnderFaults } from '../testing/overwrite-under-faults.ts';

test('writes of many times the quota all succeed under faults', async () => {
  const plan = { seed: 1, mode: 'pipelined', writes: 1000, keys: 10, quotaBytes: 100_000 } as const;
  const { retries } = await overwriteUnderFaults({ ...plan, writesPerFault: 100 });
  assert.ok(retries > 0, 'no fault has hit a write');
});
