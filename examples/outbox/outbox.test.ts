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

test('messages that are always refused block no later ones, and stay in the outbox', async () => {
  await withTestCluster({ members: 1, seed: 1 }, async (cluster) => {
    const { client } = cluster;
    const sent: string[] = [];
    const send = async ({ id, text }: { readonly id: string; readonly text: string }): Promise<void> => {
      if (text.startsWith('poison')) throw new Error('the receiver refuses this message');
      sent.push(id);
    };
    // They fill more than one page.
    for (let order = 0; order < 101; order++) await placeOrder(client, `refused-${order}`, 'poison');
    for (const order of ['b', 'a']) await placeOrder(client, order, 'tea');
    const errors = new Set<string>();
    const relay = cluster.startProcess('relay');
    await relay.run(() => startRelay(relay.client, send, { onError: (error) => errors.add(String(error)) }));
    await cluster.until(() => sent.length === 2);
    await placeOrder(client, 'later', 'tea');
    await cluster.until(async () => (await client.count({ prefix: 'outbox/' })) === 101);
    assert.deepEqual(sent, ['outbox/b', 'outbox/a', 'outbox/later']);
    assert.deepEqual([...errors], ['Error: the receiver refuses this message']);
  });
});

test('a short failure of the receiver keeps the order', async () => {
  await withTestCluster(options, async (cluster) => {
    const sent: string[] = [];
    const errors: unknown[] = [];
    const send = async ({ id }: { readonly id: string }): Promise<void> => {
      if (errors.length < 2) throw new Error('the receiver is down');
      sent.push(id);
    };
    for (const order of ['c', 'b', 'a']) await placeOrder(cluster.client, order, 'tea');
    const relay = await startRelay(cluster.client, send, { onError: (error) => errors.push(error) });
    await cluster.until(() => sent.length === 3);
    await relay.close();
    assert.deepEqual(sent, ['outbox/c', 'outbox/b', 'outbox/a']);
  });
});
