// The rules for values that JavaScript lets through, as far as they differ from Redis or concern stored data.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { FlowProducer, type Job, Queue, QueueEvents, Worker } from 'bullmq';
import { quorateBackend } from './bullmq.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember();
const factory = quorateBackend({ client, timeoutMs: 600_000 });
/** The keys that release 0.9.0 wrote for such values, with one queue for each kind. */
const fixture = JSON.parse(
  await readFile(join(import.meta.dirname, '../../../tests/fixtures/bullmq-layout-1-values.json'), 'utf8'),
) as { now: number; keys: [string, string][] };
for (const [key, value] of fixture.keys) await client.put(key, value);

/** Gives a value that the types forbid. */
const slip = (value: unknown) => value as never;

/** A queue on a simulated clock, with a worker that the test drives by hand. */
function open(context: TestContext, workerOptions: object = {}, name = `queue-${randomUUID()}`) {
  const clock = { now: fixture.now };
  context.mock.method(Date, 'now', () => clock.now);
  const queue = new Queue(name, { connection: {} }, factory);
  const worker = new Worker(name, null, { connection: {}, ...workerOptions }, factory);
  context.after(async () => Promise.all([queue.close(), worker.close()]));
  const fetchJob = async () => worker.getNextJob('token', { block: false });
  const failNext = async () => {
    const job = await fetchJob();
    await job.moveToFailed(new Error('no'), 'token', false);
    clock.now += 1;
    return job;
  };
  const fail = async (options: object = {}) => {
    await queue.add('n', {}, options);
    return failNext();
  };
  return { name, clock, queue, worker, fetchJob, failNext, fail };
}

test('an option of NaN causes one warning, and null or a scheduler with an interval causes none', async (context) => {
  const warn = context.mock.method(process, 'emitWarning', () => {});
  const { queue, fetchJob } = open(context, { runRetryDelay: NaN, lockDuration: null });
  open(context, { runRetryDelay: NaN });
  await queue.upsertJobScheduler('s', { every: 1_000 });
  await fetchJob();
  for (const sizeLimit of [NaN, NaN, null]) await queue.add('n', {}, { sizeLimit: slip(sizeLimit) });
  assert.deepEqual(
    warn.mock.calls.map((call) => call.arguments),
    ['runRetryDelay', 'sizeLimit'].map((name) => [
      `bullmq: the option ${name} is NaN, so it counts as not given`,
      'QuorateWarning',
    ]),
  );
});

for (const value of [NaN, null, Infinity, '', false]) {
  test(`an age or a count of ${typeof value === 'string' ? `'${value}'` : value} removes no job`, async (context) => {
    for (const removeOnFail of [{ age: value }, { count: value }]) {
      for (const [ofJob, ofWorker] of [
        [{ removeOnFail }, {}],
        [{}, { removeOnFail }],
      ]) {
        const { queue, fail } = open(context, ofWorker);
        await fail();
        await fail(ofJob);
        assert.equal(await queue.getFailedCount(), 2);
      }
    }
  });
}

test("a job's removeOnFail of NaN leaves the decision to the worker, and one of Infinity does not", async (context) => {
  const { queue, fail } = open(context, { removeOnFail: { count: 0 } });
  await fail({ removeOnFail: NaN });
  assert.equal(await queue.getFailedCount(), 0);
  await fail({ removeOnFail: Infinity });
  assert.equal(await queue.getFailedCount(), 1);
});

test('Infinity is stored as a finite number, and sets no limit on attempts or on a scheduler', async (context) => {
  const { queue, clock, fetchJob, fail, failNext } = open(context);
  const { id } = await fail({ attempts: Infinity });
  assert.deepEqual([(await failNext()).id, (await fetchJob()).opts.attempts], [id, Number.MAX_SAFE_INTEGER]);
  await queue.upsertJobScheduler('s', { every: 1_000, limit: Infinity });
  for (let count = 1; count <= 3; count += 1, clock.now += 1_000)
    assert.equal((await fetchJob()).opts.repeat?.count, count);
});

for (const lockDuration of [NaN, null, undefined, 0, '30000']) {
  test(`a lockDuration of ${JSON.stringify(`${lockDuration}`)} holds a job for 30 seconds, and is renewed`, async (context) => {
    const { queue, worker, clock, fetchJob } = open(context, { lockDuration });
    assert.deepEqual([worker.opts.lockDuration, worker.opts.lockRenewTime], [30_000, 15_000]);
    await queue.add('n', {}, { jobId: 'x' });
    await fetchJob();
    clock.now += 30_000;
    assert.equal(await queue.remove('x'), 0);
    clock.now += 1;
    assert.equal(await queue.remove('x'), 1);
  });
}

test("a worker's timers get their defaults for NaN, and no more than a timer takes for Infinity", (context) => {
  const names = ['stalledInterval', 'drainDelay', 'lockDuration', 'maxStalledCount'] as const;
  const corrected = (value?: number) => {
    const { worker } = open(
      context,
      value === undefined ? {} : Object.fromEntries(names.map((name) => [name, value])),
    );
    return names.map((name) => worker.opts[name]);
  };
  assert.deepEqual(corrected(NaN), corrected());
  assert.deepEqual(corrected(Infinity), [2 ** 31 - 1, 2_147_483, 2 ** 31 - 1, Infinity]);
});

