import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { systemClock } from '../clock.ts';
import { compare, exists, missing } from '../keys/compare.ts';
import type { KeyRange } from '../keys/key-range.ts';
import { operation } from '../keys/operation.ts';
import { QuorateClient } from '../quorate-client.ts';
import { SharedApi } from '../testing/shared-api.ts';
import { startClient } from '../testing/start-client.ts';

const closed = { code: 'client-closed' };
const hour = { ttlSeconds: 3_600 };

async function start(context: TestContext): Promise<QuorateClient> {
  const options = { clock: systemClock, timeoutMs: 600_000 };
  const { client, cluster } = await startClient(context, options, new SharedApi({ hasSessions: true }));
  for (const member of cluster.members) member.tellsWatches = true;
  return client;
}

const textOf = (key: Uint8Array): string => Buffer.from(key).toString('latin1');
const bytesOf = (text: string): Uint8Array => Buffer.from(text, 'latin1');

async function keysOf(
  client: QuorateClient,
  range: KeyRange = { prefix: '' },
  options = {},
): Promise<string[]> {
  return (await Array.fromAsync(client.range(range, options))).map(({ key }) => textOf(key));
}

test('every kind of write lands below the prefixes of all parents', async (context) => {
  const client = await start(context);
  const inner = client.namespace('a/').namespace('b/');
  assert.ok(inner instanceof QuorateClient);
  await Promise.all([inner.put('1', ''), inner.set('2', ''), inner.put('3', '', hour), inner.increment('4')]);
  await inner.putMany([['5', '']], { chunked: true });
  await inner.putIfMissing('6', '', hour);
  await inner.values('v/').put('7', 7);
  await inner.putMany(['8', '9'].map((key) => [key, '']));
  await Promise.all([inner.remove('8'), inner.delete('9'), inner.expire('1', 3_600)]);
  const names = ['1', '2', '3', '4', '5', '6', 'v/7'];
  assert.deepEqual(await keysOf(inner), names);
  assert.deepEqual(
    await keysOf(client),
    names.map((name) => `a/b/${name}`),
  );
  assert.notEqual(await client.ttl('a/b/1'), Infinity);
});

for (const [prefix, outside] of [
  ['a/', ['a', 'a/', 'a0']],
  ['a\xff', ['a\xfe\xff', 'a\xff', 'b']],
  ['\xff\xff', ['\xff', '\xff\xfe', '\xff\xff']],
] as const) {
  test(`open ranges stay inside the prefix ${JSON.stringify(prefix)}`, async (context) => {
    const client = await start(context);
    const inner = client.namespace(bytesOf(prefix));
    const inside = ['\0', 'm', '\xff', '\xff\xff'];
    await using watch = inner.watch({ prefix: '' }, { startRevision: 1 });
    await client.putMany(outside.map((key) => [bytesOf(key), '']));
    await inner.putMany(inside.map((key) => [bytesOf(key), '']));
    assert.deepEqual(await keysOf(inner, { prefix: '' }, { pageSize: 1 }), inside);
    assert.deepEqual(
      await keysOf(inner, { from: '' }, { pageSize: 1, order: 'descending' }),
      inside.toReversed(),
    );
    assert.deepEqual(await keysOf(inner, { prefix: bytesOf('\xff') }), inside.slice(2));
    assert.deepEqual(await keysOf(inner, { from: '', to: 'n' }), inside.slice(0, 2));
    assert.deepEqual(
      (await watch.batches().next()).value.events.map(({ key }) => textOf(key)),
      inside,
    );
    await assert.rejects(inner.put('', 'x'), { code: 'key-not-provided' });
    await assert.rejects(inner.delete(''), { code: 'key-not-provided' });
    assert.equal((await inner.deleteRange({ from: '' })).deleted, inside.length);
    assert.deepEqual(await keysOf(client), outside);
  });
}

test('results come back without the prefix', async (context) => {
  const client = await start(context);
  const shop = client.namespace('shop/');
  const lease = await shop.createLease(hour);
  const { revision } = await shop.put('a/1', '', { lease: lease.id });
  await client.put('other', '', { lease: lease.id });
  assert.deepEqual((await shop.leaseStatus(lease.id, { keys: true }))?.keys.map(textOf), ['a/1']);
  assert.deepEqual(
    (await shop.usage()).rows.map(({ prefixText }) => prefixText),
    ['a/'],
  );
  assert.equal((await shop.put('a/1', '', { previous: true })).previous?.keyText(), 'a/1');
  assert.equal((await shop.put('a/1', '', { previous: true, ...hour })).previous?.keyText(), 'a/1');
  await using watch = shop.watch('a/1', { startRevision: revision + 1, previous: true });
  const [event] = (await watch.batches().next()).value.events;
  assert.deepEqual([event.keyText(), event.previous.keyText()], ['a/1', 'a/1']);
  await shop.put('b', '');
  const success = [
    operation.get('b'),
    operation.put('b', '', { previous: true }),
    operation.delete('a/1', { previous: true }),
  ];
  const nested = operation.transaction({ conditions: [exists('b'), missing('other')], success });
  const [{ results }] = (await shop.transaction().if(missing('b')).else(nested).commit()).results;
  const entries = [results[0].items[0], results[1].previous, results[2].previous[0]];
  assert.deepEqual(
    entries.map((entry) => entry.keyText()),
    ['b', 'b', 'a/1'],
  );
  assert.equal((await shop.delete('b', { previous: true })).previous[0]?.keyText(), 'b');
});

