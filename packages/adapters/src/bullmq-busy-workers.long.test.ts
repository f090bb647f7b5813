// Living workers keep their jobs, and dead ones lose them, while processes are slow or busy. No test here injects an outage.
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { DelayedError, type JobsOptions, type WorkerOptions } from 'bullmq';
import { type TestCluster, withTestCluster } from 'quorate/testing';
import { FetchPause } from './bullmq/locks/fetch-pause.ts';
import { jobsOf } from './testing/bullmq-operations.ts';
import { root, startProducer } from './testing/queue-outages.ts';
import { type Processor, SimulatedProgram } from './testing/simulated-program.ts';
import { SlowProcesses } from './testing/slow-processes.ts';

const shortLocks = { lockDuration: 2_000, stalledInterval: 1_000 };

/** Starts a worker, and records the ids of its events. */
function startWorker(
  cluster: TestCluster,
  name: string,
  processor: Processor | null,
  options: Partial<WorkerOptions> = {},
) {
  const program = SimulatedProgram.start(cluster, name);
  const worker = program.worker('q', processor, options);
  const seen = { active: [] as unknown[], finished: [] as unknown[], stalled: [] as string[], drained: 0 };
  worker.on('active', ({ id }) => seen.active.push(id));
  worker.on('completed', ({ id }) => seen.finished.push(id));
  worker.on('failed', (job) => seen.finished.push(job?.id));
  worker.on('stalled', (id) => seen.stalled.push(id));
  worker.on('drained', () => (seen.drained += 1));
  return { program, process: program.process, worker, seen };
}

/** Starts a worker that only checks for stalled jobs, and returns those that it finds. */
function startChecker(cluster: TestCluster): string[] {
  const { program, worker, seen } = startWorker(cluster, 'checker', null, shortLocks);
  void program.run(async () => worker.startStalledCheckTimer());
  return seen.stalled;
}

describe('a living BullMQ worker', () => {
  for (const kind of ['plain', 'scheduled'] as const) {
    it(`keeps the ${kind} jobs that it has not started while it fills its concurrency`, async (context) => {
      const slow = new SlowProcesses(context);
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster);
        const stalled = startChecker(cluster);
        const holder = startWorker(cluster, 'holder', async () => sleep(3_000), {
          ...shortLocks,
          concurrency: 100,
          autorun: false,
        });
        if (kind === 'plain') await call(async (queue) => queue.addBulk(jobsOf(100)));
        else
          for (let id = 0; id < 100; id += 1)
            await call(async (queue) => queue.upsertJobScheduler(`s${id}`, { every: 3_600_000 }));
        await cluster.advance(6_000);
        slow.delay(holder.process, 50);
        void holder.program.run(async () => holder.worker.run());
        await cluster.until(() => holder.seen.finished.length === 100 || stalled.length > 0);
        assert.deepEqual([stalled, holder.seen.active.length, holder.program.errors], [[], 100, []]);
      });
    });
  }

  it("keeps its jobs behind one job's flood of progress", async (context) => {
    const slow = new SlowProcesses(context);
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      const stalled = startChecker(cluster);
      let flood: Promise<unknown> = sleep(0);
      const processor: Processor = async (job) => {
        if (job.name === 'flood')
          flood = Promise.all(Array.from({ length: 10_000 }, async () => job.updateProgress(1)));
        await sleep(100);
        if (job.name !== 'finishing') await flood;
      };
      const holder = startWorker(cluster, 'holder', processor, { ...shortLocks, concurrency: 3 });
      await cluster.advance(6_000);
      slow.delay(holder.process, 50);
      await call(async (queue) =>
        queue.addBulk(['flood', 'running', 'finishing'].flatMap((name) => jobsOf(1, {}, name))),
      );
      await cluster.until(() => holder.seen.finished.length === 3 || stalled.length > 0);
      assert.deepEqual([stalled, holder.program.errors], [[], []]);
    });
  });

  it('reports no lost lock if a completion overtakes its renewal', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.addBulk(jobsOf(30)));
      const { program, worker } = startWorker(cluster, 'holder', null);
      await program.run(async () => {
        for (let index = 0; index < 30; index += 1) {
          const job = await worker.getNextJob('token');
          const renewing = cluster.clock
            .sleep(index / 4)
            .then(async () => worker.extendJobLocks([job.id ?? ''], ['token'], 30_000));
          const completing = job.moveToCompleted('', 'token', false).then(() => 'completed');
          // A renewal that begins after the completion has committed finds no lock, as with Redis.
          const first = await Promise.race([completing, cluster.clock.sleep(index / 4)]);
          assert.deepEqual(await renewing, first === 'completed' ? [job.id] : []);
          await completing;
        }
      });
    });
  });
});

