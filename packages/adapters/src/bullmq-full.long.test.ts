// BullMQ in a full store, and at the quota of its prefix.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { FlowProducer, Queue, QueueEvents, Worker } from 'bullmq';
import { openMember } from 'quorate';
import { quorateBackend } from './bullmq.ts';

// The backend replaces Redis, so nothing connects to this port.
const options = { connection: { host: '127.0.0.1', port: 1 } };
const hourMs = 3_600_000;

const limits = [
  { name: 'in a full store', code: 'database-full', quota: null, text: 'x'.repeat(20_000) },
  {
    name: 'at a quota of bytes',
    code: 'quota-exceeded',
    quota: { maxBytes: 100_000 },
    text: 'x'.repeat(500),
  },
  { name: 'at a quota of keys', code: 'quota-exceeded', quota: { maxKeys: 200 }, text: '' },
];

/** A queue in a namespace of a member of its own. */
async function open({ code, quota, text }: (typeof limits)[number]) {
  const directory = await mkdtempDisposable(join(tmpdir(), 'quorate-bullmq-'));
  const member = await openMember({ dataDir: directory.path, settings: { 'quota-backend-bytes': '4MiB' } });
  const client = member.client.namespace('shop/');
  if (quota !== null) await client.quotas.set('', quota);
  const factory = quorateBackend({ client, timeoutMs: 600_000 });
  const opened = [];
  const closing = (each) => opened[opened.push(each) - 1];
  const queue = closing(new Queue('mail', options, factory));
  const add = async (data = text) => queue.add('letter', data, { removeOnComplete: true });
  const errors: unknown[] = [];
  return {
    client,
    queue,
    add,
    errors,
    /** With a factory of its own, as in another process. */
    openQueue: (name: string) =>
      closing(new Queue(name, options, quorateBackend({ client, timeoutMs: 600_000 }))),
    openEvents: () => closing(new QueueEvents('mail', options, factory)),
    openFlows: () => closing(new FlowProducer(options, factory)),
    openWorker: (processor, more = {}) =>
      closing(new Worker('mail', processor, { ...options, lockDuration: hourMs, ...more }, factory)).on(
        'error',
        (error) => errors.push(error),
      ),
    /** Resolves to the number of jobs that fitted. */
    async fill(): Promise<number> {
      let count = 0;
      for (const data of [text, ''])
        await assert.rejects(
          async () => {
            for (; ; count += 1) await add(data);
          },
          { code },
        );
      return count;
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(opened.map(async (each) => each.close(true)));
      await member.close();
      await directory.remove();
    },
  };
}

async function until(isDone: () => unknown): Promise<void> {
  while (!(await isDone())) await sleep(20);
}

for (const limit of limits) {
  test(`${limit.name}, a worker drains the queue, also if its jobs fill the reserve`, async () => {
    await using setup = await open(limit);
    const added = await setup.fill();
    let completed = 0;
    setup.openWorker(async () => sleep(200), { concurrency: 50 }).on('completed', () => (completed += 1));
    await until(() => completed === added);
    assert.deepEqual(setup.errors, []);
    await until(async () => (await setup.client.alarms()).length === 0);
    await setup.add();
  });

  test(`${limit.name}, a worker recovers a stalled job`, async () => {
    await using setup = await open(limit);
    const { id } = await setup.add();
    const lost = setup.openWorker(null, { lockDuration: 1, skipLockRenewal: true });
    await lost.getNextJob('token', { block: false });
    await lost.close(true);
    await setup.fill();
    const worker = setup.openWorker(null, { stalledInterval: 50 });
    const stalled = once(worker, 'stalled');
    await worker.startStalledCheckTimer();
    assert.equal((await stalled)[0], id);
  });

  test(`${limit.name}, clean, remove and drain free space`, async () => {
    await using setup = await open(limit);
    const { queue, client } = setup;
    await queue.add('done', '');
    const worker = setup.openWorker(null);
    await (await worker.getNextJob('token', { block: false })).moveToCompleted('', 'token', false);
    const children = [{ name: 'part', queueName: 'mail' }];
    const tree = await setup.openFlows().add({ name: 'whole', queueName: 'mail', children });
    await setup.fill();
    // Far above a quota, only a commit that grows nothing passes.
    if (limit.quota !== null) await client.quotas.set('', { maxBytes: 0, maxKeys: 0 });
    assert.deepEqual(await queue.clean(0, 0), ['1']);
    await tree.job.remove();
    await queue.drain();
    assert.equal(await queue.getJobCountByTypes('waiting', 'waiting-children', 'completed'), 0);
  });

  test(`${limit.name}, obliterate removes the queue`, async () => {
    await using setup = await open(limit);
    await setup.fill();
    await setup.queue.obliterate();
    assert.equal(await setup.client.count({ prefix: 'bullmq/' }), 0);
  });
}

