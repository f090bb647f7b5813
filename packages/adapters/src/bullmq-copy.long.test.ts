import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import type { QuorateClient } from '@quorate/client';
import { createRedisBackend, type Job, Queue, type Worker } from 'bullmq';
import * as five from 'bullmq-5';
import type { Redis } from 'ioredis';
import { abandonCopy, type CopyProgress, copyQueues } from './bullmq.ts';
import { QueueKeys } from './bullmq/store/layout.ts';
import { plain, states } from './testing/bullmq-subject.ts';
import { copySetup } from './testing/copy-setup.ts';
import { findRedis } from './testing/redis-server.ts';
import { startMember } from './testing/test-member.ts';

const program = findRedis();
const skip = program === undefined && 'needs redis-server or valkey-server';
const root = await startMember();
const hour = 3_600_000;
const closed = /the queue bull:mail is closed, because its copy from Redis is unfinished/;

const setUp = async (t: TestContext) => copySetup(t, program ?? '', root);
const bulk = (length: number) => Array.from({ length }, (_, index) => ({ name: 'job', data: { index } }));

/** All jobs of a queue, in the order of each state, with their logs and children. */
async function look(queue: Queue) {
  const seen = [];
  for (const state of states) {
    for (const job of await queue.getJobs([state], 0, -1, true)) {
      const children = await job.getDependencies();
      children.unprocessed?.sort();
      seen.push({ state, job, children, logs: await queue.getJobLogs(job.id ?? '') });
    }
  }
  return plain({ seen, schedulers: await queue.getJobSchedulers(), meta: await queue.getMeta() });
}

/** Completes jobs until none can run, and returns their names. */
async function runAll(worker: Worker, removes = false) {
  const names = [];
  for (let job: Job | undefined; (job = await worker.getNextJob('token', { block: false })); ) {
    names.push(job.name);
    if (removes) job.opts.removeOnComplete = true;
    await job.moveToCompleted(job.name, 'token', false);
  }
  return names;
}

async function problemsOf(copying: Promise<unknown>): Promise<string[]> {
  const error = await copying.then(
    () => assert.fail('the call is refused'),
    (reason: unknown) => reason as Error & { problems: string[] },
  );
  assert.ok(Array.isArray(error.problems), error);
  return error.problems;
}

test('queues that BullMQ 5 has written look and run the same after a copy', { skip }, async (t) => {
  const { connection, redis, keep, source, target, copy } = await setUp(t);
  const mail = keep(new five.Queue('mail', { connection }));
  const worker = keep(
    new five.Worker('mail', null, { connection, name: 'old', metrics: { maxDataPoints: 10 } }),
  );
  const take = async () => worker.getNextJob('token', { block: false });
  const children = ['done', 'ignored', 'left'].map((name) => ({
    name,
    queueName: 'mail',
    opts: { ignoreDependencyOnFailure: true },
  }));
  await keep(new five.FlowProducer({ connection })).add({ name: 'parent', queueName: 'reports', children });
  const done = await take();
  for (let line = 0; line < 70; line += 1) await done.log(`line ${line}`);
  await done.updateProgress({ step: 2 });
  await done.moveToCompleted({ sent: 'ü' }, 'token', false);
  await (await take()).moveToFailed(new Error('no such address'), 'token', false);
  await mail.add('own id', { a: [1, null] }, { jobId: 'user/7%', lifo: true, keepLogs: 3 });
  await mail.add('urgent', {}, { priority: 1 });
  await mail.add('slow', {}, { priority: 9, attempts: 3, backoff: { type: 'fixed', delay: 5 } });
  await mail.add('tomorrow', {}, { delay: 24 * hour, deduplication: { id: 'once', ttl: 24 * hour } });
  await mail.upsertJobScheduler(
    'yearly',
    { pattern: '0 0 1 1 *', tz: 'Europe/Berlin' },
    { name: 'year', data: { a: 1 }, opts: { keepLogs: 2 } },
  );
  await mail.upsertJobScheduler('daily', { every: 24 * hour, startDate: Date.now() + 24 * hour, limit: 5 });
  await mail.setGlobalConcurrency(4);
  await mail.pause();
  await redis.rpush('bull:mail:paused', '0:0');

  const [report] = await copy(['mail', 'reports']);
  assert.deepEqual(report, {
    name: 'bull:mail',
    jobs: 9,
    counts: { waiting: 2, prioritized: 2, delayed: 3, 'waiting-children': 0, completed: 1, failed: 1 },
    schedulers: 2,
    requeued: [],
    withoutData: [],
    wasCopiedBefore: false,
  });
  assert.equal(await target.queue('mail').isPaused(), true);
  assert.deepEqual(await runAll(target.worker('mail')), []);

  const [onRedis, onQuorate] = await Promise.all(
    [source, target].map(async (side) => {
      const queues = [side.queue('mail'), side.queue('reports')] as const;
      await queues[0].resume();
      const atRest = await Promise.all(queues.map(look));
      const metrics = await queues[0].getMetrics('completed');
      const duplicate = (await queues[0].add('again', {}, { deduplication: { id: 'once' } })).id;
      const next = (await queues[0].add('next', {})).id;
      const runs = [...(await runAll(side.worker('mail'))), ...(await runAll(side.worker('reports')))];
      const [parent] = await queues[1].getCompleted();
      return { atRest, metrics, duplicate, next, runs, results: await parent?.getChildrenValues() };
    }),
  );
  assert.deepEqual(onQuorate, onRedis);
  assert.deepEqual(onQuorate?.runs, ['own id', 'left', 'next', 'urgent', 'slow', 'parent']);
});

