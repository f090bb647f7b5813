// BullMQ calls its backend in places where a rejection would end the process. The test runner fails a test for an unhandled rejection.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { Job, QueueGetters } from 'bullmq';
import { type TestCluster, withTestCluster } from 'quorate/testing';
import { flowOf, writesOf } from './testing/bullmq-operations.ts';
import { ended, endOutage, isolateMembers } from './testing/queue-outages.ts';
import { SimulatedProgram } from './testing/simulated-program.ts';

/** A program with a job that has completed, and one that waits. */
async function start(cluster: TestCluster) {
  const program = SimulatedProgram.start(cluster, 'program');
  const [queue, events, worker] = [program.queue('q'), program.events('q'), program.worker('q', null)];
  const done = await program.run(async () => queue.add('job', {}));
  await program.run(async () => (await worker.getNextJob('token')).moveToCompleted('done', 'token', false));
  const waiting = await program.run(async () => queue.add('job', {}));
  const wait = async (job: Job, ttl?: number, own = events): Promise<unknown> =>
    program
      .run(async () => job.waitUntilFinished(own as never, ttl))
      .catch((error: unknown) => (error as Error).message);
  return { program, queue, events, worker, done, waiting, wait };
}

/** Each method of a class whose name says that it only reads. */
function gettersOf(target: object, prototype: object, ...args: unknown[]): (() => Promise<unknown>)[] {
  const names = Object.getOwnPropertyNames(prototype).filter((name) => /^(get|is|count|export)/.test(name));
  const methods = names.map((name) => Object.getOwnPropertyDescriptor(prototype, name)?.value);
  return methods.flatMap((method) =>
    typeof method === 'function' ? [async () => method.apply(target, args)] : [],
  );
}

describe('every public call of BullMQ', () => {
  for (const end of ['the outage ends', 'the objects close', 'the client closes'] as const) {
    it(`settles without an unhandled rejection if it meets an outage, and ${end}`, async () => {
      await withTestCluster({}, async (cluster) => {
        const { program, queue, events, worker, done, wait } = await start(cluster);
        const calls: (() => Promise<unknown>)[] = [];
        for (const prepare of Object.values(writesOf(program))) calls.push(await program.run(prepare));
        const flows = program.flows();
        const { job: parent } = await program.run(async () => flows.add(flowOf('q', ['q'], 1)));
        isolateMembers(cluster);
        const late = program.events('q');
        const running = program.worker('q', async () => 'done');
        program.queue('late');
        calls.push(
          ...gettersOf(queue, QueueGetters.prototype),
          ...gettersOf(queue, Object.getPrototypeOf(queue), 'id'),
          ...gettersOf(done, Job.prototype),
          ...[events, late].flatMap((own) => [done, parent].map((job) => async () => wait(job, 60_000, own))),
          async () => flows.getFlow({ id: parent.id ?? '', queueName: 'q' }),
          async () => program.queue('other').obliterate(),
          async () => worker.startStalledCheckTimer(),
          async () => running.pause().then(async () => running.resume()),
          async () => late.waitUntilReady(),
        );
        assert.ok(calls.length > 100);
        const settled = Promise.allSettled(calls.map(async (call) => program.run(call)));
        await cluster.advance(20_000);
        if (end === 'the outage ends') await endOutage(cluster);
        else if (end === 'the objects close') await ended(cluster, program.close());
        else await ended(cluster, program.process.client.close());
        await ended(cluster, settled);
        await cluster.advance(10_000);
      });
    });
  }
});

describe('waitUntilFinished', () => {
  it('waits through an outage, in which all waits share one probe', async (context) => {
    await withTestCluster({}, async (cluster) => {
      const { done, waiting, wait } = await start(cluster);
      isolateMembers(cluster);
      const waits = Array.from({ length: 5 }, async () => wait(done));
      await cluster.advance(10_000);
      const gets = context.mock.method(QuorateClient.prototype, 'get');
      for (let round = 0; round < 20; round += 1)
        for (const message of await Promise.all(Array.from({ length: 5 }, async () => wait(waiting, 1_000))))
          assert.match(String(message), /timed out before finishing/);
      assert.ok(gets.mock.callCount() < 20, `${gets.mock.callCount()} reads for 100 waits`);
      await endOutage(cluster);
      assert.deepEqual(await ended(cluster, Promise.all(waits)), Array(5).fill('done'));
    });
  });

  it('rejects if too many waits have piled up in an outage', async () => {
    await withTestCluster({}, async (cluster) => {
      const { program, queue, done, wait } = await start(cluster);
      isolateMembers(cluster);
      for (let count = 0; count < 100_000; count += 1)
        void program.run(async () => queue.getBackend().isFinished('1', true));
      assert.match(String(await wait(done)), /^100000 calls of waitUntilFinished wait/);
    });
  });

  it('rejects if its queue or flow producer closes during an outage', async () => {
    await withTestCluster({}, async (cluster) => {
      const { program, queue, done, wait } = await start(cluster);
      const flows = program.flows();
      const { job } = await program.run(async () => flows.add(flowOf('q', ['q'], 1)));
      isolateMembers(cluster);
      const waits = Promise.all([wait(done), wait(job)]);
      await cluster.advance(10_000);
      await program.run(async () => Promise.all([queue.close(), flows.close()]));
      assert.deepEqual(await ended(cluster, waits), Array(2).fill('Connection is closed.'));
    });
  });

  it('still answers after its queue has closed', async () => {
    await withTestCluster({}, async (cluster) => {
      const { program, queue, done, wait } = await start(cluster);
      await program.run(async () => queue.close());
      assert.equal(await wait(done), 'done');
    });
  });

  it("rejects for a lasting error, and so does a program's own waitUntilReady", async () => {
    await withTestCluster({}, async (cluster) => {
      const { program, done, wait } = await start(cluster);
      await program.process.client.close();
      const late = program.events('q');
      assert.match(String(await wait(done, undefined, late)), /closed/);
      await assert.rejects(
        program.run(async () => late.waitUntilReady()),
        { code: 'client-closed' },
      );
    });
  });

  it('does so too if the program formats stacks as something other than text', async (context) => {
    const original = Object.getOwnPropertyDescriptor(Error, 'prepareStackTrace') ?? { value: undefined };
    context.after(() => Object.defineProperty(Error, 'prepareStackTrace', original));
    await withTestCluster({}, async (cluster) => {
      const { program, done, wait } = await start(cluster);
      await program.process.client.close();
      const late = program.events('q');
      Error.prepareStackTrace = (_, sites) => ({ sites });
      await assert.rejects(
        program.run(async () => late.waitUntilReady()),
        { code: 'client-closed' },
      );
      Error.prepareStackTrace = (_, sites) => sites;
      assert.match(String(await wait(done, undefined, late)), /closed/);
    });
  });
});