test('a job that exceeds the quota does not fail the others of its batch', async () => {
  await using setup = await open(limits[1]);
  const results = await Promise.allSettled(['a', 'x'.repeat(200_000), 'b'].map(setup.add));
  assert.deepEqual(
    results.map((each) => each.value?.data ?? each.reason.code),
    ['a', 'quota-exceeded', 'b'],
  );
});

test('a result that exceeds the quota is reported and waits, while the other jobs go on', async () => {
  await using setup = await open(limits[1]);
  const large = await setup.add('large');
  for (let count = 0; count < 5; count += 1) await setup.add();
  const completed: string[] = [];
  setup
    .openWorker(async ({ data }) => (data === 'large' ? 'r'.repeat(200_000) : 1), { concurrency: 2 })
    .on('completed', ({ id }) => completed.push(id));
  await until(() => completed.length === 5);
  assert.deepEqual(completed, ['2', '3', '4', '5', '6']);
  await until(() => setup.errors.length > 0);
  await setup.client.quotas.remove('');
  await until(() => completed.includes(large.id));
  assert.equal(setup.errors.length, 1);
  assert.match(setup.errors[0].message, /finishing the job 1: .*"shop\/"/);
});

test('the writes of a job keep their order while one waits for room, which is reported', async () => {
  await using setup = await open(limits[1]);
  await setup.add();
  const seen: unknown[] = [];
  setup.openWorker(async (job) => {
    const large = job.updateData('d'.repeat(200_000));
    await until(() => setup.errors.length > 0);
    const small = job.updateData(2);
    await setup.client.quotas.remove('');
    await Promise.all([large, small]);
    seen.push((await setup.queue.getJob(job.id)).data);
  });
  await until(() => seen.length > 0);
  assert.deepEqual(seen, [2]);
  assert.match(setup.errors[0].message, /room for a write: .*"shop\/"/);
});

test('in a full store, a result that finds no room waits with its lock, and holds up no other job', async () => {
  await using setup = await open(limits[0]);
  await setup.fill();
  const [runs, completed]: string[][] = [[], []];
  const processor = async ({ id }) => (runs.push(id) === 1 ? 'r'.repeat(400_000) : 1);
  setup.openWorker(processor, { concurrency: 2 }).on('completed', ({ id }) => completed.push(id));
  await until(() => completed.includes('1'));
  assert.notEqual(completed[0], '1');
  assert.equal(new Set(runs).size, runs.length);
});

test('a worker without room to start a job says so once, and goes on when there is room', async () => {
  await using setup = await open({ ...limits[2], quota: { maxKeys: 30 } });
  const added = await setup.fill();
  await setup.client.quotas.set('', { maxKeys: 0 });
  let completed = 0;
  setup.openWorker(async () => {}).on('completed', () => (completed += 1));
  await until(() => setup.errors.length > 0);
  await sleep(1_500);
  await setup.client.quotas.remove('');
  await until(() => completed === added);
  assert.equal(setup.errors.length, 1);
  assert.match(setup.errors[0].message, /starting a job: .*"shop\/"/);
});

const smallLimits = [
  { ...limits[0], jobs: 300 },
  { ...limits[1], quota: { maxBytes: 16_384 }, text: 'x'.repeat(100), jobs: 150 },
  { ...limits[2], quota: { maxKeys: 128 }, jobs: 150 },
];

/** Writes events, and nothing else. Resolves when a trim has made room for one of them. */
async function fillWithEvents({ client }, queue: Queue, text: string): Promise<void> {
  const count = async () => client.count({ prefix: `bullmq/bull:${queue.name}/events/` });
  for (let before = -1, after = await count(); after > before; [before, after] = [after, await count()])
    await queue.getBackend().publishEvent({ event: 'note', text }, 10_000);
}

