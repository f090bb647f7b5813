import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as immediate } from 'node:timers/promises';
import { QuorateError } from '@quorate/client';
import { ReadGate } from './read-gate.ts';

/** Starts `count` queries that the test settles by hand. Each weighs half of the gate's limit, so two run at once. */
function start(count: number, gate = new ReadGate('reject')) {
  const running: PromiseWithResolvers<number>[] = [];
  const query = async () => {
    const result = Promise.withResolvers<number>();
    running.push(result);
    return result.promise;
  };
  const outcomes = Promise.allSettled(Array.from({ length: count }, async () => gate.run(() => 128, query)));
  return { gate, running, outcomes };
}

test('queries beyond the weight wait in order, also for one that fails', async () => {
  const { running, outcomes } = start(4);
  await immediate();
  assert.equal(running.length, 2);
  running[0]?.reject(new Error('damaged'));
  await immediate();
  assert.equal(running.length, 3);
  for (const index of [1, 2, 3]) {
    running[index]?.resolve(index);
    await immediate();
  }
  assert.deepEqual(
    (await outcomes).map((outcome) => (outcome.status === 'fulfilled' ? outcome.value : 'failed')),
    ['failed', 1, 2, 3],
  );
});

test('an outage rejects the queries that have waited through it, but no later ones', async () => {
  const { gate, running, outcomes } = start(100);
  await immediate();
  const later = start(1, gate);
  for (const query of running) query.reject(new QuorateError('deadline-exceeded', 'no answer'));
  assert.equal((await outcomes).filter(({ status }) => status === 'rejected').length, 100);
  await immediate();
  assert.deepEqual([running.length, later.running.length], [2, 1]);
});

for (const inOutage of ['reject', 'wait'] as const) {
  test(
    inOutage === 'wait'
      ? 'a gate that waits rejects no query for another'
      : 'a timeout beside a success is no outage',
    async () => {
      const { running } = start(5, new ReadGate(inOutage));
      await immediate();
      if (inOutage === 'reject') running[1]?.resolve(1);
      await immediate();
      const before = running.length;
      running[0]?.reject(new QuorateError('deadline-exceeded', 'no answer'));
      await immediate();
      assert.equal(running.length, before + 1);
    },
  );
}