test('an active job without a lock goes first, and keeps the job that keepLastIfActive holds back', {
  skip,
}, async (t) => {
  const { redis, source, target, copy } = await setUp(t);
  const deduplication = { id: 'sync', keepLastIfActive: true };
  const mail = source.queue('mail');
  await mail.add('interrupted', {}, { deduplication, priority: 5 });
  await source.worker('mail').getNextJob('token');
  await mail.add('waiting', {});
  await mail.add('held back', {}, { deduplication });
  await redis.del('bull:mail:1:lock');
  await redis.lpush('bull:mail:wait', 'gone', '2');
  const [report] = await copy(['mail']);
  assert.deepEqual([report?.requeued, report?.withoutData], [['1'], ['gone']]);
  assert.deepEqual(await runAll(target.worker('mail')), ['interrupted', 'waiting', 'held back']);
});

test('a copy keeps the open window of a rate limit, and the rest of a TTL', { skip }, async (t) => {
  const { client, source, target, copy } = await setUp(t);
  const mail = source.queue('mail');
  await mail.setGlobalRateLimit(1, 100 * hour);
  await mail.add('first', {}, { deduplication: { id: 'once', ttl: 100 * hour } });
  await mail.add('second', {});
  assert.deepEqual(await runAll(source.worker('mail'), true), ['first']);
  await copy(['mail']);
  assert.deepEqual(await runAll(target.worker('mail')), []);
  assert.equal(Math.round((await target.queue('mail').getRateLimitTtl(1)) / hour), 100);
  assert.equal(await target.queue('mail').getDeduplicationJobId('once'), '1');
  assert.equal(Math.round(((await client.ttl('bullmq/bull:mail/deduplication/once')) ?? 0) / 3_600), 100);
});

test('a connection with `stringNumbers` makes the same copy', { skip }, async (t) => {
  const { client, connection, keep, source, target, copy } = await setUp(t);
  const mail = source.queue('mail');
  await mail.setGlobalRateLimit(1, 100 * hour);
  await mail.add('first', {}, { deduplication: { id: 'once', ttl: 100 * hour } });
  await mail.addBulk(bulk(1_000));
  await mail.addJobLog('2', 'old line');
  assert.deepEqual(await runAll(source.worker('mail'), true), ['first']);
  const options = { connection: { ...connection, stringNumbers: true }, skipMetasUpdate: true };
  const totals = new Set<number>();
  await copyQueues({
    from: [keep(new Queue('mail', options, createRedisBackend))],
    client,
    onProgress: ({ total }) => totals.add(total),
  });
  assert.deepEqual([...totals], [1_000]);
  assert.equal(Math.round((await target.queue('mail').getRateLimitTtl(1)) / hour), 100);
  assert.equal(Math.round(((await client.ttl('bullmq/bull:mail/deduplication/once')) ?? 0) / 3_600), 100);
  assert.equal(await target.queue('mail').addJobLog('2', 'new line'), 2);
  assert.equal((await copy(['mail']))[0]?.wasCopiedBefore, true);
});

