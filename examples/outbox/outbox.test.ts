import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withTestCluster } from 'quorate/testing';
import { placeOrder, startRelay } from './outbox.ts';

const options = { members: 3, seed: 1, runs: 3 };

test('every order is announced, in order, although the relay dies after sending', async () => {
  await withTestCluster(options, async (cluster) => {
    const sent: string[] = [];
    for (const name of ['first', 'second']) {
      const relay = cluster.startProcess(name);
      const send = async ({ id }: { readonly id: string }): Promise<void> => {
        sent.push(id);
        if (sent.length === 2) cluster.kill(relay);
      };
      await relay.run(() => startRelay(relay.client, send));
    }
    for (const order of ['c', 'b', 'a']) assert.equal(await placeOrder(cluster.client, order, 'tea'), true);
    await cluster.until(async () => (await cluster.client.count({ prefix: 'outbox/' })) === 0);
    assert.deepEqual(sent, ['outbox/c', 'outbox/b', 'outbox/b', 'outbox/a']);
  });
});

test('an order that is placed twice is announced once, also if the receiver fails at first', async () => {
  await withTestCluster(options, async (cluster) => {
    const { client } = cluster;
    const sent: string[] = [];
    const errors: unknown[] = [];
    const send = async ({ text }: { readonly text: string }): Promise<void> => {
      if (errors.length < 3) throw new Error('the receiver is down');
      sent.push(text);
    };
    const relay = await startRelay(client, send, { onError: (error) => errors.push(error) });
    const placed = await Promise.all([placeOrder(client, '1', 'tea'), placeOrder(client, '1', 'tea')]);
    assert.deepEqual(new Set(placed), new Set([false, true]));
    await cluster.until(async () => (await client.count({ prefix: 'outbox/' })) === 0);
    assert.deepEqual(sent, ['tea was ordered']);
    await relay.close();
  });
});
