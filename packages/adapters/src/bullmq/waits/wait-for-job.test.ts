import assert from 'node:assert/strict';
import test from 'node:test';
import { withTestCluster } from 'quorate/testing';
import { SlowProcesses } from '../../testing/slow-processes.ts';
import { digits, QueueKeys } from '../store/layout.ts';
import { QueueReader } from '../store/queue-reader.ts';
import { waitForJob } from './wait-for-job.ts';

test('a wait whose read was slow ends before a delayed job that the read has left out is due', async (context) => {
  const slow = new SlowProcesses(context);
  await withTestCluster({ members: 1 }, async (cluster) => {
    const worker = cluster.startProcess('worker');
    const keys = new QueueKeys('bull:q');
    const dueMs = worker.clock.dateMs() + 6_000;
    await worker.client.put(`${keys.index('delayed')}${digits(dueMs)}/1`, '');
    slow.delay(worker, 3_000);
    const reader = new QueueReader(worker.client, keys, { signal: new AbortController().signal });
    assert.equal(await worker.run(() => waitForJob(reader, 5_000)), null);
    assert.ok(worker.clock.dateMs() < dueMs);
  });
});
