import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTestCluster } from 'quorate/testing';
import { QuorateThrottlerStorage } from './nestjs-throttler.ts';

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
  assert.match(JSON.stringify(stored), /^{"hits":5,"endMs":\d+}$/);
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
