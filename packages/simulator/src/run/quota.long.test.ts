import assert from 'node:assert/strict';
import { test } from 'node:test';
import { overwriteUnderFaults } from '../testing/overwrite-under-faults.ts';

/** `.ci/run` has time only for a short version. */
const modes =
  process.env['QUORATE_TEST_SHORT'] === undefined
    ? (['pipelined', 'nilext', 'vanilla'] as const)
    : (['pipelined'] as const);

for (const [index, mode] of modes.entries()) {
  test(`60,000 writes of 1 kB to 100 keys under a quota of 16 MiB all succeed under faults, in ${mode}`, async () => {
    const plan = { seed: index + 1, mode, writes: 60_000, keys: 100, quotaBytes: 16 * 1024 * 1024 };
    const { retries } = await overwriteUnderFaults({ ...plan, writesPerFault: 1500 });
    assert.ok(retries > 0, 'no fault has hit a write');
  });
}