test('one operation serves several namespaces', async (context) => {
  const client = await start(context);
  const [condition, put] = [compare({ prefix: '' }, 'version', '=', 0), operation.put('k', '')];
  for (const prefix of ['a/', 'b/'])
    await client.namespace(prefix).transaction().if(condition).then(put).commit();
  assert.deepEqual(await keysOf(client), ['a/k', 'b/k']);
});

test('writes to one key keep their order across a client and its namespaces', async (context) => {
  const client = await start(context);
  const [outer, inner] = [client.namespace('a/'), client.namespace('a/b/')];
  const slowly = {
    '~standard': { version: 1, vendor: 'test', validate: async (value) => setImmediate({ value }) },
  };
  await using watch = client.watch('a/b/k', { startRevision: 1 });
  await Promise.all([
    inner.values('', slowly).put('k', 1),
    client.put('a/b/k', '2'),
    outer.values<number>('b/').update('k', (value) => value + 1),
    inner.set('k', '4'),
    outer.increment('b/k'),
    inner.putMany([['k', '6']], { chunked: true }),
    client.put('a/b/k', '7'),
  ]);
  const values: string[] = [];
  for await (const event of watch) if (values.push(event.text()) === 7) break;
  assert.equal(values.join(''), '1234567');
});

test('what is held guards the transactions of the parent and of other namespaces', async (context) => {
  const client = await start(context);
  const clients = [client, client.namespace('a/'), client.namespace('b/').namespace('c/')];
  const judge = async (held): Promise<boolean[]> =>
    Promise.all(
      clients.map(async (each) => {
        const nested = operation.transaction({ conditions: [structuredClone(held)] });
        return (await each.transaction().if(held).then(nested).commit()).results[0]?.succeeded === true;
      }),
    );
  const lease = await client.grantLease(hour);
  const locks = await Promise.all(clients.map((each) => each.lock('door', { lease })));
  for (const lock of locks) {
    assert.equal(textOf(lock.key), `door/${lease.id.toString(16)}`);
    assert.deepEqual(await judge(lock.held), [true, true, true]);
    await lock.release();
    assert.deepEqual(await judge(lock.held), [false, false, false]);
  }
  const judged = Promise.withResolvers();
  await using _ = await clients[1].schedule('job', '0 0 1 1 *', async ({ held }) =>
    judged.resolve(await judge(held)),
  );
  await clients[1].jobs.runNow('job');
  assert.deepEqual(await judged.promise, [true, true, true]);
});

test('jobs of one name in two namespaces have a schedule each', async (context) => {
  const client = await start(context);
  const [shop, blog] = [client.namespace('shop/'), client.namespace('blog/')];
  await using _shop = await shop.schedule('cleanup', '0 0 1 1 *', () => undefined);
  await using _blog = await blog.schedule('cleanup', '0 0 1 2 *', () => undefined);
  const listed = await Promise.all([shop, blog, client].map((each) => each.jobs.list()));
  assert.deepEqual(
    listed.map((jobs) => jobs.map(({ expression }) => expression)),
    [['0 0 1 1 *'], ['0 0 1 2 *'], []],
  );
});

test('the permissions of roles are given and shown within the namespace', async (context) => {
  const client = await start(context);
  const shop = client.namespace('shop/');
  await shop.roles.add('r');
  await shop.roles.grantPermission('r', 'write', { prefix: 'a/' });
  assert.equal(textOf((await client.roles.permissions('r'))[0].range.prefix), 'shop/a/');
  for (const range of [
    { prefix: 's' },
    { prefix: 'blog/' },
    { from: 'shop0' },
    { key: 'shop/' },
    { from: 'a', to: 'shop/' },
  ])
    await client.roles.grantPermission('r', 'read', range);
  const seen = async (): Promise<string[]> =>
    (await shop.roles.permissions('r')).map(({ access, range }) => `${access} ${textOf(range.prefix)}`);
  assert.deepEqual(await seen(), ['read ', 'write a/']);
  await shop.roles.revokePermission('r', { prefix: 'a/' });
  assert.deepEqual(await seen(), ['read ']);
});