test('an argument of NaN or null removes and reruns nothing', async (context) => {
  const { queue, fail } = open(context);
  const job = await fail();
  await queue.add('n', {});
  await job.log('line');
  await job.clearLogs(NaN);
  for (const type of ['failed', 'wait'] as const) assert.deepEqual(await queue.clean(NaN, 0, type), []);
  for (const timestamp of [NaN, null]) await queue.retryJobs({ timestamp: slip(timestamp) });
  assert.deepEqual(await queue.getJobCounts('failed', 'waiting'), { failed: 1, waiting: 1 });
  assert.deepEqual(await queue.getJobLogs(job.id ?? ''), { logs: ['line'], count: 1 });
  await queue.rateLimit(60_000);
  for (const ms of [NaN, null]) await queue.rateLimit(slip(ms));
  assert.equal(await queue.getRateLimitTtl(), 60_000);
});

test('a fraction in the limit of clean or in a count is rounded down', async (context) => {
  const { queue, fail } = open(context);
  for (let count = 0; count < 5; count += 1) await fail();
  assert.deepEqual(await queue.clean(0, 0.5, 'failed'), []);
  assert.deepEqual(await queue.clean(0, 2.5, 'failed'), ['1', '2']);
  await fail({ removeOnFail: 2.5 });
  assert.equal(await queue.getFailedCount(), 2);
});

test("a scheduler's numeric id and a parent's delay are stored as release 0.9.0 needs them", async (context) => {
  const { name, queue } = open(context);
  const flows = new FlowProducer({ connection: {} }, factory);
  context.after(async () => flows.close());
  const children = [{ name: 'child', queueName: name }];
  await flows.add({ name: 'n', queueName: name, opts: { jobId: 'x', delay: slip('300') }, children });
  const { id } = await queue.upsertJobScheduler(slip(42), { every: 1_000, offset: slip('300') });
  const stored = async (key: string) =>
    JSON.parse((await client.get(`bullmq/bull:${name}/${key}`))?.text() ?? '');
  assert.equal((await stored('job/x')).initial.delay, 300);
  assert.equal((await stored(`job/${id}`)).initial.schedulerId, '42');
  assert.equal((await stored('scheduler/42')).offset, 300);
});

test('QueueEvents takes a numeric lastEventId, and a blockingTimeout as text', async (context) => {
  const { name, queue } = open(context);
  const options = { connection: {}, lastEventId: slip(1), blockingTimeout: slip('1000') };
  const events = new QueueEvents(name, options, factory);
  context.after(async () => events.close());
  const added = new Promise((resolve, reject) => events.once('added', resolve).once('error', reject));
  await queue.add('n', {});
  assert.deepEqual(await added, { jobId: '1', name: 'n' });
});

test('a null that release 0.9.0 has stored means that the option is not given', async (context) => {
  const { queue, failNext } = open(context, {}, 'nulls');
  assert.deepEqual((await failNext()).opts, { attempts: 0, removeOnFail: {}, backoff: undefined });
  assert.equal(await queue.getFailedCount(), 2);
});

for (const name of ['backoff', 'parent', 'successor']) {
  test(`the delay that release 0.9.0 has stored as text for a ${name} is added to the time`, async (context) => {
    const { queue, clock, fetchJob, failNext } = open(context, {}, name);
    if (name === 'backoff') await failNext();
    else await ((await queue.getJob('first')) as Job).moveToCompleted('', 'token', false);
    assert.equal(await fetchJob(), undefined);
    clock.now += 300;
    assert.equal((await fetchJob()).id, 'x');
  });
}

for (const name of ['numeric-id', 'null-limit', 'text-offset']) {
  test(`a scheduler that release 0.9.0 has stored goes on: ${name}`, async (context) => {
    const { clock, fetchJob } = open(context, {}, name);
    for (let count = 1; count <= 3; count += 1) {
      clock.now += 10_000;
      assert.equal((await fetchJob()).opts.repeat?.count, count);
    }
  });
}

test('jobs that release 0.9.0 has made due in the far future can be promoted, and their scheduler goes on', async (context) => {
  const { queue, clock, fetchJob } = open(context, {}, 'far');
  const far = await queue.getDelayed(await queue.getDelayedCount(1e13), -1);
  assert.deepEqual(far.map(({ name }) => name).sort(), ['retried', 'scheduled']);
  for (const job of far) await job.promote();
  assert.deepEqual([(await fetchJob()).name, (await fetchJob()).name].sort(), ['retried', 'scheduled']);
  clock.now += 1_000;
  assert.equal((await fetchJob()).name, 'scheduled');
});

test('an upsert repairs a scheduler that release 0.9.0 has made due in the far future', async (context) => {
  const { queue, clock, fetchJob } = open(context, {}, 'far-upsert');
  await queue.upsertJobScheduler('s', { every: 1_000, offset: slip('300') });
  clock.now += 1_000;
  assert.equal((await fetchJob()).repeatJobKey, 's');
});

test('extendLock with NaN or null gives a lock of lockDuration', async (context) => {
  for (const duration of [NaN, null]) {
    const { name, clock, queue, fetchJob } = open(context, { lockDuration: 5_000 });
    await queue.add('n', {});
    const job = await fetchJob();
    clock.now += 4_000;
    await job.extendLock('token', slip(duration));
    const status = JSON.parse((await client.get(`bullmq/bull:${name}/status/1`))?.text() ?? '');
    assert.equal(status.claim.deadline, clock.now + 5_000);
  }
});
