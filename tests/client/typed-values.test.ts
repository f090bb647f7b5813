import assert from 'node:assert/strict';
import test from 'node:test';
import { inspect } from 'node:util';
import { openTestCluster } from 'quorate/testing';
import * as valibot from 'valibot';
import { z } from 'zod';

/** Both are asynchronous, and turn a text into upper case. */
const isAllowed = async (text: string): Promise<boolean> => text !== 'taken';
const schemas = {
  zod: z.object({ name: z.string().refine(isAllowed).toUpperCase() }),
  valibot: valibot.objectAsync({
    name: valibot.pipeAsync(valibot.string(), valibot.checkAsync(isAllowed), valibot.toUpperCase()),
  }),
};

for (const [library, schema] of Object.entries(schemas)) {
  test(`a schema of ${library} checks writes and reads, and a bad value ends no watch`, async () => {
    await using cluster = await openTestCluster({ members: 1 });
    const { client } = cluster;
    const users = client.values('users/', schema);
    const { revision } = await users.put('a', { name: 'Ada' });
    assert.deepEqual([await users.get('a'), await users.get('none')], [{ name: 'ADA' }, undefined]);
    const refusal = {
      code: 'invalid-value',
      key: 'users/a',
      message: /"users\/a" does not fit the schema: name: /,
    };
    await assert.rejects(users.put('a', { name: 'taken' }), refusal);
    await using live = await users.live('a');

    await client.put('users/a', '{"name":7}');
    await client.put('users/b', '{');
    await assert.rejects(users.get('a'), refusal);
    await assert.rejects(users.live('a'), refusal);
    await assert.rejects(users.get('b'), { key: 'users/b', message: /is not JSON/ });
    await assert.rejects(Array.fromAsync(users.list()), refusal);
    await cluster.until(() => live.errors.length === 1);
    assert.match(inspect(live), /^Live \{\s+current: \{ name: 'ADA' \}/);

    const repaired = await users.put('a', { name: 'Grace' });
    await cluster.until(() => live.current?.name === 'GRACE' && live.errors.length === 0);
    const skipped: unknown[] = [];
    const listed = await Array.fromAsync(users.list({ onInvalid: ({ key }) => skipped.push(key) }));
    assert.deepEqual(
      [listed, skipped],
      [[{ key: 'a', value: { name: 'GRACE' }, revision: repaired.revision }], ['users/b']],
    );
    assert.deepEqual([await users.delete('b'), await users.delete('b')], [true, false]);
    const events: string[] = [];
    for await (const { type, key } of users.watch({ startRevision: revision })) {
      if (events.push(`${type} ${key}`) === 5) break;
    }
    assert.deepEqual(events, ['put a', 'invalid a', 'invalid b', 'put a', 'delete b']);
  });
}

test('what is no schema, or would not come back from JSON, is refused', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  assert.throws(() => client.values('a/', { schema: z.string() } as never), { code: 'invalid-argument' });
  for (const value of [undefined, 1n, { n: Number.NaN }, [new Map()], new Set(), Promise.resolve(1)])
    await assert.rejects(client.values('a/').put('k', value), { code: 'invalid-value' });
  await assert.rejects(client.values('a/', z.date()).put('k', new Date()), { code: 'invalid-value' });
  await assert.rejects(
    client.values('a/').update('k', () => undefined),
    { message: /returned undefined/ },
  );
  assert.equal(await client.count({ prefix: '' }), 0);
  assert.throws(() => client.values('a/').list({ prefix: 'b' } as never), { message: /longer prefix/ });
  const watch = client.values('a/').watch();
  const events = Array.fromAsync(watch);
  await watch.close();
  assert.deepEqual(await events, []);
});

test('updates lose nothing, keep the lease, and conflict only with other clients', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const { lease } = await client.values('n/').put('k', 0, { ttlSeconds: 3_600 });
  let runs = 0;
  const addOne = (count = 0): number => {
    runs += 1;
    return count + 1;
  };
  const add = async (by = client): Promise<number[]> =>
    Promise.all(Array.from({ length: 5 }, () => by.values<number>('n/').update('k', addOne)));
  assert.deepEqual([await add(), runs], [[1, 2, 3, 4, 5], 5]);
  await Promise.all([add(), add(cluster.startProcess('other').client)]);
  const entry = await client.get('n/k');
  assert.deepEqual([entry?.text(), entry?.lease], ['15', lease]);
});

