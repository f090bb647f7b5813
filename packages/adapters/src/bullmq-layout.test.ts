import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Job, Queue, QueueEvents, Worker } from 'bullmq';
import { quorateBackend } from './bullmq.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember();
/** The keys that release 0.9.0 wrote for one queue. A fixture is never replaced: a later layout gets its own. */
const fixture = join(import.meta.dirname, '../../../tests/fixtures/bullmq-layout-1.json');

test('a queue in layout 1 opens whole, and its jobs run', async (context) => {
  const { now, keys } = JSON.parse(await readFile(fixture, 'utf8')) as {
    now: number;
    keys: [string, string][];
  };
  for (const [key, value] of keys) await client.put(key, value);
  let nowMs = now;
  context.mock.method(Date, 'now', () => nowMs);
  const factory = quorateBackend({ client, timeoutMs: 600_000 });
  const queue = new Queue('mail/eu', { connection: {} }, factory);
  const worker = new Worker('mail/eu', null, { connection: {} }, factory);
  const events = new QueueEvents('mail/eu', { connection: {}, lastEventId: '0-0' }, factory);
  context.after(async () => Promise.all([queue.close(), worker.close(), events.close()]));
  const firstFailure = new Promise((resolve) => events.once('failed', resolve));

  const counts = {
    active: 1,
    completed: 1,
    delayed: 2,
    failed: 1,
    prioritized: 1,
    waiting: 1,
    'waiting-children': 1,
  };
  assert.deepEqual(await queue.getJobCounts(), counts);
  assert.deepEqual(await firstFailure, { jobId: 'ignored', failedReason: 'bounced', prev: 'active' });
  const parent = (await queue.getJob('parent')) as Job;
  assert.deepEqual(await parent.getDependencies(), {
    processed: { 'bull:mail/eu:processed': { sent: true } },
    ignored: { 'bull:mail/eu:ignored': 'bounced' },
    failed: [],
    unprocessed: ['bull:mail/eu:held'],
  });
  const held = (await queue.getJob('held')) as Job;
  assert.deepEqual([held.progress, held.attemptsStarted, held.data], [{ step: 2 }, 1, { to: 'grace' }]);
  assert.deepEqual(await queue.getJobLogs('held'), { logs: ['second', 'third'], count: 2 });
  assert.equal(await queue.getDeduplicationJobId('digest'), 'a/b%');
  assert.deepEqual(await queue.getGlobalRateLimit(), { max: 100, duration: 60_000 });
  assert.equal(await queue.getRateLimitTtl(1), 60_000);
  assert.deepEqual((await queue.getMetrics('completed')).meta.count, 1);
  assert.deepEqual(
    (await queue.getJobSchedulers()).map(({ key, pattern }) => [key, pattern]),
    [['nightly', '0 3 * * *']],
  );

  await held.moveToCompleted('', 'token', false);
  nowMs += 86_400_000;
  const names: string[] = [];
  for (let job; (job = await worker.getNextJob('token', { block: false })); ) {
    names.push(job.name);
    await job.moveToCompleted('', 'token', false);
  }
  assert.deepEqual(names, ['whole', 'plain', 'later', 'nightly', 'urgent']);
  assert.equal((await queue.add('new', {})).id, '10');
});