test('a copy lists all problems at once, and writes nothing', { skip }, async (t) => {
  const { client, connection, keep, source, sourceOf, target, stored } = await setUp(t);
  const mail = source.queue('mail');
  await mail.add('locked', {});
  await source.worker('mail').getNextJob('token');
  await mail.add('large', 'x'.repeat(1024 * 1024));
  await (await mail.add('long line', {})).log('x'.repeat(401 * 1024));
  const flow = (queueName: string, childQueue: string) => ({
    name: 'parent',
    queueName,
    opts: { jobId: 'p' },
    children: [{ name: 'child', queueName: childQueue, opts: { jobId: 'c' } }],
  });
  await source.flows().addBulk([flow('mail', 'below'), flow('above', 'mail')]);
  await keep(new five.Queue('mail', { connection })).add('digest', {}, { repeat: { pattern: '0 0 1 1 *' } });
  await target.queue('reports').add('new', {});
  const elsewhere = target.queue('elsewhere');
  await elsewhere.pause();
  const before = await stored();
  const from = [sourceOf('mail'), sourceOf('reports'), sourceOf('mail'), elsewhere, 'mail' as never];
  const problems = await problemsOf(copyQueues({ from, client }));
  const expected = [
    /^bull:mail: `from` has this queue twice/,
    /^bull:elsewhere: this is no queue of BullMQ 6 on Redis/,
    /^from\[4\]: this is no queue of BullMQ 6 on Redis/,
    /^bull:reports: it has jobs in Quorate already/,
    /^bull:mail, job 1: it is still locked/,
    /^bull:mail, job 2: the limit for a job's name, data and options is 1024 KiB/,
    /^bull:mail, job 3: the limit for a job's log line is 400 KiB/,
    /^bull:mail, scheduler \w+: this is a `repeat` job of BullMQ 5, named digest.*upsertJobScheduler/,
    /^bull:mail, job c: its unfinished flow reaches the queue bull:above: add/,
    /^bull:mail, job p: its unfinished flow reaches the queue bull:below: add/,
  ];
  assert.equal(problems.length, expected.length, problems.join('\n'));
  for (const [index, pattern] of expected.entries()) assert.match(problems[index] ?? '', pattern);
  assert.deepEqual(await stored(), before);
});

test('a repeat job that a worker of BullMQ 5 has turned into a scheduler goes on with its data', {
  skip,
}, async (t) => {
  const { connection, keep, target, copy } = await setUp(t);
  await keep(new five.Queue('mail', { connection })).add(
    'digest',
    { list: 'all' },
    { repeat: { every: 2_400 * hour, immediately: true } },
  );
  const old = await keep(new five.Worker('mail', null, { connection })).getNextJob('token');
  await old.moveToCompleted('done', 'token', false);
  assert.equal((await copy(['mail']))[0]?.schedulers, 1);
  await target.queue('mail').promoteJobs();
  assert.deepEqual(await runAll(target.worker('mail')), ['digest']);
  const delayed = await target.queue('mail').getDelayed();
  assert.deepEqual(
    delayed.map(({ data }) => data),
    [{ list: 'all' }],
  );
});

test('a copy refuses names that Redis does not know, but takes an empty queue beside others', {
  skip,
}, async (t) => {
  const { source, copy } = await setUp(t);
  await source.queue('mail').add('job', {});
  assert.match((await problemsOf(copy(['mial']))).join(), /^Redis has none of these queues/);
  assert.deepEqual(
    (await copy(['mail', 'unused'])).map(({ jobs }) => jobs),
    [1, 0],
  );
});

test('the queue of a finished flow can be copied without the other queue', { skip }, async (t) => {
  const { source, copy } = await setUp(t);
  const children = [{ name: 'child', queueName: 'mail', opts: { ignoreDependencyOnFailure: true } }];
  await source.flows().add({ name: 'parent', queueName: 'reports', children });
  await (await source.worker('mail').getNextJob('token')).moveToFailed(new Error('failed'), 'token');
  assert.equal((await copy(['mail']))[0]?.counts.failed, 1);
  assert.equal((await copy(['reports']))[0]?.counts.waiting, 1);
});

test('one queue of an unfinished flow is not copied again without the other', { skip }, async (t) => {
  const { source, target, copy } = await setUp(t);
  await source
    .flows()
    .add({ name: 'parent', queueName: 'reports', children: [{ name: 'child', queueName: 'mail' }] });
  await copy(['mail', 'reports']);
  await runAll(target.worker('mail'));
  await target.queue('reports').obliterate();
  assert.match(
    (await problemsOf(copy(['mail', 'reports']))).join(),
    /reaches the queue bull:mail: that queue has been copied before/,
  );
});

