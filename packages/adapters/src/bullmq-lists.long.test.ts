// Long lists and their pages. The tests count requests and entries, because these cause the cost.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { test, type TestContext } from 'node:test';
import { operation, QuorateClient } from '@quorate/client';
import { FlowProducer, Queue } from 'bullmq';
import fc from 'fast-check';
import { quorateBackend } from './bullmq.ts';
import { QueueKeys } from './bullmq/store/layout.ts';
import { QueueReader } from './bullmq/store/queue-reader.ts';
import { slice } from './bullmq/store/slices.ts';
import { jobsOf } from './testing/bullmq-operations.ts';
import { startMember } from './testing/test-member.ts';

const timeoutMs = 600_000;
const client = await startMember();
const factory = quorateBackend({ client, timeoutMs });

function open(context: TestContext) {
  const queue = new Queue(`queue-${randomUUID()}`, { connection: {} }, factory);
  context.after(async () => queue.close());
  return queue;
}

/** Counts the client's reads: all, the most at once, and those that begin while no other runs. */
function countReads(context: TestContext) {
  const counts = { all: 0, running: 0, mostAtOnce: 0, inARow: 0 };
  for (const method of ['get', 'getMany', 'rangePage', 'count'] as const) {
    const original = Reflect.get(QuorateClient.prototype, method);
    context.mock.method(
      QuorateClient.prototype,
      method,
      async function (this: QuorateClient, ...args: unknown[]) {
        counts.all += 1;
        if (counts.running++ === 0) counts.inARow += 1;
        counts.mostAtOnce = Math.max(counts.mostAtOnce, counts.running);
        try {
          return await Reflect.apply(original, this, args);
        } finally {
          counts.running -= 1;
        }
      },
    );
  }
  return counts;
}

test('several lists of thousands of jobs share few requests, and leave room for other calls', async (context) => {
  const queues = [open(context), open(context)];
  for (const queue of queues) await queue.addBulk(jobsOf(5_000));
  const reads = countReads(context);
  const lists = await Promise.all([...queues, ...queues].map(async (queue) => queue.getWaiting()));
  for (const jobs of lists)
    assert.deepEqual(
      jobs.map(({ id }) => Number(id)),
      Array.from({ length: 5_000 }, (_, index) => index + 1),
    );
  assert.ok(reads.all < 4_000 && reads.mostAtOnce < 100, JSON.stringify(reads));
  const states = await Promise.all((lists[0] ?? []).map(async (job) => job.getState()));
  assert.deepEqual(new Set(states), new Set(['waiting']));
  assert.ok(reads.mostAtOnce <= 256, JSON.stringify(reads));
});

test('a getter sees the writes that were made before it, and does not wait for later ones', async (context) => {
  const queue = open(context);
  const { id = '' } = await queue.add('job', {});
  const backend = queue.getBackend();
  const [before, , after] = await Promise.all([
    backend.getJobData(id),
    backend.remove(id, false),
    backend.getJobData(id),
  ]);
  assert.deepEqual([before?.id, after], [id, undefined]);
});

test('a page that starts at NaN or a fraction is rounded down, and one that ends at NaN is refused', async (context) => {
  const queue = open(context);
  await queue.addBulk(jobsOf(6));
  assert.deepEqual(
    [await queue.getRanges(['waiting'], NaN, 1, true), await queue.getRanges(['waiting'], 1.5, 2, true)],
    [
      ['1', '2'],
      ['2', '3'],
    ],
  );
  await assert.rejects(queue.getWaiting(0, NaN), { code: 'invalid-argument' });
});

test('a list of large jobs has only a few of them under way', async (context) => {
  const queue = open(context);
  for (let count = 0; count < 80; count += 1) await queue.add('large', 'x'.repeat(600_000));
  assert.equal(await queue.getJob('missing'), undefined);
  const reads = countReads(context);
  assert.equal((await queue.getWaiting()).length, 80);
  assert.ok(reads.mostAtOnce <= 4, JSON.stringify(reads));
});

