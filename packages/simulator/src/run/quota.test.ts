import assert from 'node:assert/strict';
import { test } from 'node:test';
import { overwriteUnderFaults } from '../testing/overwrite-under-faults.ts';

for (const [index, mode] of (['pipelined', 'nilext', 'vanilla'] as const).entries()) {
  test(`writes of many times the quota all succeed under faults, in ${mode}`, async () => {
    const plan = { seed: index + 1, mode, writes: 1000, keys: 10, quotaBytes: 100_000 };
    const { retries } = await overwriteUnderFaults({ ...plan, writesPerFault: 100 });
    assert.ok(retries > 0, 'no fault has hit a write');
  });
}
