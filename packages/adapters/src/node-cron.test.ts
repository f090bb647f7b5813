import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { FakeMember, inTestNamespace } from '@quorate/client/testing';
import cron from 'node-cron';
import { QuorateRunCoordinator } from './node-cron.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember();

test('one of many processes runs a job at each due time', async () => {
  const coordinators = Array.from({ length: 10 }, () => new QuorateRunCoordinator({ client }));
  for (const due of ['job:1', 'job:2']) {
    const answers = await Promise.all(coordinators.map(async (each) => each.shouldRun(due, 30_000)));
    assert.deepEqual(answers.filter(Boolean), [true]);
  }
});

test('a claim outlives the lease that node-cron asks for', async () => {
  const [first, second] = [new QuorateRunCoordinator({ client }), new QuorateRunCoordinator({ client })];
  assert.equal(await first.shouldRun('late', 1), true);
  const claim = await client.get('node-cron/late');
  const lease = await client.leaseStatus(claim?.lease ?? 0n);
  assert.ok(lease !== null && lease.ttlSeconds >= 3_600);
  assert.equal(await second.shouldRun('late', 1), false);
});

test('node-cron runs a job of two schedulers once', async () => {
  const runs: string[] = [];
  const skips: string[] = [];
  const { promise, resolve } = Promise.withResolvers<void>();
  const ran = Promise.withResolvers<void>();
  const tasks = ['first', 'second'].map((scheduler) => {
    const task = cron.schedule('* * * * * *', ({ date }) => void runs.push(date.toISOString()), {
      name: 'report',
      distributed: true,
      runCoordinator: new QuorateRunCoordinator({ client }),
    });
    task.on('execution:finished', () => ran.resolve());
    task.on('execution:skipped', ({ date, reason }) => {
      skips.push(`${reason} ${date.toISOString()}`);
      if (skips.length === 2) resolve();
    });
    return { scheduler, task };
  });
  await promise;
  await ran.promise;
  for (const { task } of tasks) await task.destroy();
  assert.equal(new Set(runs).size, runs.length);
  for (const skip of skips) assert.match(skip, /^not-elected /);
});

test('runs the job if only the answer to the claim was lost', async (context) => {
  // Like etcd, this store cannot recognize a request that is repeated.
  const member = await FakeMember.start();
  const remote = inTestNamespace(new QuorateClient({ endpoints: member.endpoint }));
  context.after(async () => {
    await remote.close();
    await member.stop();
  });
  const coordinator = new QuorateRunCoordinator({ client: remote });
  member.faults.push({ kind: 'disconnect', when: 'after' });
  assert.equal(await coordinator.shouldRun('a', 30_000), true);
  member.faults.push({ kind: 'disconnect', when: 'before' });
  assert.equal(await coordinator.shouldRun('b', 30_000), true);
  member.faults.push({ kind: 'disconnect', when: 'before' });
  assert.equal(await coordinator.shouldRun('a', 30_000), false);
});
