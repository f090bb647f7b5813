import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { scheduler, setInterval as ticks, setTimeout as pause } from 'node:timers/promises';
import { openTestCluster, type TestCluster, type TestMember, withTestCluster } from 'quorate/testing';

/** The leader and another member. */
function leaderAndOther(cluster: TestCluster): readonly [TestMember, TestMember] {
  const { leader } = cluster;
  const other = cluster.members.find((member) => member !== leader);
  assert(leader !== null && other !== undefined);
  return [leader, other];
}

/** A test with everything that depends on chance. */
async function tellStory(seed: number): Promise<string> {
  await using cluster = await openTestCluster({ seed });
  const worker = cluster.startProcess('worker');
  const [leader, other] = leaderAndOther(cluster);
  await leader.client.lock('job');
  const next = other.client.lock('job');
  await Promise.all([1, 2, 3].map(async (number) => worker.client.put(`key/${number}`, 'value')));
  cluster.kill(leader);
  await next;
  await cluster.restart(leader);
  cluster.partition(other);
  await cluster.advance(20_000);
  cluster.heal();
  await worker.client.get('key/1');
  return cluster.story;
}

describe('a test cluster', () => {
  test('has a client for each member and one for all', async () => {
    await using cluster = await openTestCluster();
    await cluster.client.put('color', 'blue');
    for (const { client } of cluster.members) {
      assert.equal((await client.get('color'))?.text(), 'blue');
    }
    assert.deepEqual(
      (await cluster.client.members()).map(({ name }) => name),
      ['n1', 'n2', 'n3'],
    );
  });

  test('runs in the same way with the same seed', async () => {
    const [story, same] = await Promise.all([tellStory(7), tellStory(7)]);
    assert.equal(same, story);
    assert.notEqual(await tellStory(8), story);
  });

  test('hands a lock on when the process of its owner is killed', async () => {
    await using cluster = await openTestCluster();
    const [leader, other] = leaderAndOther(cluster);
    const before = await leader.client.lock('job');
    const waiting = other.client.lock('job');
    cluster.kill(leader);
    assert((await waiting).fencingToken > before.fencingToken);
  });

  test('renews leases while time passes', async () => {
    await using cluster = await openTestCluster();
    const lease = await cluster.client.grantLease({ ttlSeconds: 5 });
    await cluster.advance(60_000);
    assert.equal(lease.lost.aborted, false);
  });

  test('serves a majority while a member is cut off', async () => {
    await using cluster = await openTestCluster();
    const [leader, other] = leaderAndOther(cluster);
    cluster.partition(leader);
    await cluster.client.put('color', 'blue', { timeoutMs: 30_000 });
    await assert.rejects(leader.client.get('color'), { code: 'no-leader' });
    assert.equal((await other.client.get('color'))?.text(), 'blue');
    cluster.heal();
    assert.equal((await leader.client.get('color'))?.text(), 'blue');
  });

  test('cuts off a process without a member', async () => {
    await using cluster = await openTestCluster();
    const worker = cluster.startProcess('worker');
    await worker.client.put('color', 'blue');
    cluster.partition('worker');
    await assert.rejects(worker.client.get('color'), { code: 'unavailable' });
    await cluster.client.put('color', 'red');
    cluster.partition('n1', 'n2', 'n3');
    const late = cluster.startProcess('late');
    await assert.rejects(late.client.get('color'), { code: 'unavailable' });
    cluster.heal();
    assert.equal((await worker.client.get('color'))?.text(), 'red');
  });

  test('watches through the death of a member', async () => {
    await using cluster = await openTestCluster();
    const seen: string[] = [];
    const watch = cluster.client.watch({ prefix: 'key/' });
    const watching = (async () => {
      for await (const event of watch) seen.push(event.text());
    })();
    for (const member of cluster.members) {
      await cluster.client.put('key/1', member.name);
      cluster.kill(member);
      await cluster.client.put('key/2', member.name, { timeoutMs: 30_000 });
      await cluster.restart(member);
    }
    await cluster.until(() => seen.length === 6);
    assert.deepEqual(seen, ['n1', 'n1', 'n2', 'n2', 'n3', 'n3']);
    await watch.close();
    await watching;
  });

  test('stops the code of a killed process, and refuses its further calls', async () => {
    await using cluster = await openTestCluster();
    const worker = cluster.startProcess('worker');
    const happened: string[] = [];
    for (const { name, client, clock } of [worker, cluster.member('n1')]) {
      void client.put('color', 'blue').finally(() => happened.push(`call of ${name}`));
      clock.setTimer(1_000, () => happened.push(`timer of ${name}`));
      cluster.kill(name);
    }
    await cluster.advance(60_000);
    assert.deepEqual(happened, []);
    await assert.rejects(worker.client.get('color'), /the process worker was killed/);
    await cluster.restart(worker);
    assert.equal(await worker.client.get('missing'), null);
  });

  test('stops code that waited for something real while its process was killed', async () => {
    await using cluster = await openTestCluster();
    const worker = cluster.startProcess('worker');
    const { client } = worker;
    const real = Promise.withResolvers<void>();
    const settled: string[] = [];
    const note = (what: unknown): number => settled.push(String(what));
    void worker.run(async () => real.promise.then(async () => client.put('color', 'blue')).then(note, note));
    const watch = client.watch('color');
    void worker.run(async () => real.promise.then(async () => watch.batches().next()).then(note, note));
    cluster.kill(worker);
    real.resolve();
    await cluster.advance(60_000);
    assert.deepEqual(settled, []);
    await watch.close();
  });

  test('lets the test close the watch of a killed process', async () => {
    await using cluster = await openTestCluster();
    for (const { name, client } of [cluster.startProcess('worker'), cluster.member('n1')]) {
      const watch = client.watch('color');
      const next = watch.batches().next();
      await cluster.advance(100);
      cluster.kill(name);
      await watch.close();
      assert.equal((await next).done, true);
    }
  });

  test('keeps what all members have on their disks', async () => {
    await using cluster = await openTestCluster();
    await cluster.client.put('color', 'blue');
    for (const member of cluster.members) cluster.kill(member);
    await Promise.all(cluster.members.map(async (member) => cluster.restart(member)));
    assert.equal((await cluster.client.get('color'))?.text(), 'blue');
  });

  test('has a clock that the test advances exactly', async () => {
    await using cluster = await openTestCluster();
    const start = cluster.clock.dateMs();
    let isOver = false;
    void cluster.clock.sleep(10_000).then(() => (isOver = true));
    await cluster.advance(9_999);
    assert.equal(isOver, false);
    await cluster.advance(1);
    assert.equal(isOver, true);
    assert.equal(cluster.clock.dateMs() - start, 10_000);
    await assert.rejects(cluster.clock.sleep(1, { signal: AbortSignal.abort() }), { name: 'AbortError' });
  });

  test('simulates time for the code in a process', async () => {
    await using cluster = await openTestCluster();
    const worker = cluster.startProcess('worker');
    const happened: string[] = [];
    const startMs = worker.run(() => Date.now());
    const note = (what: string): void => {
      happened.push(`${what} after ${Date.now() - startMs} ms`);
    };
    const late = worker.run(() => {
      setTimeout(note, 1_000, 'timeout');
      clearTimeout(setTimeout(note, 1_000, 'cancelled'));
      const interval = setInterval(note, 700, 'interval');
      AbortSignal.timeout(1_500).addEventListener('abort', () => note('signal'));
      void pause(2_000, 'pause').then((what) => {
        clearInterval(interval);
        note(`${what} until ${new Date().toISOString()}`);
      });
      return setTimeout(note, 10_000, 'late');
    });
    await cluster.advance(5_000);
    assert.deepEqual(happened, [
      'interval after 700 ms',
      'timeout after 1000 ms',
      'interval after 1400 ms',
      'signal after 1500 ms',
      `pause until ${new Date(startMs + 2_000).toISOString()} after 2000 ms`,
    ]);
    clearTimeout(late);
    worker.run(() => setTimeout(note, 1_000, 'dead'));
    cluster.kill(worker);
    await cluster.advance(20_000);
    assert.equal(happened.length, 5);
  });

  test('simulates the loops and pauses of node:timers/promises', async () => {
    await using cluster = await openTestCluster();
    const { clock } = cluster;
    const startMs = clock.nowMs();
    const seen = await cluster.member('n1').run(async () => {
      await scheduler.wait(1_000);
      const times: number[] = [];
      for await (const _ of ticks(500)) {
        times.push(clock.nowMs() - startMs);
        if (times.length === 3) break;
        await pause(200);
      }
      return times;
    });
    assert.deepEqual(seen, [1_500, 2_000, 2_500]);
  });

  test('simulates the date whatever a mock does, and leaves it alone elsewhere', async (context) => {
    await using cluster = await openTestCluster({ members: 1 });
    const member = cluster.member('n1');
    const { timers } = context.mock;
    timers.enable({ apis: ['Date'], now: 5 });
    assert.equal(
      member.run(() => Date.now()),
      Math.floor(member.clock.dateMs()),
    );
    timers.reset();
    assert.equal(
      member.run(() => new Date().getTime()),
      Math.floor(member.clock.dateMs()),
    );
    assert.equal(new Date().constructor, Date);
  });

  test('stands still on demand', async () => {
    await using cluster = await openTestCluster({ time: 'on-demand' });
    await cluster.client.put('color', 'blue');
    const nowMs = cluster.clock.nowMs();
    // Outside of `run`, timers are real.
    cluster.member('n1').run(() => undefined);
    await pause(20);
    assert.equal(cluster.clock.nowMs(), nowMs);
    const lock = await cluster.client.lock('job');
    const waiting = cluster.member('n2').client.lock('job');
    await lock.release();
    await cluster.until(() => waiting);
  });

  test('passes on demand while a call pauses, but not while background work does', async () => {
    await using cluster = await openTestCluster({ members: 1, time: 'on-demand' });
    const { client } = cluster.startProcess('worker');
    await Promise.all(['a', 'b', 'c'].map(async (key) => client.put(key, '1')));
    await client.register('worker', 'here', { onError: () => undefined });
    cluster.kill('n1');
    await assert.rejects(client.get('a'), { code: 'unavailable' });
    // An attempt to connect may still be under way.
    await pause(20);
    const nowMs = cluster.clock.nowMs();
    await pause(20);
    assert.equal(cluster.clock.nowMs(), nowMs);
  });

  test('knows logins', async () => {
    await using cluster = await openTestCluster({ members: 1 });
    await cluster.client.users.add('root', { password: 'secret' });
    await cluster.client.users.grantRole('root', 'root');
    await cluster.client.authentication.enable();
    await assert.rejects(cluster.client.get('color'), { code: 'unauthenticated' });
    const worker = cluster.startProcess('worker', { user: { name: 'root', password: 'secret' } });
    assert.equal(await worker.client.get('color'), null);
  });

  test('waits for a condition, but not for ever', async () => {
    await using cluster = await openTestCluster({ members: 1 });
    const { client, clock } = cluster;
    assert.equal(await cluster.until(() => clock.nowMs() > 5_000 && 'late'), 'late');
    void clock.sleep(2_000).then(async () => client.put('color', 'blue'));
    assert.equal((await cluster.until(async () => client.get('color'))).text(), 'blue');
    const never = /did not come true in 1000 ms of simulated time: \(\) => /;
    await assert.rejects(
      cluster.until(() => false, { withinMs: 1_000 }),
      never,
    );
    await assert.rejects(
      cluster.until(() => new Promise(() => undefined), { withinMs: 1_000 }),
      never,
    );
  });

  test('refuses what does not exist', async () => {
    await assert.rejects(openTestCluster({ members: 0 }), /members must be a whole number from 1 to 9/);
    await using cluster = await openTestCluster({ members: 1 });
    assert.throws(() => cluster.member('n2'), /there is no member n2; the members are n1/);
    assert.throws(() => cluster.kill('worker'), /there is no process worker; there are n1, test/);
    assert.throws(() => cluster.startProcess('n1'), /there is a process n1 already/);
    assert.throws(() => cluster.kill('test'), /the process test is that of the test itself/);
    await cluster.close();
    const closed = /the test cluster is closed/;
    await assert.rejects(cluster.advance(1), closed);
    await assert.rejects(
      cluster.until(() => true),
      closed,
    );
    await assert.rejects(cluster.restart('n1'), closed);
    assert.throws(() => cluster.startProcess('late'), closed);
  });
});