describe('a BullMQ worker whose round trips take a second', () => {
  /** Lets a slow worker finish five jobs while a quick worker and a producer keep using the queue. */
  async function race(
    cluster: TestCluster,
    slow: SlowProcesses,
    jobOptions: JobsOptions,
    options: Partial<WorkerOptions>,
  ) {
    const { call } = await startProducer(cluster);
    await call(async (queue) => queue.addBulk(jobsOf(25, jobOptions)));
    const release = Promise.withResolvers<void>();
    const holder = startWorker(cluster, 'slow', async () => release.promise, { concurrency: 5, ...options });
    await cluster.until(() => holder.seen.active.length === 5);
    slow.delay(holder.process, 1_000);
    const quick = startWorker(cluster, 'quick', async () => sleep(400), {
      ...options,
      stalledInterval: 1_000,
    });
    void call(async (queue) => {
      for (;;) await Promise.all([queue.add('job', {}, jobOptions), sleep(400)]);
    });
    await cluster.advance(2_000);
    release.resolve();
    return { holder, quick, call };
  }

  for (const removeOnComplete of [false, true, 3, { age: 1 }]) {
    it(`completes its jobs beside quick processes, with removeOnComplete: ${JSON.stringify(removeOnComplete)}`, async (context) => {
      const slow = new SlowProcesses(context);
      await withTestCluster({}, async (cluster) => {
        const { holder, quick } = await race(cluster, slow, { removeOnComplete }, { lockDuration: 8_000 });
        await cluster.until(() => holder.seen.finished.length === 5 || quick.seen.stalled.length > 0, {
          withinMs: 180_000,
        });
        assert.deepEqual([quick.seen.stalled, holder.program.errors, holder.seen.drained], [[], [], 0]);
      });
    });
  }

  it('does not lose its commits to its own renewals if it is alone', async (context) => {
    const slow = new SlowProcesses(context);
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.addBulk(jobsOf(50)));
      const options = { ...shortLocks, concurrency: 5, skipStalledCheck: true };
      const { process, seen } = startWorker(cluster, 'slow', async (job) => job.updateProgress(1), options);
      await cluster.until(() => seen.active.length > 0);
      slow.delay(process, 1_000);
      await cluster.until(() => seen.finished.length === 50, { withinMs: 120_000 });
      // A fetch, a progress and a completion write a job's status. Any further version is a renewal.
      assert.equal((await cluster.client.get(`${root}status/50`))?.version, 3);
    });
  });

  it('applies the retention that its completions have left out', async (context) => {
    const slow = new SlowProcesses(context);
    await withTestCluster({}, async (cluster) => {
      const { holder, quick, call } = await race(cluster, slow, {}, { removeOnComplete: { count: 2 } });
      delete quick.worker.opts.removeOnComplete;
      await cluster.until(() => holder.seen.finished.length === 5, { withinMs: 180_000 });
      // No later completion may apply the retention.
      holder.program.run(() => void holder.worker.pause(true));
      cluster.kill('quick');
      await call(async (queue) => queue.pause());
      await cluster.until(async () => (await call(async (queue) => queue.getCompletedCount())) === 2);
      assert.equal(holder.seen.finished.length, 5);
    });
  });

  it('lets a job stall whose completion has conflicted for ten times lockDuration', async (context) => {
    const slow = new SlowProcesses(context);
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.add('job', {}));
      const stalled = startChecker(cluster);
      const options = { lockDuration: 12_000, metrics: { maxDataPoints: 10 }, skipStalledCheck: true };
      const { process, seen } = startWorker(cluster, 'slow', async () => sleep(1_000), options);
      await cluster.until(() => seen.active.length > 0);
      slow.delay(process, 1_000);
      // These writes take no turns, so the completion loses every attempt.
      const loseFor = async (seconds: number): Promise<void> => {
        for (let step = 0; step < 2 * seconds && stalled.length === 0; step += 1) {
          const metrics = { count: step, previousCount: 0, previousTime: 0, end: 0, length: 0 };
          await cluster.client.put(`${root}metrics/completed`, JSON.stringify(metrics));
          await cluster.advance(500);
        }
      };
      await loseFor(120);
      assert.deepEqual([stalled, seen.finished], [[], []]);
      await loseFor(90);
      assert.deepEqual(stalled, ['1']);
    });
  });
});

