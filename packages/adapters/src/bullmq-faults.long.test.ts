import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { QuorateClient } from '@quorate/client';
import type { FlowJob, WorkerOptions } from 'bullmq';
import { type TestCluster, withTestCluster } from 'quorate/testing';
import { damageOf } from './testing/queue-audit.ts';
import {
  atCommit,
  ended,
  endOutage,
  isolateMembers,
  outages,
  root,
  startProducer,
} from './testing/queue-outages.ts';
import { type Coverage, QueueUnderFaults } from './testing/queue-under-faults.ts';
import { type SimulatedJob, SimulatedProgram } from './testing/simulated-program.ts';

const shortLocks = { lockDuration: 2_000, stalledInterval: 1_000 };

/** Starts a worker whose jobs run until the test resolves or rejects them. */
function startWorker(cluster: TestCluster, name: string, options: Partial<WorkerOptions> = {}) {
  const program = SimulatedProgram.start(cluster, name);
  const started: (PromiseWithResolvers<unknown> & { readonly job: SimulatedJob })[] = [];
  const reported: string[] = [];
  const processor = async (job: SimulatedJob): Promise<unknown> => {
    const result = Promise.withResolvers();
    started.push({ ...result, job });
    return result.promise;
  };
  const worker = program.worker('q', processor, options);
  worker.on('completed', (job) => reported.push(`completed ${job.id}`));
  worker.on('failed', (job) => reported.push(`failed ${job?.id}`));
  worker.on('stalled', (id) => reported.push(`stalled ${id}`));
  const run = async (index: number) => cluster.until(() => started[index], { withinMs: 120_000 });
  return { program, worker, started, reported, run };
}

async function compactAll({ client }: TestCluster): Promise<void> {
  await client.compact((await client.put('unrelated', '')).revision);
}

function summaryOf(job: SimulatedJob | undefined): object {
  const { returnvalue, attemptsMade, attemptsStarted, stalledCounter } = job ?? {};
  return { returnvalue, attemptsMade, attemptsStarted, stalledCounter };
}

const firstAttempt = { returnvalue: 'done', attemptsMade: 1, attemptsStarted: 1, stalledCounter: 0 };

describe('BullMQ under random faults', () => {
  it('finishes every job once, keeps flows whole and limits unbroken, and delivers each event once', async (context) => {
    const seed = Number(process.env['QUORATE_BULLMQ_SEED'] ?? 1);
    const runs = Number(process.env['QUORATE_BULLMQ_SEEDS'] ?? 2);
    const total = new Map<string, number>();
    await withTestCluster({ seed, runs }, async (cluster) => {
      const coverage: Coverage = await new QueueUnderFaults(cluster).run();
      for (const [name, count] of Object.entries(coverage)) total.set(name, (total.get(name) ?? 0) + count);
    });
    context.diagnostic(JSON.stringify(Object.fromEntries(total)));
    const missed = [...total].filter(([, count]) => count === 0);
    assert.deepEqual(missed, [], 'the runs meet every situation that they check');
  });
});

