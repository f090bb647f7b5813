import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { succeed } from '../../system/harness/command.ts';
import { programArguments } from '../../system/harness/sharing-process.ts';
import { setups } from './deployment.ts';

const command = [...programArguments, 'tests/soak/bullmq/main.ts'];

describe('BullMQ in real processes', { concurrency: true }, () => {
  for (const setup of setups) {
    it(`keeps its jobs, flows and schedulers through one round of faults, with the setup ${setup}`, async () => {
      // A run lasts until it has had every fault.
      const args = [...command, `--setup=${setup}`, '--minutes=0.01', '--seed=1', '--no-levels'];
      const { stdout } = await succeed(process.execPath, args, { timeoutMs: 900_000 });
      assert.match(stdout, /^16 passed, 0 failed$/m);
    });
  }
});
