import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTestCluster } from 'quorate/testing';
import { QuorateThrottlerStorage, type ThrottlerRecord } from './nestjs-throttler.ts';

const hourMs = 3_600_000;

test('windows, blocks and names are kept apart', async (context) => {
  await using cluster = await openTestCluster({ members: 1 });
  const storage = new QuorateThrottlerStorage({ client: cluster.client });
  const startMs = Date.now();
  let nowMs = startMs;
  context.mock.method(Date, 'now', () => nowMs);
  // Each throttler admits two requests in ten hours. The name of each is its block in hours.
  for (const [hour, key, block, totalHits, isBlocked, hoursLeft] of [
    [0, 'ada', 0, 1, false, 10],
    [0, 'ada', 2, 1, false, 10],
    [0, 'ada', 20, 1, false, 10],
    [1, 'ada', 0, 2, false, 9],
    [1, 'ada', 2, 2, false, 9],
    [1, 'ada', 20, 2, false, 9],
    [1, 'grace', 20, 1, false, 10],
    [2, 'ada', 0, 3, true, 8],
    [2, 'ada', 2, 3, true, 2],
    [2, 'ada', 20, 3, true, 20],
    [3, 'ada', 2, 4, true, 1],
    [4, 'ada', 2, 1, false, 10],
    [10, 'ada', 0, 1, false, 10],
    [11, 'grace', 20, 1, false, 10],
    [21, 'ada', 20, 4, true, 1],
    [22, 'ada', 20, 1, false, 10],
  ] as const) {
    nowMs = startMs + hour * hourMs;
    const seconds = hoursLeft * 3_600;
    assert.deepEqual(
      await storage.increment(key, 10 * hourMs, 2, block * hourMs, String(block)),
      { totalHits, isBlocked, timeToExpire: seconds, timeToBlockExpire: seconds },
      `${key} in hour ${hour}, with a block of ${block}`,
    );
  }
  assert.ok(((await cluster.client.ttl('throttler/20/ada')) ?? Infinity) <= 10 * 3_600 + 1);
});

test('concurrent requests share one limit below the prefix, and a blocked one writes nothing', async () => {
  await using cluster = await openTestCluster({ members: 3 });
  const storages = cluster.members.map(
    ({ client }) => new QuorateThrottlerStorage({ client, prefix: 'own/' }),
  );
  const records = await Promise.all(
    [...storages, ...storages].map((storage) => storage.increment('ada', hourMs, 4, hourMs, 'default')),
  );
  assert.equal(records.filter(({ isBlocked }) => !isBlocked).length, 4);
  const stored = await cluster.client.values<object>('own/default/').get('ada');
  assert.match(JSON.stringify(stored), /^{"hits":5,"endMs":\d+,"isBlocked":true}$/);
});

test('numbers may be text, and other text or the call of an old throttler is refused', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const storage = new QuorateThrottlerStorage({ client: cluster.client });
  const increment = storage.increment.bind(storage) as (...values: unknown[]) => Promise<object>;
  await increment('ada', '3600000', '1', '7200000', 'default');
  assert.deepEqual(await increment('ada', '3600000', '1', '7200000', 'default'), {
    totalHits: 2,
    isBlocked: true,
    timeToExpire: 7_200,
    timeToBlockExpire: 7_200,
  });
  await assert.rejects(increment('ada', hourMs, 'many', 0, 'default'), /limit must be a number/);
  await assert.rejects(increment('ada', hourMs), /needs @nestjs\/throttler 6/);
  assert.throws(() => new QuorateThrottlerStorage({} as never), /`client` is missing/);
});

