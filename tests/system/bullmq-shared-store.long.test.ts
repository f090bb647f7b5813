/** What BullMQ's calls report when the host of a shared directory cannot serve them. */
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { FlowProducer, Queue, Worker } from 'bullmq';
import { openMember } from 'quorate';
import { quorateBackend } from 'quorate/bullmq';
import { eventually } from './harness/eventually.ts';
import { SharingProcesses } from './harness/sharing-process.ts';

const options = { connection: {} };

describe('a BullMQ queue in a shared directory', {
  skip: process.platform === 'win32' && 'needs signals',
}, () => {
  for (const [name, limit] of Object.entries({
    "the backend's timeoutMs": { timeoutMs: 2_000 },
    "the client's timeout": {},
  })) {
    test(`names a paused host when a call reaches ${name}`, async () => {
      await using processes = await SharingProcesses.create();
      const host = await processes.open();
      await using member = await openMember({ dataDir: processes.dataDir, shared: true, mayHost: false });
      const backend = quorateBackend({ client: member.client, ...limit });
      const queue = new Queue('mail', options, backend).on('error', () => undefined);
      const flows = new FlowProducer(options, backend);
      await eventually('the queue works', async () => queue.add('job', {}));
      host.signal('SIGSTOP');
      const paused = new RegExp(`its host, process ${host.pid}, is paused or blocked`);
      await eventually('the pause is noticed', async () =>
        assert.rejects(member.client.get('key', { timeoutMs: 100 }), { message: paused }),
      );
      const jobs = Array.from({ length: 200 }, () => ({ name: 'job', data: {} }));
      for (const call of [
        async () => queue.add('job', {}),
        async () => queue.count(),
        async () => queue.addBulk(jobs),
        async () => flows.add({ name: 'parent', queueName: 'mail' }),
      ]) {
        await assert.rejects(call, { name: 'QuorateError', message: paused });
      }
      host.signal('SIGCONT');
      await Promise.all([queue.close(), flows.close()]);
    });
  }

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