test('the getters of flows, logs, schedulers and priorities read a bounded number of keys at once', async (context) => {
  const queue = open(context);
  const flows = new FlowProducer({ connection: {} }, factory);
  context.after(async () => flows.close());
  const children = jobsOf(900).map((job) => ({ ...job, queueName: queue.name }));
  const { job } = await flows.add({ name: 'parent', queueName: queue.name, children });
  await Promise.all(
    Array.from({ length: 500 }, async (_, id) => queue.upsertJobScheduler(`s${id}`, { every: 1e9 })),
  );
  const reads = countReads(context);
  const id = job.id ?? '';
  assert.equal((await queue.getDependencies(id, 'pending', 0, -1)).jobs.length, 900);
  assert.equal((await queue.getJobSchedulers()).length, 500);
  const priorities = Array.from({ length: 400 }, (_, priority) => priority);
  assert.equal(Object.keys(await queue.getCountsPerPriority(priorities)).length, 400);
  assert.ok(reads.mostAtOnce < 100, JSON.stringify(reads));
  assert.equal((await flows.getFlow({ id, queueName: queue.name, maxChildren: 900 })).children?.length, 900);
  await Promise.all(Array.from({ length: 2_000 }, async () => queue.getJobLogs(id)));
  assert.ok(reads.mostAtOnce <= 1_024, JSON.stringify(reads));
});

for (const deduplication of [{}, { ttl: 3_600_000, extend: true }]) {
  test(`a repeated addBulk reads its earlier jobs side by side, with ${JSON.stringify(deduplication)}`, async (context) => {
    const queue = open(context);
    const jobs = jobsOf(400).map((job, index) => ({
      ...job,
      opts: { deduplication: { ...deduplication, id: `d${index}` } },
    }));
    await queue.addBulk(jobs);
    const reads = countReads(context);
    await queue.addBulk(jobs);
    assert.ok(reads.inARow < 10, JSON.stringify(reads));
    assert.equal(await queue.count(), 400);
  });
}

/** Counts the entries that the client's ranges have delivered. */
function countEntries(context: TestContext): { count: number } {
  const entries = { count: 0 };
  const range = Reflect.get(QuorateClient.prototype, 'range');
  context.mock.method(
    QuorateClient.prototype,
    'range',
    async function* (this: QuorateClient, ...args: Parameters<typeof range>) {
      for await (const entry of range.apply(this, args)) {
        entries.count += 1;
        yield entry;
      }
    },
  );
  return entries;
}

for (const isAscending of [true, false]) {
  test(`a page that follows another reads no earlier entries, ${isAscending ? 'oldest' : 'newest'} first`, async (context) => {
    const queue = open(context);
    await queue.addBulk(jobsOf(2_000));
    await queue.getJobs(['waiting'], 800, 819, isAscending);
    const entries = countEntries(context);
    for (let start = 820; start < 920; start += 20) {
      const [first] = await queue.getJobs(['waiting'], start, start + 19, isAscending);
      assert.equal(Number(first?.id), isAscending ? start + 1 : 2_000 - start);
    }
    assert.ok(entries.count <= 105, `${entries.count} entries for five pages of 20`);
  });
}

test('consecutive pages are right however the index changes between them', async () => {
  const reader = new QueueReader(client, new QueueKeys('q'), {
    signal: new AbortController().signal,
    timeoutMs,
  });
  const number = fc.integer({ min: 0, max: 1_999 });
  const step = fc.record({
    size: fc.integer({ min: 1, max: 40 }),
    adds: fc.boolean(),
    from: number,
    length: fc.oneof(fc.nat(30), fc.nat(900)),
  });
  const property = fc.asyncProperty(
    fc.boolean(),
    fc.integer({ min: 250, max: 700 }),
    fc.array(step, { minLength: 2, maxLength: 8 }),
    async (isAscending, first, steps) => {
      const prefix = `${randomUUID()}/`;
      const keyOf = (index: number): string => prefix + String(index).padStart(4, '0');
      const keys = new Set<string>();
      const put = async (added: string[]) => {
        for (const key of added) keys.add(key);
        await client.putMany(
          added.map((key) => [key, '']),
          { chunked: true, timeoutMs },
        );
      };
      await put(Array.from({ length: 1_000 }, (_, index) => keyOf(2 * index)));
      let start = first;
      for (const { size, adds, from, length } of steps) {
        const sorted = isAscending ? [...keys].sort() : [...keys].sort().reverse();
        const { entries, count } = await slice(
          reader,
          prefix,
          { start, end: start + size - 1, isAscending },
          true,
        );
        assert.deepEqual(
          [entries.map((entry) => entry.keyText()), count],
          [sorted.slice(start, start + size), keys.size],
        );
        start += size;
        const changed = Array.from({ length }, (_, index) => keyOf(from + index));
        if (adds) await put(changed);
        else for (const key of changed) keys.delete(key);
        if (!adds && length > 0)
          await client
            .transaction()
            .then(operation.deleteRange({ from: keyOf(from), to: keyOf(from + length) }))
            .commit({ timeoutMs });
      }
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 40 });
});
