import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempDisposable, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import type { QuorateClient } from '@quorate/client';
import * as newest from 'bullmq';
import * as oldest from 'bullmq-oldest';
import { openMember } from 'quorate';
import { quorateBackend } from './bullmq.ts';
import { startMember } from './testing/test-member.ts';

// The user may touch only this namespace.
const client = await startMember('shop/');
const timeoutMs = 600_000;
const hourMs = 3_600_000;

/** A queue of its own, with a worker that the test drives by hand. */
function open(
  context: TestContext,
  { name = `queue-${randomUUID()}`, prefix = 'bull', store = client, bullmq = newest } = {},
) {
  const factory = quorateBackend({ client: store, timeoutMs });
  const options = { connection: {}, prefix };
  const queue = new bullmq.Queue(name, options, factory);
  const worker = new bullmq.Worker(name, null, { ...options, lockDuration: hourMs }, factory);
  const flows = new bullmq.FlowProducer(options, factory);
  const close = async () => Promise.all([queue.close(), worker.close(), flows.close()]);
  context.after(close);
  const fetchJob = async () => worker.getNextJob('token', { block: false });
  const keys = async () => {
    const root = `bullmq/${prefix}:${name}/`;
    const { items } = await store.rangePage({ prefix: root }, { keysOnly: true });
    return items
      .map((entry) => entry.keyText().slice(root.length))
      .filter((key) => !/^(events|clients)\//.test(key));
  };
  return { name, factory, options, queue, worker, flows, fetchJob, keys, close };
}

function flowOf(queueName: string, count: number, jobId?: string) {
  const children = Array.from({ length: count }, (_, index) => ({
    name: 'part',
    queueName,
    data: { index },
    ...(jobId && { opts: { jobId: `${jobId}-${index}` } }),
  }));
  return { name: 'whole', queueName, children, ...(jobId && { opts: { jobId } }) };
}

for (const [version, bullmq] of Object.entries({ newest, oldest: oldest as unknown as typeof newest })) {
  test(`with the ${version} BullMQ, a worker retries a child, and its parent gets the results`, async (context) => {
    const { name, factory, options, queue, flows } = open(context, { bullmq });
    const events = new bullmq.QueueEvents(name, options, factory);
    const processor = async (job: newest.Job) => {
      if (job.name === 'whole') return Object.values(await job.getChildrenValues());
      if (job.attemptsMade === 0) throw new Error('once');
      return job.data;
    };
    const worker = new bullmq.Worker(name, processor, { ...options, lockDuration: hourMs }, factory);
    context.after(async () => Promise.all([events.close(), worker.close()]));
    await Promise.all([events.waitUntilReady(), worker.waitUntilReady()]);
    const children = [{ name: 'part', queueName: name, data: 7, opts: { attempts: 2, backoff: 1 } }];
    const { job } = await flows.add({ name: 'whole', queueName: name, children });
    assert.deepEqual(await job.waitUntilFinished(events), [7]);
    assert.deepEqual(await queue.getJobCounts('completed', 'failed'), { completed: 2, failed: 0 });
  });
}

test('concurrent adds keep their order, and a refused one fails alone', async (context) => {
  const { queue } = open(context);
  const wrong: Record<number, () => Promise<unknown>> = {
    50: async () => queue.add('large', 'x'.repeat(1024 * 1024)),
    51: async () => queue.add('orphan', {}, { parent: { id: 'none', queue: queue.qualifiedName } }),
  };
  const added = await Promise.allSettled(
    Array.from({ length: 300 }, async (_, index) => wrong[index]?.() ?? queue.add('job', index)),
  );
  const reasons = added.flatMap((each) => (each.status === 'rejected' ? [each.reason.message] : []));
  assert.equal(reasons.length, 2);
  assert.match(reasons[0], /limit for a job's name, data and options is 1024 KiB/);
  assert.match(reasons[1], /^Missing key for parent job/);
  const waiting = await queue.getWaiting();
  assert.deepEqual(
    waiting.map(({ data }) => data),
    [...added.keys()].filter((index) => !(index in wrong)),
  );
  assert.deepEqual(
    waiting.map(({ id }) => Number(id)),
    waiting.map((_, index) => index + 1),
  );
});

test('names and ids stay text, so obliterate touches no other queue', async (context) => {
  const names = ['a', 'a/', 'a/job', 'a%2F', 'a\ud800', 'a\ud801', 'a\0'];
  const queues = names.map((name) => open(context, { name, prefix: 'x/y' }).queue);
  for (const queue of queues) for (const jobId of names) await queue.add('job', {}, { jobId });
  for (const queue of queues) {
    assert.deepEqual(
      (await queue.getWaiting()).map(({ id }) => id),
      names,
    );
    await queue.obliterate();
    assert.equal(await queue.count(), 0);
  }
});

test('a flow of 1,000 jobs is one commit, also the second time, and a larger one writes nothing', async (context) => {
  const { name, queue, flows, keys } = open(context);
  await assert.rejects(flows.add(flowOf(name, 4_000)), {
    code: 'request-too-large',
    message: /limit is 1400 KiB/,
  });
  await assert.rejects(flows.add(flowOf(name, 4_096)), { message: /limit is 4096 jobs/ });
  assert.deepEqual(await keys(), ['meta']);
  await flows.add(flowOf(name, 999, 'f'));
  const { job } = await flows.add(flowOf(name, 999, 'f'));
  const { items } = await client.rangePage({ prefix: `bullmq/bull:${name}/job/` }, { keysOnly: true });
  assert.deepEqual([items.length, new Set(items.map(({ modRevision }) => modRevision)).size], [1_000, 1]);
  assert.deepEqual(await queue.getJobCounts('waiting', 'waiting-children'), {
    waiting: 999,
    'waiting-children': 1,
  });
  await job.remove();
  assert.deepEqual(await keys(), ['counters', 'meta']);
});

test('a bulk beyond one commit goes in steps, and a failure says how many jobs were stored', async (context) => {
  const { queue } = open(context);
  const jobs = [600, 600, 600, 1_100, 1].map((kib) => ({ name: 'job', data: 'x'.repeat(kib * 1024) }));
  await assert.rejects(queue.addBulk(jobs), { code: 'request-too-large', outcome: 'unknown', completed: 3 });
  assert.equal(await queue.count(), 3);
});

test('a result beyond the limit is refused, and a long failure is cut', async (context) => {
  const { queue, fetchJob } = open(context);
  await queue.add('job', {});
  const job = await fetchJob();
  await assert.rejects(
    job.moveToCompleted('x'.repeat(500_000), 'token'),
    /limit for a job's result is 400 KiB/,
  );
  await job.moveToFailed(new Error('x'.repeat(3_000_000)), 'token');
  const [failed] = await queue.getFailed();
  assert.match(failed?.failedReason ?? '', /^x{16384}… \(cut at the limit/);
});

test('a finished job with many children and log lines leaves no key behind', async (context) => {
  const { name, flows, fetchJob, keys } = open(context);
  const defaultJobOptions = { removeOnComplete: true };
  await flows.add(flowOf(name, 150), { queuesOptions: { [name]: { defaultJobOptions } } });
  for (let count = 0; count < 150; count += 1)
    await (await fetchJob()).moveToCompleted(count, 'token', false);
  const parent = await fetchJob();
  await Promise.all(Array.from({ length: 300 }, async (_, line) => parent.log(`line ${line}`)));
  await parent.moveToCompleted('done', 'token', false);
  assert.deepEqual(await keys(), ['counters', 'meta']);
});

test('a lower retention removes more jobs than one commit can', async (context) => {
  const { queue, fetchJob } = open(context);
  await queue.addBulk(
    Array.from({ length: 121 }, (_, index) => ({
      name: 'job',
      data: {},
      opts: { removeOnComplete: index < 120 ? false : 3 },
    })),
  );
  for (let count = 0; count < 121; count += 1)
    await (await fetchJob()).moveToCompleted(count, 'token', false);
  while ((await queue.getCompletedCount()) > 3);
  assert.equal(await queue.getCompletedCount(), 3);
});

test('due jobs with large statuses are promoted in several commits', async (context) => {
  const { queue, fetchJob } = open(context);
  const opts = { attempts: 2, backoff: hourMs };
  await queue.addBulk(Array.from({ length: 16 }, () => ({ name: 'job', data: {}, opts })));
  for (let count = 0; count < 16; count += 1) {
    const job = await fetchJob();
    await job.updateProgress({ text: 'p'.repeat(60_000) });
    await job.moveToFailed(new Error('ж'.repeat(16_000)), 'token');
  }
  const later = Date.now() + 2 * hourMs;
  context.mock.method(Date, 'now', () => later);
  assert.equal((await fetchJob()).id, '1');
  assert.deepEqual(await queue.getJobCounts('delayed', 'waiting'), { delayed: 0, waiting: 15 });
});

test('a result at the limit may be full of quotes, also that of a child', async (context) => {
  const { name, flows, fetchJob } = open(context);
  const { job } = await flows.add(flowOf(name, 1));
  const result = '"'.repeat(200_000);
  await (await fetchJob()).moveToCompleted(result, 'token', false);
  assert.deepEqual(Object.values(await job.getChildrenValues()), [result]);
});

test('a step may depend on hundreds of keys, as with long logs and deep flows', async (context) => {
  const { name, queue, flows, fetchJob, keys } = open(context);
  const jobs = await queue.addBulk(Array.from({ length: 25 }, () => ({ name: 'job', data: {} })));
  for (const [index, job] of jobs.entries()) {
    await Promise.all(Array.from({ length: index % 5 === 4 ? 20 : 10 }, async () => job.log('line')));
    await (await fetchJob()).moveToCompleted('', 'token', false);
  }
  await queue.add('job', {}, { removeOnComplete: 10 });
  await (await fetchJob()).moveToCompleted('', 'token', false);
  await queue.clean(-hourMs, 0);
  const chain = (depth: number): newest.FlowJob => ({
    name: 'step',
    queueName: name,
    ...(depth > 1 && { children: [chain(depth - 1)] }),
  });
  await (await flows.add(chain(100))).job.remove();
  await flows.add(chain(100));
  await queue.drain();
  assert.deepEqual(await keys(), ['counters', 'meta']);
});

test('promoteJobs leaves a job that is delayed during the call', async (context) => {
  const { queue, fetchJob } = open(context);
  const opts = { delay: hourMs, attempts: 2, backoff: 2 * hourMs };
  await queue.addBulk(Array.from({ length: 600 }, () => ({ name: 'job', data: {}, opts })));
  const promoting = queue.promoteJobs();
  let job;
  while ((job = await fetchJob()) === undefined);
  await job.moveToFailed(new Error('once'), 'token');
  await promoting;
  assert.deepEqual(await queue.getJobCounts('delayed', 'waiting'), { delayed: 1, waiting: 599 });
});

for (const state of ['failed', 'completed', 'delayed'] as const) {
  test(`${state} jobs that are retried or promoted together keep their priorities`, async (context) => {
    const { queue, fetchJob } = open(context);
    for (const [name, priority] of Object.entries({ low: 100, plain: 0, high: 1, second: 1 })) {
      await queue.add(name, {}, { priority, delay: state === 'delayed' ? hourMs : 0 });
      if (state === 'failed') await (await fetchJob()).moveToFailed(new Error('declined'), 'token', false);
      if (state === 'completed') await (await fetchJob()).moveToCompleted('', 'token', false);
    }
    await queue.add('earlier', {}, { priority: 1 });
    await (state === 'delayed' ? queue.promoteJobs() : queue.retryJobs({ state }));
    const names: string[] = [];
    for (let job; (job = await fetchJob()) !== undefined; ) names.push(job.name);
    assert.deepEqual(names, ['plain', 'earlier', 'high', 'second', 'low']);
  });
}

test('drain keeps the waiting jobs of schedulers in their order, and removes the jobs around them', async (context) => {
  const { queue } = open(context);
  for (const id of ['sync', 'report']) {
    await queue.add('job', {});
    await queue.upsertJobScheduler(id, { every: hourMs });
  }
  await queue.add('job', {});
  await queue.drain();
  const names = (await queue.getWaiting()).map((job) => job.name);
  assert.deepEqual(names, ['sync', 'report']);
  assert.equal(await queue.count(), 2);
});

test('concurrent upserts and removals of a scheduler leave one job with it, and none without it', async (context) => {
  const { name, queue } = open(context);
  const [second, third] = [open(context, { name }).queue, open(context, { name }).queue];
  const upsert = async (own: typeof queue, hours: number) =>
    own.upsertJobScheduler('report', { every: hours * hourMs, startDate: Date.now() + hours * hourMs });
  for (let round = 0; round < 10; round += 1) {
    await upsert(queue, 1);
    await Promise.all([queue.removeJobScheduler('report'), upsert(second, 2), upsert(third, 3)]);
    const expected = (await queue.getJobSchedulers()).map(({ next }) => `repeat:report:${next}`);
    assert.deepEqual(await queue.getRanges(['delayed', 'waiting']), expected);
  }
});

test('a job from an older BullMQ runs, although the newest one reserves its id', async (context) => {
  const { name, queue: older } = open(context, { bullmq: oldest as unknown as typeof newest });
  const { queue, fetchJob } = open(context, { name });
  await older.add('job', {}, { jobId: 'meta' });
  await (await fetchJob()).moveToFailed(new Error('once'), 'token', false);
  await queue.retryJobs();
  await (await fetchJob()).moveToCompleted('', 'token', false);
  assert.equal(await queue.getJobState('meta'), 'completed');
});

test('events are trimmed to about their length, and a reader resumes after a compaction', async (context) => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-bullmq-'));
  await using member = await openMember({ dataDir: directory.path, engine: 'memory' });
  const { name, factory, options, queue, close } = open(context, { store: member.client });
  for (let count = 0; count < 10; count += 1) await queue.add('job', {});
  assert.equal(await queue.trimEvents(5), 14);
  await member.client.compact((await member.client.put('other', '')).revision);
  const events = new newest.QueueEvents(name, { ...options, lastEventId: '0-0' }, factory);
  const seen: string[] = [];
  events.on('added', ({ jobId }) => seen.push(jobId));
  await queue.add('job', {});
  while (seen.length < 4) await once(events, 'added');
  assert.deepEqual(seen, ['8', '9', '10', '11']);
  await Promise.all([events.close(), close()]);
});

// The removal of a parent's last child puts that parent into its queue, so it needs the reserve.
for (const { title, hasReserve, jobsLeft, parentState } of [
  { title: 'with a reserve', hasReserve: true, jobsLeft: [], parentState: 'waiting' },
  {
    title: 'without a reserve',
    hasReserve: false,
    jobsLeft: ['job/kept-0'],
    parentState: 'waiting-children',
  },
]) {
  test(`in a full store ${title}, adds fail, and clean, remove and drain free space`, async (context) => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-bullmq-'));
    await using roomy = await openMember({ dataDir: directory.path });
    const before = open(context, { store: roomy.client });
    const { name } = before;
    await before.queue.add('done', {});
    await (await before.fetchJob()).moveToCompleted('', 'token', false);
    const tree = await before.flows.add(flowOf(name, 3));
    await before.flows.add({ ...flowOf(name, 1, 'kept'), queueName: 'parents' });
    for (let count = 0; count < 25; count += 1) await before.queue.add('job', randomUUID().repeat(5_000));
    await before.close();
    await roomy.close();

    // Adding until a refusal may leave a member just below its quota. A lower quota puts it above for certain.
    const settings = { 'quota-backend-bytes': 4 * 1024 * 1024, 'quota-compaction': hasReserve };
    await using member = await openMember({ dataDir: directory.path, settings });
    const { queue, keys, close } = open(context, { name, store: member.client });
    const parents = open(context, { name: 'parents', store: member.client });
    await assert.rejects(queue.add('job', {}), { code: 'database-full' });
    assert.deepEqual(await queue.clean(0, 0), ['1']);
    assert.equal(await queue.remove(tree.job.id), 1);
    await queue.drain();
    assert.deepEqual(
      (await keys()).filter((key) => key.startsWith('job/')),
      jobsLeft,
    );
    assert.equal(await parents.queue.getJobState('kept'), parentState);
    await Promise.all([close(), parents.close()]);
  });
}

test("a denied permission, a failed member and a closed client end a worker's wait", async (context) => {
  const fetchWith = async (store: QuorateClient) => {
    const { worker, fetchJob } = open(context, { store });
    worker.on('error', () => undefined);
    return fetchJob();
  };
  const user = { name: 'nobody', password: 'secret' };
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-bullmq-'));
  const member = await openMember({ dataDir: join(directory.path, 'data'), user });
  for (const name of ['root', user.name])
    await member.client.users.add(name, { password: user.password, timeoutMs });
  await member.client.roles.add('root');
  await member.client.users.grantRole('root', 'root');
  await member.client.authentication.enable();
  await assert.rejects(fetchWith(member.client), { code: 'permission-denied' });
  await rm(join(directory.path, 'data'), { recursive: true });
  await member.failed;
  await assert.rejects(fetchWith(member.client), { code: 'unavailable' });
  await Promise.allSettled([member.close()]);
  await assert.rejects(fetchWith(member.client), { code: 'client-closed' });
});

test('getWorkers lists a worker with its age', async (context) => {
  const { queue, worker } = open(context);
  const start = Date.now();
  await worker.waitUntilReady();
  context.mock.method(Date, 'now', () => start + hourMs);
  const workers = await queue.getWorkers();
  assert.deepEqual(
    workers.map(({ pid, age }) => [pid, Math.round(Number(age) / 3_600)]),
    [[String(process.pid), 1]],
  );
});

test('a queue in a later layout is refused', async (context) => {
  await client.put('bullmq/bull:later/meta', '{"layout":2,"fields":{}}');
  await assert.rejects(open(context, { name: 'later' }).queue.add('job', {}), /layout 2.*upgrade Quorate/);
});