describe('a BullMQ job that its program has abandoned', () => {
  it('stalls while its worker waits for jobs', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.add('job', {}));
      // BullMQ takes this error to mean that the processor has moved the job.
      const { seen } = startWorker(
        cluster,
        'holder',
        async () => Promise.reject(new DelayedError()),
        shortLocks,
      );
      await cluster.until(() => seen.stalled.length > 0);
    });
  });

  for (const backlog of [0, 2_000]) {
    it(`stalls while other loops of its worker fetch without a pause, with a backlog of ${backlog}`, async (context) => {
      const slow = new SlowProcesses(context);
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster);
        await call(async (queue) => queue.addBulk(jobsOf(backlog + 1)));
        const stalled = startChecker(cluster);
        const { program, process, worker } = startWorker(cluster, 'holder', null, shortLocks);
        await program.run(async () => worker.getNextJob('abandoned'));
        slow.delay(process, 20);
        for (const token of ['a', 'b', 'c']) {
          void program.run(async () => {
            for (;;)
              await (await worker.getNextJob(token, { block: false }))?.moveToCompleted('', token, false);
          });
        }
        await cluster.until(() => stalled.length > 0, { withinMs: 15_000 });
        assert.deepEqual(stalled, ['1']);
      });
    });
  }

  it('stalls if its worker only fetches jobs, which a queue then completes', async (context) => {
    const slow = new SlowProcesses(context);
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.addBulk(jobsOf(500)));
      const stalled = startChecker(cluster);
      const { program, process, worker } = startWorker(cluster, 'holder', null, shortLocks);
      const queue = program.queue('q');
      await program.run(async () => worker.getNextJob('abandoned'));
      slow.delay(process, 20);
      for (const token of ['a', 'b', 'c']) {
        void program.run(async () => {
          for (let job; (job = await worker.getNextJob(token, { block: false })); )
            await (await queue.getJob(job.id ?? ''))?.moveToCompleted('', token, false);
        });
      }
      await cluster.until(() => stalled.length > 0);
      assert.deepEqual(stalled, ['1']);
      assert.notEqual(await call(async (own) => own.getWaitingCount()), 0);
    });
  });

  it('is not renewed during further fetches if the worker has skipLockRenewal', async (context) => {
    const slow = new SlowProcesses(context);
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.addBulk(jobsOf(100)));
      const options = { ...shortLocks, concurrency: 100, skipLockRenewal: true, skipStalledCheck: true };
      const { process, seen } = startWorker(cluster, 'holder', async () => sleep(60_000), options);
      await cluster.until(() => seen.active.length > 0);
      slow.delay(process, 50);
      await cluster.until(() => seen.active.length === 100);
      assert.equal((await cluster.client.get(`${root}status/1`))?.version, 1);
    });
  });
});