test('the log and children of a job with the id de or dn are not taken for deduplication', {
  skip,
}, async (t) => {
  const { source, target, copy } = await setUp(t);
  for (const jobId of ['de', 'dn']) {
    const children = ['done', 'left'].map((name) => ({ name, queueName: 'mail' }));
    await (
      await source.flows().add({ name: 'parent', queueName: 'mail', opts: { jobId }, children })
    ).job.log('line');
  }
  const worker = source.worker('mail');
  for (let count = 0; count < 3; count += 1)
    await (await worker.getNextJob('token')).moveToCompleted(1, 'token', false);
  await copy(['mail']);
  assert.deepEqual(await look(target.queue('mail')), await look(source.queue('mail')));
});

/** Aborts a copy after it has written a part of its first queue. */
function abortingMidway() {
  const ending = new AbortController();
  const onProgress = ({ step }: CopyProgress) => step === 'copy' && ending.abort(new Error('interrupted'));
  return { signal: ending.signal, onProgress };
}

test('a half-copied queue runs no job and takes no add, and the same call starts over', {
  skip,
}, async (t) => {
  const { client, source, target, copy } = await setUp(t);
  await source.queue('mail').addBulk(bulk(1_500));
  await source.queue('reports').add('job', {});
  await assert.rejects(copy(['mail', 'reports'], abortingMidway()), /interrupted/);
  assert.ok((await client.count({ prefix: 'bullmq/bull:mail/job/' })) > 0, 'a part has been written');
  await assert.rejects(target.queue('mail').add('job', {}), closed);
  await assert.rejects(target.worker('mail').getNextJob('token', { block: false }), closed);
  await assert.rejects(
    target
      .flows()
      .add({ name: 'parent', queueName: 'other', children: [{ name: 'child', queueName: 'mail' }] }),
    closed,
  );
  await assert.rejects(target.queue('reports').add('job', {}), /bull:reports is closed/);

  await source.queue('mail').remove('1');
  const steps: string[] = [];
  await copy(['mail', 'reports'], {
    onProgress: ({ step, queue, jobs, total }) => steps.push(`${step} ${queue} ${jobs}/${total}`),
  });
  const ofStep = (step: string) =>
    ['bull:mail 1000/1499', 'bull:mail 1499/1499', 'bull:reports 1/1'].map((each) => `${step} ${each}`);
  assert.deepEqual(steps, ['check', 'copy', 'verify'].flatMap(ofStep));
  const idsOf = async (queue: Queue) => queue.getRanges(['waiting'], 0, -1, true);
  assert.deepEqual(await idsOf(target.queue('mail')), await idsOf(source.queue('mail')));
  assert.equal(await target.queue('mail').getJob('1'), undefined);
});

test('abandonCopy empties a closed queue, and refuses any other', { skip }, async (t) => {
  const { client, source, target, copy, stored } = await setUp(t);
  await source.queue('mail').addBulk(bulk(1_500));
  await assert.rejects(copy(['mail'], abortingMidway()), /interrupted/);
  assert.deepEqual(await problemsOf(abandonCopy({ client, queues: ['mail', 'reports'] })), [
    'bull:reports: it has no unfinished copy',
  ]);
  await abandonCopy({ client, queues: ['mail'] });
  assert.deepEqual(await stored(), []);
  assert.equal((await target.queue('mail').add('job', {})).id, '1');
  await problemsOf(abandonCopy({ client, queues: ['bull:mail'] }));
  assert.equal(await target.queue('mail').count(), 1);
});

/** Wraps a source queue, so that each of its reads from Redis goes through `around`. */
function intercepting(queue: Queue, around: (read: () => Promise<unknown>) => Promise<unknown>): Queue {
  const client = queue.getBackend().client.then((redis) => ({
    defineCommand: redis.defineCommand.bind(redis),
    runCommand: async (name: string, args: string[]) => around(async () => redis.runCommand(name, args)),
  }));
  return Object.create(queue, { getBackend: { value: () => ({ client }) } });
}

/** Runs `action` once, between the copy's first progress in `step` and its next read. */
function interrupting(queue: Queue, step: CopyProgress['step'], action: () => Promise<unknown>) {
  let acting: Promise<unknown> | undefined;
  const onProgress = (progress: CopyProgress) => void (progress.step === step && (acting ??= action()));
  return { from: [intercepting(queue, async (read) => Promise.resolve(acting).then(read))], onProgress };
}