for (const limit of smallLimits) {
  test(`${limit.name}, events make room for jobs and flows, and QueueEvents misses none`, async () => {
    await using setup = await open(limit);
    const events = setup.openEvents();
    const seen = { waiting: [], active: [], completed: [] };
    for (const name of Object.keys(seen)) events.on(name, ({ jobId }) => seen[name].push(jobId));
    await events.waitUntilReady();
    // The result is stored only in the event.
    setup.openWorker(async () => limit.text);
    const [flows, ids, opts] = [setup.openFlows(), [], { removeOnComplete: true }];
    const part = { name: 'part', queueName: 'mail', opts };
    while (ids.length < limit.jobs) {
      if (ids.length % 5 === 0) {
        const { job, children } = await flows.add({ ...part, children: [part] });
        ids.push(children[0].job.id, job.id);
      } else ids.push((await setup.add('')).id);
      while (seen.completed.at(-1) !== ids.at(-1)) await once(events, 'completed');
    }
    assert.deepEqual(seen, { waiting: ids, active: ids, completed: ids });
    assert.deepEqual(setup.errors, []);
    assert.ok((await setup.client.count({ prefix: 'bullmq/bull:mail/events/' })) < 2 * ids.length);
  });

  test(`${limit.name}, the events of an idle queue make room for the jobs of another`, async () => {
    await using setup = await open(limit);
    const idle = setup.openQueue('idle');
    await fillWithEvents(setup, idle, limit.text);
    await idle.close();
    await setup.fill();
    assert.equal(await setup.client.count({ prefix: 'bullmq/bull:idle/events/' }), 0);
  });
}

for (const limit of limits) {
  test(`${limit.name}, a service repeats its declarations, but cannot change them`, async () => {
    await using setup = await open(limit);
    const template = { name: 'report', data: { to: ['a'] }, opts: { attempts: 2 } };
    const declare = async (queue: Queue) => {
      await queue.setGlobalConcurrency(3);
      await queue.setGlobalRateLimit(100, 1_000);
      const yearly = await queue.upsertJobScheduler(
        'yearly',
        { pattern: '0 3 1 1 *', tz: 'Asia/Tokyo' },
        template,
      );
      const hourly = await queue.upsertJobScheduler('hourly', { every: hourMs }, template);
      const shifted = await queue.upsertJobScheduler('shifted', { every: hourMs, offset: 5, limit: 9 });
      return [yearly.id, hourly.id, shifted.id];
    };
    const ids = await declare(setup.queue);
    await setup.fill();
    if (limit.quota !== null) await setup.client.quotas.set('', { maxBytes: 0, maxKeys: 0 });
    const restarted = setup.openQueue('mail');
    assert.deepEqual(await declare(restarted), ids);
    const changed = { ...template, data: { to: ['a', 'b'.repeat(100_000)] } };
    for (const id of ['hourly', 'new'])
      await assert.rejects(restarted.upsertJobScheduler(id, { every: hourMs }, changed), {
        code: limit.code,
      });
  });
}

test('an unchanged scheduler whose job is gone gets its next job in the reserve', async () => {
  await using setup = await open(limits[2]);
  const declare = async () => setup.queue.upsertJobScheduler('once', { every: hourMs, limit: 1 });
  await declare();
  await (await setup.openWorker(null).getNextJob('token', { block: false })).moveToCompleted(
    '',
    'token',
    false,
  );
  await setup.fill();
  await setup.client.quotas.set('', { maxKeys: (await setup.client.quotas.list())[0].keys });
  assert.equal(await (await declare()).getState(), 'delayed');
});

test('a full queue trims no queue outside its quota, and its further refusals write nothing', async () => {
  await using setup = await open({ ...limits[2], quota: { maxKeys: 10_000 } });
  const { client } = setup;
  await client.quotas.set('bullmq/bull:mail/', { maxKeys: 50 });
  await setup.openQueue('other').add('letter', '');
  await setup.fill();
  const revision = async () => (await client.rangePage({ prefix: '' }, { countOnly: true })).revision;
  const before = await revision();
  for (let count = 0; count < 10; count += 1) await assert.rejects(setup.add(), { code: 'quota-exceeded' });
  assert.equal(await revision(), before);
  assert.equal(await client.count({ prefix: 'bullmq/bull:other/events/' }), 1);
});

test("a producer's trim keeps the receipt that a worker needs after an unknown outcome", async () => {
  await using setup = await open(limits[2]);
  const { client } = setup;
  await setup.add();
  const job = await setup.openWorker(null).getNextJob('token', { block: false });
  await job.log('once');
  const { modRevision } = await client.get('bullmq/bull:mail/status/1');
  await setup.fill();
  const left = await Array.fromAsync(client.range({ prefix: 'bullmq/bull:mail/events/' }));
  assert.deepEqual(
    left.map((entry) => entry.modRevision),
    [modRevision],
  );
});

test('a queue is trimmed although the prefix of its quota ends like that of another quota', async () => {
  await using setup = await open({ ...limits[2], quota: null });
  const { client, queue } = setup;
  for (const prefix of ['bullmq/bull:mail/', 'bullmq/mail/'])
    await client.quotas.set(prefix, { maxKeys: 50 });
  for (let count = 0; count < 100; count += 1)
    await queue.getBackend().publishEvent({ event: 'note' }, 10_000);
  assert.ok((await client.count({ prefix: 'bullmq/bull:mail/events/' })) <= 50);
});
