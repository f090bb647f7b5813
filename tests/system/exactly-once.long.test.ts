import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compare, operation } from '@quorate/client';
import { TestCluster } from './harness/test-cluster.ts';

/** How often the leader is killed. */
const killings = 3;
const writers = 8;
/** They all call `increment` on one key. */
const callers = 1_000;

test('increments that are retried while leaders are killed take effect once', async () => {
  await using cluster = await TestCluster.start({});
  const { client } = cluster;
  const names = Array.from({ length: writers }, (_, number) => `counter/${number}`);
  for (const name of names) await client.put(name, '0');
  const options = { timeoutMs: 600_000 };
  let isOver = false;

  /** Counts without reading, so that an increment whose retry took effect again would fail the next one. */
  const count = async (name: string): Promise<number> => {
    for (let value = 0; ; value += 1) {
      if (isOver) return value;
      const { succeeded } = await client
        .transaction()
        .if(compare(name, 'value', '=', String(value)))
        .then(operation.put(name, String(value + 1)))
        .commit(options);
      assert(succeeded, `${name} is ${value} before it is incremented again`);
    }
  };
  const sums: number[] = [];
  const increment = async (): Promise<void> => {
    for (;;) {
      sums.push(await client.increment('shared', 1, options));
      if (isOver) return;
    }
  };
  const counting = names.map(count);
  const incrementing = Promise.all(Array.from({ length: callers }, increment));
  for (let killing = 0; killing < killings; killing += 1) {
    const leader = await cluster.leader();
    const before = await client.get('counter/0', options);
    await leader.kill();
    while ((await client.get('counter/0', options))?.text() === before?.text())
      await client.get('a', options);
    leader.start();
  }
  isOver = true;
  for (const [number, value] of (await Promise.all(counting)).entries()) {
    const found = await client.get(`counter/${number}`, options);
    assert.deepEqual([found?.text(), found?.version], [String(value), value + 1]);
  }
  await incrementing;
  assert.equal((await client.get('shared', options))?.text(), String(sums.length));
  assert(
    sums.toSorted((a, b) => a - b).every((sum, index) => sum === index + 1),
    'each sum is given once',
  );
});