test('closing a namespace ends what it and its own namespaces have started, and nothing else', async (context) => {
  const client = await start(context);
  const [outer, sibling] = [client.namespace('a/'), client.namespace('a/')];
  const inner = outer.namespace('b/');
  const [lease, kept] = [await inner.grantLease(hour), await sibling.grantLease(hour)];
  const live = await inner.live('k');
  const running = Promise.withResolvers<AbortSignal>();
  const job = await inner.schedule('job', '0 0 1 1 *', ({ signal }) => {
    running.resolve(signal);
    return new Promise((resolve) => signal.addEventListener('abort', resolve));
  });
  await inner.jobs.runNow('job');
  const run = await running.promise;
  await client.lock('a/b/door', hour);
  await using queue = sibling.watch({ prefix: 'b/door/' }, { startRevision: 1 });
  const events = queue[Symbol.asyncIterator]();
  const ends = [inner.lock('door', { lease: kept }), Array.fromAsync(inner.watch('k'))].map((each) =>
    assert.rejects(each, closed),
  );
  await events.next();
  await events.next();
  const written = inner.put('last', '');
  await outer.close();
  assert.notEqual(await Promise.race([written, Promise.resolve('pending')]), 'pending');
  await Promise.all([...ends, Array.fromAsync(live), job.close()]);
  assert.deepEqual([lease.lost.aborted, run.aborted, kept.lost.aborted], [true, true, false]);
  // The candidate has left the queue, although its lease goes on.
  assert.equal((await events.next()).value.type, 'delete');
  for (const call of [
    inner.get('k'),
    outer.put('k', ''),
    inner.set('k', ''),
    outer.namespace('c/').members(),
  ])
    await assert.rejects(call, closed);
  const ended = assert.rejects(events.next(), closed);
  await client.close();
  await ended;
  assert.equal(kept.lost.aborted, true);
  await assert.rejects(sibling.get('k'), closed);
});

test('a namespace that was used and never closed is garbage', async (context) => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc');
  const client = await start(context);
  const use = async (): Promise<WeakRef<object>> => {
    const tenant = client.namespace('tenant/');
    const { revision } = await tenant.put('k', '1');
    await tenant.values('').update('k', () => 2);
    await tenant.lock('door', () => undefined, hour);
    for await (const _ of tenant.watch('k', { startRevision: revision })) break;
    return new WeakRef(tenant);
  };
  const tenant = await use();
  await client.get('k');
  await setImmediate();
  collect();
  assert.equal(tenant.deref(), undefined);
});

test('a prefix is copied, and must be given', async (context) => {
  const client = await start(context);
  const prefix = Buffer.from('a/');
  const inner = client.namespace(prefix);
  prefix.fill('x');
  await inner.namespace('').put('k', '');
  assert.deepEqual(await keysOf(client), ['a/k']);
  for (const wrong of [undefined, 7, { prefix: 'a/' }])
    assert.throws(() => client.namespace(wrong), {
      code: 'invalid-argument',
      message: /prefix of a namespace/,
    });
});

test('a namespace and a view refuse a prefix that ends in a letter or a digit of any script', async (context) => {
  const client = await start(context);
  for (const method of ['namespace', 'values']) {
    for (const prefix of ['tenant:1', 'a/b', 'caf\u00e9', 'cafe\u0301', 'हिंदी', '用户', 't٣', '𠮷'])
      assert.throws(() => client[method](prefix), {
        code: 'invalid-argument',
        message: /To keep the keys.*Buffer\.from.*separator.*hides the stored keys.*different locks/,
      });
    for (const prefix of ['', 'a/', 'a:', 'a_', 'a-', 'a.', '{a}', 'a\0', 'a\n', '用户：', '\u2764\ufe0f'])
      await client.namespace('free/')[method](prefix).put('k', '1');
  }
});

test('the code that the refusal of a prefix shows reaches the stored keys', async (context) => {
  const client = await start(context);
  const schema = { '~standard': { version: 1, validate: (value) => ({ value: Math.abs(value) }) } };
  const advised = (refused) => {
    try {
      refused();
    } catch ({ message }) {
      return runInNewContext(/write (.*?)\. If/.exec(message)[1], { client, schema, Buffer });
    }
    assert.fail('the prefix is accepted');
  };
  await client.put('"é1/a', '-1');
  assert.equal((await advised(() => client.namespace('"é1')).get('/a')).text(), '-1');
  assert.equal(await advised(() => client.values('"é1')).get('/a'), -1);
  const view = advised(() => client.values('"é1', schema));
  await client.transact(async (tx) => {
    for await (const { key, value } of view.in(tx).list()) await view.in(tx).put(key, value + 1);
  });
  assert.equal((await client.get('"é1/a')).text(), '2');
});

test('the constructor refuses a prefix, and names the method', async () => {
  const open = (name) => new QuorateClient({ endpoints: '127.0.0.1:1', [name]: 'staging/' });
  for (const name of ['prefix', 'namespace', 'keyPrefix'])
    assert.throws(() => open(name), { code: 'invalid-argument', message: /\.namespace\(prefix\)/ });
});
