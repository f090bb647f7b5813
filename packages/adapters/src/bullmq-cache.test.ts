// A worker or producer that is alone commits from its cache. These tests change the queue behind its back.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { type Job, Queue, Worker } from 'bullmq';
import { openMember, restoreMember } from 'quorate';
import { quorateBackend } from './bullmq.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember('shop/');
const options = { connection: {}, lockDuration: 3_600_000 };
const factory = () => quorateBackend({ client, timeoutMs: 600_000 });

/** Makes a worker whose next commit uses its cache, and a `Queue` that does not share that cache. */
async function warmWorker(context: TestContext, { count = 100, priority = 0 } = {}) {
  const name = `queue-${randomUUID()}`;
  const queue = new Queue(name, options, factory());
  const worker = new Worker(name, null, options, factory());
  context.after(async () => Promise.all([queue.close(), worker.close()]));
  const opts = { removeOnComplete: true, removeOnFail: 5, priority };
  await queue.addBulk(Array.from({ length: count }, () => ({ name: 'job', data: 'first', opts })));
  const fetchJob = async () => worker.getNextJob('token', { block: false });
  const transact = context.mock.method(QuorateClient.prototype, 'transact');
  let held = await fetchJob();
  for (let cached = 0; cached < 3; ) {
    const before = transact.mock.callCount();
    await held.moveToCompleted('', 'token', false);
    held = await fetchJob();
    cached = transact.mock.callCount() === before ? cached + 1 : 0;
  }
  return { name, queue, fetchJob, held, nextId: String(Number(held.id) + 1), transact };
}

test('a fetch from the cache sees a job that was added at the front', async (context) => {
  const { queue, fetchJob } = await warmWorker(context);
  await queue.add('urgent', {}, { lifo: true });
  assert.equal((await fetchJob()).name, 'urgent');
});

test('a fetch from the cache sees a job in an index that was empty', async (context) => {
  const { queue, fetchJob } = await warmWorker(context, { priority: 5 });
  await queue.add('urgent', {});
  assert.equal((await fetchJob()).name, 'urgent');
});

test('a fetch from the cache sees that a job was removed or changed after it was read ahead', async (context) => {
  const removed = await warmWorker(context);
  await removed.queue.remove(removed.nextId);
  assert.equal(Number((await removed.fetchJob()).id), Number(removed.nextId) + 1);
  const changed = await warmWorker(context);
  await ((await changed.queue.getJob(changed.nextId)) as Job).updateData('second');
  assert.equal((await changed.fetchJob()).data, 'second');
});

test('a fetch from the cache sees a paused queue, and a cached answer without a write is not trusted', async (context) => {
  const { queue, fetchJob, held } = await warmWorker(context);
  await queue.pause();
  assert.equal(await fetchJob(), undefined);
  for (let count = 0; count < 10; count += 1) await held.updateProgress(count);
  await queue.resume();
  assert.notEqual(await fetchJob(), undefined);
});

test('a worker cannot complete a job from its cache that it has lost', async (context) => {
  const { queue, held } = await warmWorker(context);
  await ((await queue.getJob(held.id ?? '')) as Job).moveToWait('token');
  await assert.rejects(held.moveToCompleted('', 'token', false), /Missing lock/);
});

test('a lone worker keeps the order of a long queue, and seldom needs transact', async (context) => {
  const { fetchJob, nextId, transact } = await warmWorker(context, { count: 900 });
  const before = transact.mock.callCount();
  for (let id = Number(nextId); id <= 900; id += 1) assert.equal((await fetchJob()).id, String(id));
  assert.ok(transact.mock.callCount() - before < 90, `${transact.mock.callCount() - before} calls`);
});

test('producers with outdated caches hand out no id twice', async (context) => {
  const name = `queue-${randomUUID()}`;
  const queues = [new Queue(name, options, factory()), new Queue(name, options, factory())];
  context.after(async () => Promise.all(queues.map(async (queue) => queue.close())));
  for (let count = 0; count < 60; count += 1)
    assert.equal((await queues[Math.floor(count / 12) % 2]?.add('job', {}))?.id, String(count + 1));
});