describe('a BullMQ worker in an outage', () => {
  for (const [name, begin] of Object.entries(outages)) {
    it(`keeps its jobs if ${name} for much longer than lockDuration`, async () => {
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster);
        const holder = startWorker(cluster, 'holder', { ...shortLocks, concurrency: 2 });
        await call(async (queue) => queue.addBulk(['a', 'b'].map((job) => ({ name: job, data: {} }))));
        const [short, long] = [await holder.run(0), await holder.run(1)];
        const rival = startWorker(cluster, 'rival', shortLocks);
        await cluster.advance(3_000);
        begin(cluster);
        // The completion then waits behind a renewal.
        await cluster.advance(1_000);
        short.resolve('done');
        await cluster.advance(20_000);
        await endOutage(cluster);
        await cluster.advance(12_000);
        long.resolve('done');
        await cluster.advance(1_000);
        assert.deepEqual([holder.reported, rival.reported], [['completed 1', 'completed 2'], []]);
        for (const id of ['1', '2'])
          assert.deepEqual(summaryOf(await call(async (queue) => queue.getJob(id))), firstAttempt);
        assert.deepEqual([...holder.program.errors, ...rival.program.errors], []);
      });
    });
  }

  it('keeps its job if it reconnects two seconds later than another worker', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.add('job', {}));
      const holder = startWorker(cluster, 'holder', shortLocks);
      const { resolve } = await holder.run(0);
      const rival = startWorker(cluster, 'rival', shortLocks);
      await cluster.advance(1_000);
      isolateMembers(cluster);
      await cluster.advance(20_000);
      cluster.heal();
      cluster.partition('holder');
      // A check for stalled jobs writes this key when it has found an expired lock.
      await ended(
        cluster,
        atCommit(cluster, `${root}meta`, () => undefined),
      );
      await cluster.advance(2_000);
      cluster.heal();
      await cluster.advance(10_000);
      resolve('done');
      await cluster.advance(1_000);
      assert.deepEqual([holder.reported, rival.reported], [['completed 1'], []]);
    });
  });

  it('keeps its job while each member in turn is cut off, also the one that it is connected to', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.add('job', {}));
      const holder = startWorker(cluster, 'holder', shortLocks);
      const { resolve } = await holder.run(0);
      const rival = startWorker(cluster, 'rival', shortLocks);
      for (const member of cluster.members) {
        await cluster.advance(6_000);
        cluster.partition(member);
        await cluster.advance(12_000);
        cluster.heal();
      }
      resolve('done');
      await cluster.advance(6_000);
      assert.deepEqual([holder.reported, rival.reported], [['completed 1'], []]);
    });
  });

  for (const commit of ['fetch', 'renewal'] as const) {
    it(`keeps a job whose ${commit} is answered only after the outage`, async () => {
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster);
        // With the default lockDuration, BullMQ checks its locks only every 7.5 seconds.
        const holder = startWorker(cluster, 'holder', { stalledInterval: 500 });
        const count = commit === 'fetch' ? 1 : 2;
        const cut = atCommit(cluster, `${root}status/1`, () => isolateMembers(cluster), count);
        await cluster.advance(100);
        await call(async (queue) => queue.add('job', {}));
        await ended(cluster, cut);
        await cluster.advance(60_000);
        assert.equal(holder.started.length, count - 1);
        await endOutage(cluster);
        await cluster.advance(30_000);
        (await holder.run(0)).resolve('done');
        await cluster.advance(1_000);
        assert.deepEqual(holder.reported, ['completed 1']);
        assert.deepEqual(summaryOf(await call(async (queue) => queue.getJob('1'))), firstAttempt);
      });
    });
  }

  for (const outageCount of [1, 2]) {
    it(`keeps a job that was too new for the renewal that has waited through ${outageCount === 1 ? 'an outage' : 'two outages'}`, async () => {
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster);
        const holder = startWorker(cluster, 'holder', { concurrency: 2 });
        await call(async (queue) => queue.add('old', {}));
        await holder.run(0);
        // BullMQ renews every 7.5 seconds, but leaves out the jobs that it has fetched since the last time.
        await ended(
          cluster,
          atCommit(cluster, `${root}status/1`, () => undefined),
        );
        await cluster.advance(1_000);
        await call(async (queue) => queue.add('new', {}));
        await holder.run(1);
        isolateMembers(cluster);
        await cluster.advance(60_000);
        await endOutage(cluster);
        if (outageCount === 2) {
          await ended(
            cluster,
            atCommit(cluster, `${root}status/2`, () => isolateMembers(cluster)),
          );
          await cluster.advance(60_000);
          await endOutage(cluster);
        }
        await cluster.advance(30_000);
        for (const { resolve } of holder.started) resolve('done');
        await cluster.advance(1_000);
        assert.deepEqual([holder.reported, holder.program.errors], [['completed 1', 'completed 2'], []]);
      });
    });
  }

  it("keeps a scheduler's job, if the commit of its successor has waited through the outage", async () => {
    for (const outageMs of [60_000, 62_000, 64_000, 66_000]) {
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster);
        await call(async (queue) => queue.upsertJobScheduler('hourly', { every: 3_600_000 }));
        const cut = atCommit(cluster, `${root}scheduler/`, () => isolateMembers(cluster));
        await cluster.advance(100);
        const holder = startWorker(cluster, 'holder');
        await ended(cluster, cut);
        await cluster.advance(outageMs);
        assert.equal(holder.started.length, 0);
        await endOutage(cluster);
        await cluster.advance(30_000);
        const { job, resolve } = await holder.run(0);
        resolve('done');
        await cluster.advance(1_000);
        assert.deepEqual([holder.reported, holder.program.errors], [[`completed ${job.id}`], []]);
      });
    }
  });

  it('keeps a job that it has fetched while it began to close', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.add('job', {}));
      const fetched = atCommit(cluster, `${root}status/1`, () =>
        holder.program.run(() => void holder.worker.close()),
      );
      const renewed = atCommit(cluster, `${root}status/1`, () => isolateMembers(cluster), 2);
      await cluster.advance(100);
      const holder = startWorker(cluster, 'holder');
      await ended(cluster, Promise.all([fetched, renewed]));
      const rival = startWorker(cluster, 'rival', { stalledInterval: 500 });
      await cluster.advance(60_000);
      await endOutage(cluster);
      await cluster.advance(20_000);
      assert.deepEqual([holder.started.length, rival.reported, holder.program.errors], [1, [], []]);
    });
  });

  it('does not shorten a lock that the program has extended', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.add('job', {}));
      const { program, worker } = startWorker(cluster, 'holder', { autorun: false });
      await program.run(async () => worker.getNextJob('first'));
      await call(async (queue) => (await queue.getJob('1'))?.extendLock('first', 3_600_000));
      const lock = async () => JSON.parse((await cluster.client.get(`${root}status/1`))?.text() ?? '').claim;
      const extended = await lock();
      isolateMembers(cluster);
      const next = program.run(async () => worker.getNextJob('second'));
      await cluster.advance(20_000);
      await endOutage(cluster);
      await ended(cluster, next);
      await cluster.advance(1_000);
      assert.deepEqual(await lock(), extended);
    });
  });

  it('keeps a job that it has not started, because its next fetch has waited through the outage', async () => {
    // BullMQ renews every 7.5 seconds, so one of these outages ends long before the next renewal.
    for (const outageMs of [60_000, 62_000, 64_000, 66_000]) {
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster);
        await call(async (queue) => queue.addBulk(['a', 'b'].map((name) => ({ name, data: {} }))));
        const cut = atCommit(cluster, `${root}status/2`, () => isolateMembers(cluster));
        await cluster.advance(100);
        const holder = startWorker(cluster, 'holder', { concurrency: 2 });
        await ended(cluster, cut);
        await cluster.advance(outageMs);
        assert.equal(holder.started.length, 0);
        await endOutage(cluster);
        await cluster.advance(30_000);
        for (const { resolve } of holder.started) resolve('done');
        await cluster.advance(1_000);
        assert.deepEqual([holder.reported, holder.program.errors], [['completed 1', 'completed 2'], []]);
      });
    }
  });

  it('renews no lock after an outage if it has skipLockRenewal', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.add('job', {}));
      const holder = startWorker(cluster, 'holder', { skipLockRenewal: true, skipStalledCheck: true });
      const { job } = await holder.run(0);
      const deadline = async (): Promise<number> =>
        JSON.parse((await cluster.client.get(`${root}status/1`))?.text() ?? '').claim.deadline;
      const first = await deadline();
      isolateMembers(cluster);
      const logging = holder.program.run(async () => job.log('late'));
      await cluster.advance(60_000);
      await endOutage(cluster);
      await ended(cluster, logging);
      await cluster.advance(5_000);
      assert.equal(await deadline(), first);
    });
  });

  it('leaves no request behind when it closes, even if producers wait without a limit', async () => {
    await withTestCluster({}, async (cluster) => {
      const process = cluster.startProcess('worker');
      const client = process.client.namespace('bullmq/');
      const program = new SimulatedProgram(process, { client, prefix: '', timeoutMs: Infinity });
      const worker = program.worker('q', async () => 'done', shortLocks);
      await cluster.advance(3_000);
      isolateMembers(cluster);
      await cluster.advance(3_000);
      await ended(
        cluster,
        program.run(async () => worker.close()),
      );
      // Closing a namespace waits for its calls.
      await ended(
        cluster,
        program.run(async () => client.close()),
      );
    });
  });

  for (const meanwhile of [
    'nothing happens',
    'the events are trimmed',
    'the history is compacted',
  ] as const) {
    it(`reports a completion whose answer was lost and keeps its next job, if ${meanwhile} meanwhile`, async () => {
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster);
        await call(async (queue) => queue.addBulk(['a', 'b'].map((name) => ({ name, data: {} }))));
        const holder = startWorker(cluster, 'holder', { lockDuration: 600_000 });
        const first = await holder.run(0);
        const cut = atCommit(cluster, `${root}completed/`, () => cluster.partition('holder'));
        await cluster.advance(100);
        first.resolve('done');
        await ended(cluster, cut);
        await cluster.advance(30_000);
        assert.deepEqual(holder.reported, []);
        assert.equal(await call(async (queue) => queue.getJobState('2')), 'active');
        if (meanwhile === 'the history is compacted') await compactAll(cluster);
        if (meanwhile === 'the events are trimmed') {
          await call(async (queue) => queue.trimEvents(0));
          assert.equal(await cluster.client.count({ prefix: `${root}events/` }), 0);
        }
        cluster.heal();
        (await holder.run(1)).resolve('done');
        await cluster.until(() => holder.reported.length === 2);
        assert.deepEqual(holder.reported, ['completed 1', 'completed 2']);
        for (const id of ['1', '2'])
          assert.deepEqual(summaryOf(await call(async (queue) => queue.getJob(id))), firstAttempt);
        assert.deepEqual(holder.program.errors, []);
      });
    });
  }

  for (const name of ['all members are killed', 'all members are cut off']) {
    it(`closes when idle, and by force when busy, while ${name}`, async () => {
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster);
        await call(async (queue) => queue.addBulk(['a', 'b'].map((job) => ({ name: job, data: {} }))));
        const busy = startWorker(cluster, 'busy', { ...shortLocks, concurrency: 2 });
        const finishing = await busy.run(1);
        const [waiting, fetching] = [
          startWorker(cluster, 'waiting', { drainDelay: 3_600 }),
          startWorker(cluster, 'fetching', { drainDelay: 1 }),
        ];
        const events = waiting.program.events('q');
        await cluster.advance(1_000);
        outages[name]?.(cluster);
        finishing.resolve('done');
        const late = startWorker(cluster, 'late');
        await cluster.advance(8_000);
        for (const { program, worker } of [waiting, fetching, late])
          await ended(
            cluster,
            program.run(async () => worker.close()),
          );
        const closing = [
          busy.program.run(async () => busy.worker.close(true)),
          waiting.program.run(async () => events.close()),
        ];
        await ended(cluster, Promise.all(closing));
        assert.equal(cluster.leader, null);
        assert.deepEqual(busy.reported, []);
        assert.deepEqual([...waiting.program.errors, ...fetching.program.errors, ...late.program.errors], []);
        // BullMQ emits the failure of a renewal that was under way.
        for (const { message } of busy.program.errors) assert.equal(message, 'Connection is closed.');
      });
    });
  }
});