describe('a test with a cluster', () => {
  test('runs with several seeds, and tells the story if it fails', async () => {
    const seeds: number[] = [];
    const failing = withTestCluster({ members: 1, seed: 5, runs: 3 }, async ({ seed, client }) => {
      seeds.push(seed);
      await client.put('color', 'blue');
      assert(seed < 6, 'wrong color');
    });
    await assert.rejects(failing, (error: Error) => {
      assert.match(
        error.message,
        /^wrong color\n\nThe test cluster had the seed 6:\n[^]* asks n1: Put color: ok$/,
      );
      assert(error.cause instanceof assert.AssertionError);
      return true;
    });
    assert.deepEqual(seeds, [5, 6]);
  });
});

test('no option is ignored silently', async () => {
  const wrong = (value: unknown): never => value as never;
  const work = async (): Promise<void> => undefined;
  await assert.rejects(openTestCluster(wrong({ nodes: 5 })), /did you mean members/);
  await assert.rejects(openTestCluster(wrong({ time: 'manual' })), /one of automatic, on-demand/);
  await assert.rejects(withTestCluster(wrong({ numRuns: 5 }), work), /did you mean runs/);
  await assert.rejects(withTestCluster(wrong(work), wrong(undefined)), /withTestCluster\(\{\}, test\)/);
  await assert.rejects(openTestCluster(wrong({ colour: 'blue' })), /has no option colour/);
  await assert.rejects(openTestCluster(wrong({ runs: 2 })), /Only withTestCluster/);
  for (const runs of [0, Number.NaN, '3'])
    await assert.rejects(withTestCluster(wrong({ runs }), work), /runs must be a whole number/);
  await withTestCluster({ members: 1, runs: 1 }, async (cluster) => {
    await assert.rejects(cluster.until(work, wrong({ timeout: 1 })), /did you mean withinMs/);
    await assert.rejects(cluster.until(work, wrong(1_000)), /got a number/);
    await assert.rejects(cluster.until(work, { withinMs: Number.NaN }), /withinMs must be a number/);
    assert.throws(() => cluster.startProcess('a', wrong(work)), /process.run/);
    assert.throws(() => cluster.startProcess('a', wrong({ timeout: 1 })), /did you mean timeoutMs/);
    assert.throws(() => cluster.startProcess('a', wrong({ endpoints: 'n1:1' })), /simulates the network/);
    assert.throws(() => Reflect.apply(cluster.heal.bind(cluster), null, ['n1']), /one argument too many/);
    await assert.rejects(cluster.clock.sleep(1, wrong({ ref: false })), /has no option ref/);
    await cluster.startProcess('a', { timeoutMs: 1_000 }).client.get('key');
  });
});

test('a test cluster takes a value as large as a real one does', async () => {
  await using cluster = await openTestCluster({ seed: 1 });
  await cluster.client.put('large', 'x'.repeat(1_500_000));
  assert.equal((await cluster.client.get('large'))?.value.length, 1_500_000);
});