test('a copy reads large jobs a few at a time', { skip }, async (t) => {
  const { client, source, sourceOf, target } = await setUp(t);
  const data = 'x'.repeat(900_000);
  await source.queue('mail').addBulk(Array.from({ length: 12 }, () => ({ name: 'job', data })));
  const sizes: number[] = [];
  const view = intercepting(sourceOf('mail'), async (read) => {
    const reply = await read();
    sizes.push(JSON.stringify(reply).length);
    return reply;
  });
  await copyQueues({ from: [view], client });
  assert.equal(Math.round(Math.max(...sizes) / data.length), 2);
  assert.equal((await target.queue('mail').getJob('12'))?.data, data);
});

/** Adds a job whose deduplication id is the qualified name of its queue. */
async function addDeduplicated(queue: Queue): Promise<Queue> {
  await queue.add('job', {}, { deduplication: { id: queue.qualifiedName } });
  return queue;
}

/** Copies queues that `addDeduplicated` has filled, and asserts that each has exactly its own deduplication id. */
async function assertDeduplicatedAfterCopy(client: QuorateClient, from: readonly Queue[]): Promise<void> {
  await copyQueues({ from, client, prefix: '' });
  for (const { qualifiedName } of from) {
    const keys = new QueueKeys(qualifiedName);
    const found = await Array.fromAsync(client.range({ prefix: keys.deduplication() }), (it) => it.keyText());
    assert.deepEqual(found, [keys.deduplication(qualifiedName)]);
  }
}

async function scanCallsOf(redis: Redis): Promise<number> {
  return Number(/cmdstat_scan:calls=(\d+)/.exec(await redis.info('commandstats'))?.[1]);
}

test('a copy scans once for each connection, whatever the names of its queues', { skip }, async (t) => {
  const { client, connection, redis, keep } = await setUp(t);
  await redis.set('page:de:home', 'no key of a queue');
  const open = async (prefix: string, name: string, on: Redis | { db: number } = redis) =>
    addDeduplicated(keep(new Queue(name, { connection: on, prefix }, createRedisBackend)));
  const from = [
    await open('bull', 'mail'),
    await open('bull', 'de'),
    await open('app:de:dn', 'mail'),
    await open('{app}', 'a*[b]?\\/%ü'),
    await open('bull', 'elsewhere', { ...connection, db: 1 }),
  ];
  // This is how BullMQ hands over a shared client of node-redis: in a new wrapper for each queue.
  from.push(intercepting(await open('bull', 'wrapped'), async (read) => read()));
  await assertDeduplicatedAfterCopy(client, from);
  assert.equal(await scanCallsOf(redis), 2);
});

test('in Redis Cluster, a copy scans once for each hash tag', { skip }, async (t) => {
  const nodes = { a: await setUp(t), b: await setUp(t) };
  const drivers = {
    a: await nodes.a.source.queue('unused').getBackend().client,
    b: await nodes.b.source.queue('unused').getBackend().client,
  };
  const cluster = {
    isCluster: true,
    defineCommand: (...args: Parameters<typeof drivers.a.defineCommand>) => {
      for (const driver of Object.values(drivers)) driver.defineCommand(...args);
    },
    runCommand: async (name: string, args: string[]) =>
      drivers[args[0]?.includes('{a}') ? 'a' : 'b'].runCommand(name, args),
  };
  const queues = [nodes.a.source.queue('{a}1'), nodes.b.source.queue('{b}'), nodes.a.source.queue('{a}2')];
  const getBackend = { value: () => ({ client: Promise.resolve(cluster) }) };
  const from = await Promise.all(
    queues.map(async (queue): Promise<Queue> => Object.create(await addDeduplicated(queue), { getBackend })),
  );
  await assertDeduplicatedAfterCopy(nodes.a.client, from);
  assert.deepEqual([await scanCallsOf(nodes.a.redis), await scanCallsOf(nodes.b.redis)], [1, 1]);
});

test('a copy notices a deduplication key that appears after its scan', { skip }, async (t) => {
  const { client, source, sourceOf } = await setUp(t);
  const mail = source.queue('mail');
  await mail.add('job', {});
  for (const step of ['check', 'copy', 'verify'] as const) {
    // The job is gone at once, and leaves only its deduplication id.
    const leaveKey = async () => {
      await mail.add('brief', {}, { lifo: true, deduplication: { id: step, ttl: hour } });
      const job = await source.worker('mail').getNextJob('token');
      job.opts.removeOnComplete = true;
      await job.moveToCompleted(1, 'token', false);
    };
    const copying = copyQueues({ client, ...interrupting(sourceOf('mail'), step, leaveKey) });
    await assert.rejects(copying, /have changed on Redis/);
  }
});