describe('a stalled BullMQ job', () => {
  for (const outcome of ['resolve', 'reject'] as const) {
    it(`cannot be ${outcome === 'resolve' ? 'completed' : 'failed'} by the worker that has lost it`, async () => {
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster);
        await call(async (queue) => queue.add('job', {}));
        const loser = startWorker(cluster, 'loser', shortLocks);
        const lost = await loser.run(0);
        cluster.partition('loser');
        const winner = startWorker(cluster, 'winner', shortLocks);
        const won = await winner.run(0);
        lost[outcome](new Error('too late'));
        cluster.heal();
        await cluster.until(() => loser.program.errors.some(({ message }) => /Lock mismatch/.test(message)));
        await cluster.advance(5_000);
        assert.equal(await call(async (queue) => queue.getJobState('1')), 'active');
        won.resolve('done');
        await cluster.until(() => winner.reported.length === 2);
        assert.deepEqual([loser.reported, winner.reported], [[], ['stalled 1', 'completed 1']]);
        const job = await call(async (queue) => queue.getJob('1'));
        assert.deepEqual(summaryOf(job), { ...firstAttempt, attemptsStarted: 2, stalledCounter: 1 });
        assert.equal(job?.failedReason, undefined);
      });
    });
  }

  for (const maxStalledCount of [0, 2]) {
    it(`that kills its process fails as a maxStalledCount of ${maxStalledCount} says`, async () => {
      await withTestCluster({}, async (cluster) => {
        const { call } = await startProducer(cluster);
        await call(async (queue) => queue.add('fatal', {}, { attempts: 10 }));
        const process = cluster.startProcess('worker');
        const isFailed = async (): Promise<boolean> =>
          (await call(async (queue) => queue.getJobState('1'))) === 'failed';
        let kills = 0;
        const crash = async (): Promise<void> => {
          kills += 1;
          cluster.kill(process);
          await sleep(1);
        };
        for (let starts = 0; starts < 10 && !(await isFailed()); starts += 1) {
          await cluster.restart(process);
          new SimulatedProgram(process).worker('q', crash, { ...shortLocks, maxStalledCount });
          await cluster.until(async () => !process.isRunning || isFailed());
        }
        assert.equal(kills, maxStalledCount + 1);
        const job = await call(async (queue) => queue.getJob('1'));
        assert.equal(job?.failedReason, 'job stalled more than allowable limit');
      });
    });
  }
});

