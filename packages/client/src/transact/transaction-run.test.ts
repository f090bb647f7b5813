import assert from 'node:assert/strict';
import test from 'node:test';
import { startClient } from '../testing/start-client.ts';
import { QuorateError } from '../quorate-error.ts';
import { systemClock } from '../clock.ts';
import { ClusterTurn } from './cluster-turn.ts';

test('a refusal that is awaited only by a callback of forEach fails the transaction', async (context) => {
  const { client } = await startClient(context);
  const listeners = process.listeners('unhandledRejection');
  const logged = [];
  process.removeAllListeners('unhandledRejection').on('unhandledRejection', ({ code }) => logged.push(code));
  context.after(() => {
    process.removeAllListeners('unhandledRejection');
    for (const listener of listeners) process.on('unhandledRejection', listener);
  });
  const order = client.transact(async (tx) => {
    void ['ink'].map(async (item) => void (await tx.increment(item, -1, { min: 0 })));
    await tx.get('ink');
    await tx.increment('orders');
  });
  await assert.rejects(order, { code: 'out-of-bounds', key: 'ink' });
  assert.deepEqual([await client.get('orders'), logged], [null, ['out-of-bounds']]);
  assert.equal(process.listenerCount('unhandledRejection'), 1);
});

test('only an outage during the wait for a turn reaches the program', async () => {
  const reach = (code) => {
    const read = () => Promise.reject(new QuorateError(code, 'refused'));
    return new ClusterTurn({ settings: { clock: systemClock, timeoutMs: 5_000 }, read }).reach(
      [],
      {},
      () => true,
    );
  };
  for (const code of ['answer-too-large', 'too-many-operations', 'unimplemented', 'overloaded'])
    assert.equal(await reach(code), null);
  await assert.rejects(reach('unavailable'), { code: 'unavailable' });
});