test('a copy refuses a source that changes meanwhile', { skip }, async (t) => {
  const { client, source, sourceOf, target, stored } = await setUp(t);
  const mail = source.queue('mail');
  await mail.addBulk(bulk(1_500));
  const copyWhile = async (step: CopyProgress['step'], action: () => Promise<unknown>) =>
    assert.rejects(
      copyQueues({ client, ...interrupting(sourceOf('mail'), step, action) }),
      /have changed on Redis/,
    );
  await copyWhile('check', async () => mail.add('job', {}));
  assert.deepEqual(await stored(), []);
  // The first job has been copied by then, and the last one has not. A line of a log causes no event.
  await copyWhile('copy', async () =>
    (await source.worker('mail').getNextJob('token')).moveToCompleted(1, 'token', false),
  );
  await copyWhile('copy', async () => mail.addJobLog('1500', 'line'));
  await copyWhile('copy', async () => (await mail.getJob('2'))?.updateData('new'));
  await copyWhile('verify', async () => mail.remove('2'));
  await assert.rejects(target.queue('mail').add('job', {}), closed);
});

test('a running copy ends if another call abandons it or takes it over', { skip }, async (t) => {
  const { client, source, sourceOf, target, copy, stored } = await setUp(t);
  await source.queue('mail').addBulk(bulk(1_500));
  const copyWhile = async (action: () => Promise<unknown>) =>
    assert.rejects(
      copyQueues({ client, ...interrupting(sourceOf('mail'), 'copy', action) }),
      /another process has changed/,
    );
  await copyWhile(async () => abandonCopy({ client, queues: ['mail'] }));
  assert.deepEqual(await stored(), []);
  await copyWhile(async () => {
    await copy(['mail']);
    await target.queue('mail').remove('1500');
  });
  assert.equal(await target.queue('mail').count(), 1_499);
});

test('a second copy runs no job twice, even after the target has removed all jobs', { skip }, async (t) => {
  const { source, target, copy } = await setUp(t);
  await source.queue('mail').addBulk(bulk(3));
  await copy(['mail', 'unused']);
  await target.queue('unused').add('new', {});
  const worker = target.worker('mail');
  assert.equal((await runAll(worker, true)).length, 3);
  await source.queue('reports').add('job', {});
  const again = await copy(['mail', 'unused', 'reports']);
  assert.deepEqual(
    again.map(({ wasCopiedBefore }) => wasCopiedBefore),
    [true, true, false],
  );
  await source.queue('mail').add('late', {});
  assert.match((await problemsOf(copy(['mail']))).join(), /^bull:mail: it has been copied before/);
  assert.deepEqual(await runAll(worker), []);
  assert.equal(await target.queue('unused').count(), 1);
});

test('a copy replaces a target that has only schedulers and their jobs, unless one is running', {
  skip,
}, async (t) => {
  const { source, target, copy } = await setUp(t);
  await source.queue('mail').upsertJobScheduler('old', { pattern: '0 0 1 1 *' });
  await source.queue('reports').add('job', {});
  await target.queue('reports').add('no job of a scheduler', {}, { jobId: 'repeat:own:1893456000000' });
  await target.queue('mail').upsertJobScheduler('new', { every: 24 * hour });
  const job = await target.worker('mail').getNextJob('token');
  const problems = await problemsOf(copy(['mail', 'reports']));
  assert.match(
    problems.join('\n'),
    /^bull:mail: a worker is running .*\nbull:reports: it has jobs in Quorate already/,
  );
  await job.moveToCompleted('done', 'token', false);
  await copy(['mail']);
  assert.deepEqual(await look(target.queue('mail')), await look(source.queue('mail')));
});

test('a wrong option of a copy is refused by its name', async () => {
  await assert.rejects(copyQueues({ from: [] } as never), /the option `client` is missing: write copyQueues/);
  await assert.rejects(copyQueues({ client: root } as never), /`from` must be a list of queues/);
  await assert.rejects(copyQueues({ client: root, from: [], prefx: 'a/' } as never), /prefix/);
  await assert.rejects(abandonCopy({ client: root, queues: 'mail' } as never), /`queues` must list/);
});