describe('a BullMQ worker with a slow store', () => {
  it('lets the jobs stall that the program has fetched and abandoned', async (context) => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      await call(async (queue) => queue.add('job', {}));
      const { program, worker } = startWorker(cluster, 'holder', { ...shortLocks, autorun: false });
      await program.run(async () => worker.getNextJob('first'));
      const { prototype } = QuorateClient;
      // Every fetch and every renewal is late, so each renewal is a reason for another one.
      const slow = (['transact', 'getMany'] as const).map((method) => {
        const original = Reflect.get(prototype, method);
        return context.mock.method(
          prototype,
          method,
          async function (this: QuorateClient, ...args: unknown[]) {
            await sleep(1_500);
            return Reflect.apply(original, this, args);
          },
        );
      });
      await ended(
        cluster,
        program.run(async () => worker.getNextJob('second', { block: false })),
      );
      await cluster.advance(30_000);
      const counts = slow.map(({ mock }) => mock.callCount());
      assert.deepEqual(counts, [1, 3], 'one fetch and three renewals');
      for (const { mock } of slow) mock.restore();
      const rival = startWorker(cluster, 'rival', shortLocks);
      await rival.run(0);
      assert.deepEqual(rival.reported, ['stalled 1']);
    });
  });
});

describe('an idle BullMQ worker', () => {
  const neverPolls = { drainDelay: 1_000_000, skipStalledCheck: true };

  it('wakes for an add at any moment of going idle', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      const { run, reported } = startWorker(cluster, 'worker', neverPolls);
      const kinds = [{}, { priority: 1 }, { delay: 30 }];
      await call(async (queue) => queue.add('job', {}));
      for (let index = 0; index < 90; index += 1) {
        const { resolve } = await run(index);
        // The add moves in steps of 0.25 ms across the worker's completion, its read and the start of its watch.
        const offsetMs = index / 4 - 5;
        await Promise.all([
          cluster.clock.sleep(Math.max(0, -offsetMs)).then(resolve),
          cluster.clock
            .sleep(Math.max(0, offsetMs))
            .then(async () => call(async (queue) => queue.add('job', {}, kinds[index % kinds.length]))),
        ]);
      }
      await run(90);
      assert.equal(reported.length, 90);
    });
  });

  it('wakes for an add after each outage, and for one that was compacted while it was cut off', async () => {
    await withTestCluster({}, async (cluster) => {
      const { call } = await startProducer(cluster);
      const { run, started, program } = startWorker(cluster, 'worker', neverPolls);
      const add = async (): Promise<unknown> => {
        await cluster.until(async () => call(async (queue) => queue.getJobCounts()));
        return call(async (queue) => queue.add('job', {}));
      };
      for (const [index, begin] of Object.values(outages).entries()) {
        await cluster.advance(3_000);
        begin(cluster);
        await cluster.advance(20_000);
        await endOutage(cluster);
        await add();
        (await run(index)).resolve('done');
      }
      await cluster.advance(3_000);
      cluster.partition('worker');
      await cluster.advance(20_000);
      await add();
      await compactAll(cluster);
      cluster.heal();
      await run(4);
      assert.deepEqual([started.length, program.errors], [5, []]);
    });
  });
});