test('a worker that runs flat out from its cache lets a second one in', async (context) => {
  const { name, fetchJob } = await warmWorker(context);
  const second = new Worker(name, null, options, factory());
  context.after(async () => second.close());
  const done = { rounds: 0, taken: 0 };
  const runFirst = async () => {
    for (; done.taken < 20 && done.rounds < 20_000; done.rounds += 1)
      await (await fetchJob()).moveToWait('token');
  };
  const runSecond = async () => {
    for (; done.taken < 20; done.taken += 1) await second.getNextJob('token', { block: false });
  };
  await Promise.all([runFirst(), runSecond()]);
  assert.ok(done.rounds < 20_000, 'the second worker got its jobs only after the first had stopped');
});

test('a retention from the cache keeps its number of jobs if others are removed while it counts', async (context) => {
  const { queue, fetchJob, held, transact } = await warmWorker(context);
  let job = held;
  const failNext = async () => {
    await job.moveToFailed(new Error('failed'), 'token', false);
    job = await fetchJob();
  };
  for (let count = 0; count < 5; count += 1) await failNext();
  for (const before = transact.mock.callCount(); transact.mock.callCount() === before; )
    await job.updateProgress(1);
  const failed = async () => (await queue.getFailed()).map(({ id }) => Number(id)).sort((a, b) => a - b);
  const before = await failed();
  const expected = [...before.slice(3), Number(job.id)];
  const count = context.mock.method(QuorateClient.prototype, 'count');
  count.mock.mockImplementationOnce(async function (...args) {
    count.mock.restore();
    const result = await this.count(...args);
    for (const id of before.slice(0, 3)) await queue.remove(String(id));
    return result;
  });
  await failNext();
  assert.deepEqual(await failed(), expected);
});

test('a worker reads large jobs about once, also if they report their progress', async (context) => {
  const { queue, fetchJob, held } = await warmWorker(context, { count: 10 });
  await queue.drain();
  const [count, data] = [20, 'x'.repeat(200_000)];
  for (let added = 0; added < count; added += 1) await queue.add('large', data);
  const getMany = context.mock.method(QuorateClient.prototype, 'getMany');
  for (let job = held; job !== undefined; job = await fetchJob())
    for (let progress = 0; progress < 10; progress += 1) await job.updateProgress(progress);
  const entries = (await Promise.all(getMany.mock.calls.map(async (call) => call.result))).flat();
  const reads = entries.filter((entry) => entry?.value.length > data.length).length;
  assert.ok(reads > 0 && reads < 4 * count, `${reads} reads of ${count} jobs`);
});

test('a worker with a cache sees the jobs that a restore brings back', async (context) => {
  const folder = await mkdtemp(join(tmpdir(), 'quorate-adapters-'));
  const [file, engine] = [join(folder, 'backup'), 'memory'];
  let member = await openMember({
    dataDir: join(folder, 'old'),
    engine,
    listenClientUrls: ['http://127.0.0.1:0'],
  });
  const own = new QuorateClient({ endpoints: member.clientUrls, timeoutMs: 600_000 });
  const backend = quorateBackend({ client: own, timeoutMs: 600_000 });
  const [queue, worker] = [new Queue('q', options, backend), new Worker('q', null, options, backend)];
  context.after(async () => {
    await Promise.all([queue.close(), worker.close()]);
    await own.close();
    await member.close();
    await rm(folder, { recursive: true });
  });
  await queue.addBulk(Array.from({ length: 150 }, () => ({ name: 'job', data: {} })));
  await member.saveBackup(file);
  const fetchJob = async () => (await worker.getNextJob('token', { block: false })).id;
  const transact = context.mock.method(QuorateClient.prototype, 'transact');
  // After 16 commits from the cache, the first commit after the restore uses `transact`, and keeps the stale cache.
  for (let cached = 0; cached < 16; ) {
    const before = transact.mock.callCount();
    await fetchJob();
    cached = transact.mock.callCount() === before ? cached + 1 : 0;
  }
  const restored = { dataDir: join(folder, 'new'), engine, listenClientUrls: member.clientUrls };
  await member.close();
  await restoreMember(restored, { file, bumpRevision: 1_000_000, wait: false });
  member = await openMember(restored);
  assert.equal(await queue.getWaitingCount(), 150);
  for (let id = 1; id <= 30; id += 1) assert.equal(await fetchJob(), String(id));
});
