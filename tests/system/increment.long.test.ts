import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { operation } from '@quorate/client';
import { TestCluster } from './harness/test-cluster.ts';

const callers = 1_000;
const killings = 2;
const options = { timeoutMs: 600_000 };

test('a thousand callers increment one key while leaders are killed, and the count is exact', async () => {
  await using cluster = await TestCluster.start({});
  const { client } = cluster;
  const sums: number[] = [];
  let isOver = false;
  const count = async (): Promise<void> => {
    for (;;) {
      sums.push(await client.increment('count', 1, options));
      if (isOver) return;
    }
  };
  const awaitProgress = async (): Promise<void> => {
    const target = sums.length + 2 * callers;
    while (sums.length < target) await Promise.race([counting, setTimeout(10)]);
  };
  const counting = Promise.all(Array.from({ length: callers }, count));
  for (let killing = 0; killing < killings; killing += 1) {
    await awaitProgress();
    const leader = await cluster.leader();
    await leader.kill();
    await awaitProgress();
    leader.start();
  }
  isOver = true;
  await counting;
  assert.equal((await client.get('count', options))?.text(), String(sums.length));
  assert(
    sums.toSorted((a, b) => a - b).every((sum, index) => sum === index + 1),
    'each sum is given once',
  );

  await assert.rejects(client.increment('count', 1, { max: 5, ...options }), {
    code: 'out-of-bounds',
    outcome: 'none',
  });
  await assert.rejects(client.increment('count', Number.MAX_SAFE_INTEGER, options), { code: 'overflow' });
  await client
    .transaction()
    .then(
      operation.increment('brief/count', 1, { ttlSeconds: 1 }),
      operation.put('brief/put', '', { ttlSeconds: 1 }),
    )
    .commit(options);
  await client.put('text', 'a', options);
  await assert.rejects(client.increment('text', 1, options), { code: 'not-a-number' });
  // The leader must learn of the leases that a transaction grants.
  while ((await client.count({ prefix: 'brief/' }, options)) > 0) await setTimeout(100);
});