describe("the check for a dead BullMQ worker's jobs", () => {
  /** Adds jobs, of which a worker fetches the first before it is killed. */
  async function leaveJob(cluster: TestCluster, count: number): Promise<SimulatedProgram> {
    const { call, program } = await startProducer(cluster);
    await call(async (queue) => queue.addBulk(jobsOf(count)));
    const dead = startWorker(cluster, 'dead', null, shortLocks);
    await dead.program.run(async () => dead.worker.getNextJob('token'));
    cluster.kill(dead.process);
    await cluster.advance(3_000);
    return program;
  }

  it('recovers them while the worker of another queue and factory computes in its process', async (context) => {
    const slow = new SlowProcesses(context);
    await withTestCluster({}, async (cluster) => {
      const producer = await leaveJob(cluster, 1);
      await producer.run(async () => producer.queue('other').addBulk(jobsOf(100)));
      const { process, seen } = startWorker(cluster, 'living', async () => 'done', {
        stalledInterval: 2_000,
      });
      let computed = 0;
      const other = new SimulatedProgram(process).worker('other', async () => slow.block(process, 1_500));
      other.on('completed', () => (computed += 1));
      await cluster.until(() => seen.stalled.length > 0 || computed > 25);
      assert.deepEqual(seen.stalled, ['1']);
    });
  });

  it('stops pausing fetches when its process stops blocking', async (context) => {
    const slow = new SlowProcesses(context);
    await withTestCluster({}, async (cluster) => {
      await leaveJob(cluster, 400);
      const { process, seen } = startWorker(cluster, 'living', async () => sleep(100), { concurrency: 10 });
      for (const blockMs of [1_200, 500]) {
        await cluster.advance(200);
        await slow.block(process, blockMs);
      }
      await cluster.until(() => seen.stalled.length > 0);
      assert.ok(seen.finished.length > 200, `${seen.finished.length} jobs have run during the check`);
    });
  });

  it('requests no fetch pause because its own worker finishes jobs late', async (context) => {
    const slow = new SlowProcesses(context);
    const pauses = context.mock.method(FetchPause.prototype, 'wait');
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.addBulk(jobsOf(100)));
      const compute: Processor = async () => slow.block(process, 2_000);
      const { process, seen } = startWorker(cluster, 'living', compute, { ...shortLocks, concurrency: 5 });
      await cluster.until(() => seen.finished.length === 100, { withinMs: 900_000 });
      assert.deepEqual([pauses.mock.callCount(), seen.stalled], [0, []]);
    });
  });

  it('takes no job whose lock has expired while the host was blocked', async (context) => {
    const slow = new SlowProcesses(context);
    for (const beforeMs of [4_700, 4_850]) {
      await withTestCluster({ members: 1 }, async (cluster) => {
        const host = cluster.member('n1');
        await leaveJob(cluster, 2);
        const holder = startWorker(cluster, 'holder', async () => sleep(200_000), { skipStalledCheck: true });
        await cluster.advance(500);
        const program = new SimulatedProgram(host);
        const stalled: string[] = [];
        const checker = program.worker('q', null).on('stalled', (id) => stalled.push(id));
        void program.run(async () => checker.startStalledCheckTimer());
        // Most of the grace period passes before the block, and the holder reaches the store a second after the checker.
        await cluster.advance(beforeMs);
        cluster.partition(holder.process);
        await slow.block(host, 32_000);
        await cluster.advance(1_000);
        cluster.heal();
        await cluster.advance(15_000);
        assert.deepEqual([stalled, holder.seen.active], [['1'], ['2']]);
      });
    }
  });

  for (const computeMs of [600, 1_500, 7_000, 20_000]) {
    it(`recovers them while each job of its worker computes for ${computeMs} ms`, async (context) => {
      const slow = new SlowProcesses(context);
      await withTestCluster({}, async (cluster) => {
        await leaveJob(cluster, 100);
        const { process, seen } = startWorker(cluster, 'living', async () => slow.block(process, computeMs), {
          stalledInterval: 2_000,
        });
        await cluster.until(() => seen.stalled.length > 0 || seen.finished.length > 25, {
          withinMs: 900_000,
        });
        assert.deepEqual(seen.stalled, ['1']);
      });
    });
  }

  for (const blockMs of [1_500, 4_000]) {
    it(`takes no job of a living worker beside a host that blocks for ${blockMs} ms again and again`, async (context) => {
      const slow = new SlowProcesses(context);
      await withTestCluster({ members: 1 }, async (cluster) => {
        const { call } = await startProducer(cluster);
        const host = cluster.member('n1');
        await host.client.get('any');
        await call(async (queue) => queue.add('job', {}));
        const holder = startWorker(cluster, 'holder', async () => sleep(200_000), shortLocks);
        const stalled = startChecker(cluster);
        await cluster.advance(1_000);
        while (holder.seen.finished.length + stalled.length === 0) {
          await slow.block(host, blockMs);
          await cluster.advance(2);
        }
        assert.deepEqual([stalled, holder.seen.stalled, holder.seen.active], [[], [], ['1']]);
      });
    });
  }
});

describe('the event drained', () => {
  for (const [name, opts, size] of [
    ['results of 150 KiB', {}, 150 * 1024],
    ['more due jobs with a priority than one commit promotes', { delay: 500, priority: 1 }, 1],
  ] as const) {
    it(`comes once with ${name}`, async () => {
      await withTestCluster({}, async (cluster) => {
        const { call, program } = await startProducer(cluster);
        let drained = 0;
        program.events('q', '0-0').on('drained', () => (drained += 1));
        const count = size > 1 ? 4 : 60;
        await call(async (queue) => queue.addBulk([...jobsOf(1, {}, 'first'), ...jobsOf(count, opts)]));
        const processor: Processor = async (job) => sleep(job.name === 'first' ? 1_000 : 0, 'x'.repeat(size));
        const { seen } = startWorker(cluster, 'worker', processor);
        await cluster.until(() => seen.finished.length === count + 1);
        await cluster.advance(1_000);
        assert.deepEqual([seen.drained, drained], [1, 1]);
      });
    });
  }
});