/** A tree with these numbers of children at each level. */
function treeOf([width, ...rest]: readonly number[]): FlowJob {
  return { name: 'node', queueName: 'q', children: Array.from({ length: width ?? 0 }, () => treeOf(rest)) };
}

describe('large BullMQ calls', () => {
  for (const removal of ['drain', 'remove'] as const) {
    it(`leave a valid queue after each kill in the middle of ${removal}`, async () => {
      await withTestCluster({}, async (cluster) => {
        const producer = SimulatedProgram.start(cluster, 'producer');
        const { job } = await producer.run(async () => producer.flows().add(treeOf([3, 5, 9])));
        const left = async (): Promise<number> => cluster.client.count({ prefix: `${root}job/` });
        const counts = [await left()];
        while (counts.length < 50 && counts.at(-1) !== 0) {
          await cluster.restart('producer');
          const program = new SimulatedProgram(producer.process);
          const queue = program.queue('q');
          const killed = atCommit(cluster, `${root}job/`, () => cluster.kill('producer'));
          await cluster.advance(100);
          void program.run(async () => (removal === 'drain' ? queue.drain() : queue.remove(job.id ?? '')));
          await ended(cluster, killed);
          assert.deepEqual(await damageOf(cluster.client, 'q'), []);
          counts.push(await left());
        }
        assert.ok(counts.length > 3, `the removal takes several steps: ${counts.join()}`);
        assert.deepEqual([counts[0], counts.at(-1)], [154, 0]);
      });
    });
  }

  it('commit a flow of 1,000 jobs beside producers that add without a pause', async () => {
    await withTestCluster({}, async (cluster) => {
      const added = [0, 0, 0];
      const ending = new AbortController();
      const producing = added.map(async (_, index) => {
        const { call } = await startProducer(cluster, `producer${index}`);
        for (let count = 1; !ending.signal.aborted; count += 1) {
          await call(async (queue) => queue.add('job', {}));
          added[index] = count;
        }
      });
      await cluster.until(() => added.every((count) => count > 3));
      const program = SimulatedProgram.start(cluster, 'flows');
      try {
        await program.run(async () => program.flows().add(treeOf([999])));
        const before = [...added];
        await cluster.until(() => added.every((count, index) => count > (before[index] ?? 0)));
      } finally {
        ending.abort();
      }
      await Promise.all(producing);
      const expected = added.reduce((sum, count) => sum + count, 1_000);
      assert.equal(await cluster.client.count({ prefix: `${root}job/` }), expected);
      assert.deepEqual(await damageOf(cluster.client, 'q'), []);
    });
  });
});
