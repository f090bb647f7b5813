import assert from 'node:assert/strict';
import { test } from 'node:test';
import { overwriteUnderFaults } from '../testing/overwrite-under-faults.ts';

/** `.ci/run` has a quarter of the writes and of the quota. */
const scale = process.env['QUORATE_TEST_SHORT'] === undefined ? 1 : 1 / 4;
const writes = 60_000 * scale;
const quotaMiB = 16 * scale;
const modes = ['pipelined', 'nilext', 'vanilla'] as const;

for (const [index, mode] of modes.entries()) {
  test(`${writes} writes of 1 kB to 100 keys under a quota of ${quotaMiB} MiB all succeed under faults, in ${mode}`, async () => {
    const plan = { seed: index + 1, mode, writes, keys: 100, quotaBytes: quotaMiB * 1024 * 1024 };
    const { retries } = await overwriteUnderFaults({ ...plan, writesPerFault: 1500 });
    assert.ok(retries > 0, 'no fault has hit a write');
  });
}
