import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withTestCluster } from 'quorate/testing';
import { SlowProcesses } from '../../testing/slow-processes.ts';
import { QueueKeys } from '../store/layout.ts';
import { QueueReader } from '../store/queue-reader.ts';
import { renewLocks } from './renew-locks.ts';

test("a renewal gets its turn although quicker transactions keep changing the job's status", async (context) => {
  const slow = new SlowProcesses(context);
  await withTestCluster({ members: 1 }, async (cluster) => {
    const keys = new QueueKeys('bull:q');
    const [worker, key] = [cluster.startProcess('worker'), keys.status('1')];
    await worker.client.put(key, JSON.stringify({ state: 'active', claim: { token: 'token', deadline: 0 } }));
    slow.delay(worker, 20);
    const reader = new QueueReader(worker.client, keys, { signal: new AbortController().signal });
    const renewal = { id: '1', token: 'token', durationMs: 30_000, keepsLater: false };
    const state = { held: null as boolean[] | null };
    const renewing = worker.run(async () => (state.held = await renewLocks(reader, [renewal])));
    for (let progress = 0; progress < 200 && state.held === null; progress += 1) {
      await cluster.client.transact(async (tx) => {
        tx.put(key, JSON.stringify({ ...JSON.parse((await tx.get(key))?.text() ?? ''), progress }));
      });
    }
    assert.deepEqual(state.held, [true]);
    await renewing;
  });
});
