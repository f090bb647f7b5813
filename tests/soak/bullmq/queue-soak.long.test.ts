import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { succeed } from '../../system/harness/command.ts';
import { missingRelease } from '../../system/harness/releases.ts';
import { programArguments } from '../../system/harness/sharing-process.ts';
import { setups } from './deployment.ts';
import { oldRelease } from './workload.ts';

const command = [...programArguments, 'tests/soak/bullmq/main.ts'];
const checkCounts = { shared: 24, members: 23 } as const;

describe('BullMQ in real processes', { concurrency: true }, () => {
  for (const setup of setups) {
    const skip = setup === 'shared' && missingRelease(oldRelease);
    it(`keeps its jobs, flows and schedulers through one round of faults, with the setup ${setup}`, {
      skip,
    }, async () => {
      // A run lasts until it has had every fault.
      const args = [
        ...command,
        `--setup=${setup}`,
        '--minutes=0.01',
        '--seed=1',
        '--no-levels',
        '--no-timing',
      ];
      const { stdout } = await succeed(process.execPath, args, { timeoutMs: 900_000 });
      assert.match(stdout, new RegExp(`^${checkCounts[setup]} passed, 0 failed$`, 'm'));
    });
  }
});