test('an update that cannot succeed ends, and the next one runs', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const values = client.values<number>('');
  const disturbed = async (): Promise<number> => (await client.put('k', '1')).revision;
  await assert.rejects(values.update('k', disturbed, { attemptsMax: 3 }), { code: 'conflict', key: 'k' });
  assert.equal((await client.get('k'))?.version, 2);
  const nested = values.update('k', () => values.update('k', () => 5, { timeoutMs: 100 }));
  const next = values.update('k', (count = 0) => count + 1);
  const cancelled = values.update('k', () => 9, { signal: AbortSignal.abort() });
  await assert.rejects(cancelled, { code: 'cancelled' });
  await assert.rejects(nested, { code: 'deadline-exceeded' });
  assert.equal(await next, 2);
});

test('expire and ttl of a view use its prefix, and leave the value as it is', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const cents = z.number().transform((euros) => euros * 100);
  const holds = cluster.client.namespace('shop/').values('holds/', z.object({ cents }));
  assert.deepEqual([await holds.ttl('a'), await holds.expire('a', 3_600)], [null, false]);
  await cluster.client.put('shop/holds/a', '{"cents":12.5}');
  assert.deepEqual([await holds.ttl('a'), await holds.expire('a', 3_600)], [Infinity, true]);
  assert(Number.isFinite(await holds.ttl('a')));
  const { lease } = (await cluster.client.get('shop/holds/a')) ?? assert.fail();
  assert.equal((await cluster.client.leaseStatus(lease))?.ttlSeconds, 3_600);
  assert.equal(await holds.expire('a', Infinity), true);
  assert.deepEqual([await holds.ttl('a'), await holds.get('a')], [Infinity, { cents: 1_250 }]);
  await assert.rejects(holds.expire('a', 60, { NX: true } as never), { code: 'invalid-argument' });
});

test('a view counts what it lists: values with leases too, but no locks and no other prefix', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const orders = client.values('orders/', z.string());
  assert.equal(await orders.count(), 0);
  const { id } = await client.grantLease({ ttlSeconds: 3_600 });
  await Promise.all([
    orders.put('a', 'x'),
    orders.put('b', 'x', { ttlSeconds: 3_600 }),
    client.put('orders2', 'x'),
  ]);
  assert.equal(await orders.count(), 2);
  const { revision } = await orders.put(id.toString(16), 'a registration', { lease: id });
  await client.lock('orders/a', { ttlSeconds: 3_600 });
  await orders.put('c', 'x');
  assert.deepEqual([await orders.count(), (await Array.fromAsync(orders.list())).length], [4, 4]);
  assert.equal(await orders.count({ revision }), 3);
});

test('a view refuses every option that a call does not honour', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const view = client.values('v/');
  await view.put('k', 1);
  await using live = await view.live('k');
  const calls: ((options: never) => unknown)[] = [
    (options) => client.values('v/', undefined, options),
    (options) => view.get('k', options),
    (options) => view.getEntry('k', options),
    (options) => view.getMany(['k'], options),
    (options) => view.put('k', 2, options),
    (options) => view.putIfMissing('new', 2, options),
    (options) => view.update('k', () => 2, options),
    (options) => view.delete('k', options),
    (options) => view.ttl('k', options),
    (options) => view.expire('k', 60, options),
    (options) => view.list(options),
    (options) => view.count(options),
    (options) => view.watch(options),
    (options) => view.live('k', options),
    (options) => view.liveMap(options),
    (options) => live.waitForRevision(1, options),
    (options) => client.transact((tx) => view.in(tx).put('k', 2, options)),
    (options) => client.transact((tx) => view.in(tx).delete('k', options)),
    (options) => client.transact((tx) => view.in(tx).list(options)),
  ];
  const guards = [undefined, null, false, Number.NaN, '2'].flatMap((value) => [
    { ifRevision: value },
    { held: value },
  ]);
  const others = [
    { prefix: 'a' },
    { dryRun: true },
    { ifRevison: 1 },
    { onInvalid: 'skip' },
    { keepLease: 'no' },
  ];
  for (const call of calls) {
    for (const options of [...guards, ...others]) {
      const [name] = Object.keys(options);
      const refusal = { code: 'invalid-argument', message: new RegExp(name) };
      await assert.rejects(
        async () => call(options as never),
        refusal,
        `${String(call)} with ${inspect(options)}`,
      );
    }
  }
  await assert.rejects(view.count({ after: 'k' } as never), { message: /counts the whole view/ });
  assert.deepEqual([(await client.get('v/k'))?.version, await view.count()], [1, 1]);
});