test('a busy caller gets exact counts from few commits, also in several processes', async () => {
  await using cluster = await openTestCluster({ members: 3 });
  const storages = cluster.members.map(({ client }) => new QuorateThrottlerStorage({ client }));
  const records: Promise<ThrottlerRecord>[] = [];
  for (let wave = 0; wave < 4; wave += 1) {
    for (const storage of storages)
      for (let n = 0; n < 25; n += 1) records.push(storage.increment('ada', hourMs, 1_000, 0, 'default'));
    await cluster.clock.sleep(1);
  }
  assert.deepEqual(
    (await Promise.all(records)).map(({ totalHits }) => totalHits).sort((a, b) => a - b),
    records.map((_, index) => index + 1),
  );
  const stored = await cluster.client.get('throttler/default/ada');
  assert.match(stored?.text() ?? '', /^{"hits":300,/);
  assert.ok((stored?.version ?? Infinity) <= 4 * storages.length);
});

test('concurrent requests with different options get the answers of consecutive ones', async (context) => {
  await using cluster = await openTestCluster({ members: 1 });
  context.mock.method(Date, 'now', () => hourMs);
  const storage = new QuorateThrottlerStorage({ client: cluster.client });
  const requests = [
    [0, 5, 0],
    [Infinity, 5, 0],
    [hourMs, 5, 0],
    [2 * hourMs, 1, 0],
    [2 * hourMs, 1, 3 * hourMs],
    [hourMs, 1, hourMs],
    [hourMs, 9, 0],
  ] as const;
  const answer = async (key: string, [ttlMs, limit, blockMs]: (typeof requests)[number]) =>
    storage.increment(key, ttlMs, limit, blockMs, 'default');
  const consecutive = [];
  for (const request of requests) consecutive.push(await answer('ada', request));
  assert.deepEqual(
    consecutive.map((each) => each.totalHits),
    [1, 1, 2, 3, 3, 4, 4],
  );
  assert.deepEqual(await Promise.all(requests.map(async (request) => answer('bob', request))), consecutive);
  const counts = cluster.client.values<object>('throttler/default/');
  assert.deepEqual(await counts.get('bob'), await counts.get('ada'));
});

test("a caller's backlog leaves room for the client's other calls", async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster.startProcess('service', { callsMax: 4, queuedCallsMax: 4 });
  const storage = new QuorateThrottlerStorage({ client });
  const increment = async (key: string) => storage.increment(key, hourMs, 1_000, 0, 'default');
  const flood = Array.from({ length: 100 }, async () => increment('ada'));
  await Promise.all([...flood, increment('bob'), client.values<number>('other/').update('key', () => 1)]);
  assert.equal((await increment('ada')).totalHits, 101);
});

test('a block outlasts the window, whatever the limits of the requests and however long it is', async (context) => {
  await using cluster = await openTestCluster({ members: 1 });
  const storage = new QuorateThrottlerStorage({ client: cluster.client });
  let nowMs = Date.now();
  context.mock.method(Date, 'now', () => nowMs);
  for (const [key, limits, blockMs] of [
    ['lowered', [10, 10, 10, 1], 5 * hourMs],
    ['fractional', [2.5, 2.5, 2.5], 5 * hourMs],
    ['zero', [0], 5 * hourMs],
    ['very long', [1, 1], Number.MAX_SAFE_INTEGER],
    ['endless', [1, 1], Infinity],
  ] as const) {
    const isBlocked = async (limit: number) =>
      (await storage.increment(key, hourMs, limit, blockMs, 'default')).isBlocked;
    for (const [index, limit] of limits.entries())
      assert.equal(await isBlocked(limit), index === limits.length - 1, key);
    nowMs += 4 * hourMs;
    assert.equal(await isBlocked(100), true, key);
    nowMs += hourMs;
    assert.equal(await isBlocked(100), blockMs > 5 * hourMs, key);
  }
});

test('a count and a block that 1.1.0 stored keep their ends', async (context) => {
  await using cluster = await openTestCluster({ members: 1 });
  context.mock.method(Date, 'now', () => hourMs);
  const storage = new QuorateThrottlerStorage({ client: cluster.client });
  for (const [hits, isBlocked, hoursLeft] of [
    [1, false, 2],
    [2, true, 9],
    [3, true, 2],
  ] as const) {
    await cluster.client.put('throttler/default/ada', JSON.stringify({ hits, endMs: 3 * hourMs }));
    const record = await storage.increment('ada', 5 * hourMs, 2, 9 * hourMs, 'default');
    assert.deepEqual([record.isBlocked, record.timeToBlockExpire], [isBlocked, hoursLeft * 3_600]);
  }
});
