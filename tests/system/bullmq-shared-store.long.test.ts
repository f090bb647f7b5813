/** What BullMQ's calls report when the host of a shared directory cannot serve them. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { Worker } from 'bullmq';
import { openMember } from 'quorate';
import { quorateBackend } from 'quorate/bullmq';
import { SharingProcesses } from './harness/sharing-process.ts';

const options = { connection: {} };

describe('a BullMQ queue in a shared directory', {
  skip: process.platform === 'win32' && 'needs signals',
}, () => {
  test("a worker's call rejects when the host's member has stopped, and does not wait as in an outage", async () => {
    await using processes = await SharingProcesses.create();
    await processes.open();
    await using member = await openMember({ dataDir: processes.dataDir, shared: true, mayHost: false });
    const backend = quorateBackend({ client: member.client });
    const worker = new Worker('mail', null, options, backend).on('error', () => undefined);
    assert.equal(await worker.getNextJob('token', { block: false }), undefined);
    await rm(join(processes.dataDir, 'lock'));
    await member.failed;
    await assert.rejects(worker.getNextJob('token', { block: false }), { hasMemberStopped: true });
    await worker.close(true);
  });
});
