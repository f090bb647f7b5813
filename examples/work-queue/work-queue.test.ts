import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { QuorateError } from 'quorate';
import { type TestCluster, type TestProcess, withTestCluster } from 'quorate/testing';
import { type Handler, type Result, WorkQueue } from './work-queue.ts';

const options = { members: 3, seed: 1, runs: 3 };

/** Starts a worker in the process, and returns the list that collects its errors. */
function startWorker(worker: TestProcess, handler: Handler): unknown[] {
  const errors: unknown[] = [];
  const { signal } = new AbortController();
  void worker.run(() =>
    new WorkQueue(worker.client).work(handler, { signal, onError: (error) => errors.push(error) }),
  );
  return errors;
}

/** Waits until no task and no claim is left, and checks that the result was written once. */
async function finalResult(cluster: TestCluster, id: string): Promise<Result | undefined> {
  const { client } = cluster;
  for (const prefix of ['queue/tasks/', 'queue/claims/'])
    await cluster.until(async () => (await client.count({ prefix })) === 0);
  assert.equal((await client.get(`queue/results/${id}`))?.version, 1);
  return new WorkQueue(client).results.get(id);
}

test('every task gets one result, although workers and the leader are killed', async () => {
  await withTestCluster(options, async (cluster) => {
    const ids = Array.from({ length: 12 }, (_, index) => `task-${index}`);
    for (const id of ids) await new WorkQueue(cluster.client).add(id, id);
    const busy = new Set<TestProcess>();
    let runs = 0;
    for (const name of ['a', 'b', 'c', 'd']) {
      const worker = cluster.startProcess(name);
      startWorker(worker, async ({ input }) => {
        runs++;
        busy.add(worker);
        await sleep(500 + Math.random() * 1000);
        busy.delete(worker);
        return input.toUpperCase();
      });
    }
    for (const runsBeforeKill of [3, 8]) {
      await cluster.until(() => runs >= runsBeforeKill && busy.size > 0 && cluster.leader !== null);
      const [worker] = busy;
      const { leader } = cluster;
      assert.ok(worker && leader);
      busy.delete(worker);
      cluster.kill(worker);
      cluster.kill(leader);
      await cluster.until(() => cluster.leader !== null);
      await cluster.restart(leader);
    }
    for (const id of ids)
      assert.partialDeepStrictEqual(await finalResult(cluster, id), {
        status: 'done',
        output: id.toUpperCase(),
      });
    assert.ok(runs >= ids.length + 2, 'the tasks of the killed workers ran again');
  });
});

test('a task that kills its worker is given up after three attempts', async () => {
  await withTestCluster(options, async (cluster) => {
    await new WorkQueue(cluster.client).add('poison', '');
    const attempts: number[] = [];
    for (const name of ['a', 'b', 'c', 'd']) {
      const worker = cluster.startProcess(name);
      startWorker(worker, async ({ attempt }) => {
        attempts.push(attempt);
        cluster.kill(worker);
        return 'never stored';
      });
    }
    assert.partialDeepStrictEqual(await finalResult(cluster, 'poison'), { status: 'failed', attempts: 3 });
    assert.deepEqual(attempts, [1, 2, 3]);
  });
});

test('a task that throws is retried up to the limit, and keeps its last error', async () => {
  await withTestCluster(options, async (cluster) => {
    for (const id of ['broken', 'flaky']) await new WorkQueue(cluster.client).add(id, '');
    startWorker(cluster.startProcess('worker'), async ({ id, attempt }) => {
      if (id === 'broken' || attempt < 3) throw new Error(`failure ${attempt}`);
      return 'at last';
    });
    assert.deepEqual(await finalResult(cluster, 'flaky'), { status: 'done', attempts: 3, output: 'at last' });
    assert.deepEqual(await finalResult(cluster, 'broken'), {
      status: 'failed',
      attempts: 3,
      error: 'Error: failure 3',
    });
  });
});

test('a worker that has lost its claim cannot overwrite the result', async () => {
  await withTestCluster(options, async (cluster) => {
    await new WorkQueue(cluster.client).add('task', '');
    const slow = cluster.startProcess('slow');
    let isCutOff = false;
    const errors = startWorker(slow, async () => {
      cluster.partition(slow);
      isCutOff = true;
      await sleep(8000); // This outlasts the claim, in simulated time.
      return 'late';
    });
    await cluster.until(() => isCutOff);
    startWorker(cluster.startProcess('quick'), async () => 'in time');
    await finalResult(cluster, 'task');
    cluster.heal();
    await cluster.until(() => errors.length > 0);
    assert.ok(errors[0] instanceof QuorateError);
    assert.equal(errors[0].code, 'not-owner');
    assert.deepEqual(await finalResult(cluster, 'task'), { status: 'done', attempts: 2, output: 'in time' });
  });
});

test('an id is added once, also after its task is done', async () => {
  await withTestCluster(options, async (cluster) => {
    const queue = new WorkQueue(cluster.client);
    assert.equal(await queue.add('task', 'first'), true);
    assert.equal(await queue.add('task', 'second'), false);
    startWorker(cluster.startProcess('worker'), async ({ input }) => input);
    assert.deepEqual(await finalResult(cluster, 'task'), { status: 'done', attempts: 1, output: 'first' });
    assert.equal(await queue.add('task', 'third'), false);
  });
});

test('an idle worker does not list the waiting tasks, and runs one when it is due', async (context) => {
  await withTestCluster({ members: 1, seed: 1 }, async (cluster) => {
    const tasks = cluster.client.values('queue/tasks/');
    const worker = cluster.startProcess('worker');
    const nowMs = await worker.run(async () => Date.now());
    for (const [id, delayMs] of Object.entries({ later: 3_600_000, soon: 20_000 }))
      await tasks.put(id, { input: id, attempts: 0, dueAtMs: nowMs + delayMs });
    const lists = context.mock.method(worker.client, 'range');
    startWorker(worker, async ({ input }) => input);
    await cluster.advance(10_000);
    assert.equal(lists.mock.callCount(), 0);
    assert.equal(await new WorkQueue(cluster.client).results.get('soon'), undefined);
    await cluster.until(async () => (await tasks.get('soon')) === undefined);
    assert.partialDeepStrictEqual(await tasks.get('later'), { attempts: 0 });
  });
});
