import assert from 'node:assert/strict';
import test from 'node:test';
import { compare } from 'quorate';
import { openTestCluster } from 'quorate/testing';
import { z } from 'zod';

const keysOf = async (entries): Promise<string[]> => (await Array.fromAsync(entries)).map(({ key }) => key);
const stored = async (client): Promise<string[]> =>
  (await Array.fromAsync(client.range({ prefix: '' }))).map((each) => `${each.keyText()}=${each.text()}`);

test("views of several namespaces write in one transaction of any ancestor, and see each other's writes", async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const tenants = client.namespace('t/');
  const [a, b] = ['a/', 'b/'].map((name) => tenants.namespace(name).values('n/'));
  for (const [owner, path] of [
    [client, 't/'],
    [client.namespace(''), 't/'],
    [tenants, ''],
    [client.namespace('t/'), ''],
  ] as const) {
    await client.deleteRange({ prefix: '' });
    await a.put('x', 1);
    const { revision } = await b.put('gone', 0);
    await owner.transact(async (tx) => {
      await b.in(tx).put('x', (await a.in(tx).get('x')) + 1, { ttlSeconds: 3600, ifRevision: 0 });
      b.in(tx).delete('gone', { ifRevision: revision });
      tx.put(`${path}a/n/y`, '3');
      assert.equal((await tx.get(`${path}b/n/x`)).text(), '2');
      assert.equal(await a.in(tx).get('y'), 3);
    });
    assert.deepEqual(await stored(client), ['t/a/n/x=1', 't/a/n/y=3', 't/b/n/x=2']);
    assert.notEqual((await client.get('t/b/n/x')).lease, 0n);
  }
});

test("a list in a parent's transaction gives what it gives outside, whatever bytes the prefix has", async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  for (const prefix of ['t/', 'ü/', Buffer.of(0xc3), Buffer.of(0xff, 0xff), Buffer.of(0)]) {
    for (const viewPrefix of ['', 'é/']) {
      await client.deleteRange({ prefix: '' });
      await client.putMany([prefix, 'a', 't0', 'ą', Buffer.of(0xff, 0xfe)].map((key) => [key, 'outside']));
      const namespace = client.namespace(prefix);
      const view = namespace.values(viewPrefix);
      for (const key of ['a', 'b', 'ß']) await view.put(key, key);
      const lock = await namespace.lock(`${viewPrefix}b`);
      for (const options of [
        {},
        { after: 'a' },
        { order: 'descending' },
        { order: 'descending', after: 'ß', limit: 1 },
        { pageSize: 1 },
      ]) {
        const inside = await client.transact((tx) => Array.fromAsync(view.in(tx).list(options)));
        assert.deepEqual(inside, await Array.fromAsync(view.list(options)));
      }
      await lock.release();
      const changed = await client.transact(async (tx) => {
        view.in(tx).delete('a');
        await view.in(tx).put('c', 'c');
        const list = view.in(tx).list();
        await view.in(tx).put('later', '');
        return keysOf(list);
      });
      assert.deepEqual(changed, ['b', 'c', 'ß']);
    }
  }
});

test('only a change of what the view has read is a conflict', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const other = cluster.startProcess('other').client;
  const view = client.namespace('t/').values('');
  for (const [read, key, expected] of [
    [(tx) => view.in(tx).get('x'), 't/x', 2],
    [(tx) => view.in(tx).get('x'), 'x', 1],
    [(tx) => keysOf(view.in(tx).list()), 't/new', 2],
    [(tx) => keysOf(view.in(tx).list()), 'u', 1],
  ]) {
    let runs = 0;
    await client.transact(async (tx) => {
      await read(tx);
      if ((runs += 1) === 1) await other.put(key, '1');
      tx.put('result', '');
    });
    assert.equal(runs, expected, key);
  }
  const disturbed = async (tx) => {
    await view.in(tx).put('x', await view.in(tx).get('x'));
    await other.put('t/x', '2');
  };
  await assert.rejects(client.transact(disturbed, { attemptsMax: 1 }), { code: 'conflict', key: 't/x' });
});

test("schemas, held and the empty key work as in the view's own namespace", async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const [a, b] = [client.namespace('a/'), client.namespace('b/')];
  const users = a.values('u/', z.object({ name: z.string() }));
  await a.put('u/bad', '7');
  const invalid = { code: 'invalid-value', key: 'u/bad' };
  for (const [work, error] of [
    [(tx) => users.in(tx).get('bad'), invalid],
    [(tx) => keysOf(users.in(tx).list()), invalid],
    [(tx) => users.in(tx).put('bad', { name: 7 }), invalid],
    [(tx) => a.values('').in(tx).put('', 1), { code: 'key-not-provided' }],
    [
      (tx) => users.in(tx).delete('bad', { held: compare('u/bad', 'version', '=', 0) }),
      { code: 'not-owner' },
    ],
  ])
    await assert.rejects(client.transact(work), error);

  const lock = await b.lock('l');
  await client.transact((tx) => users.in(tx).put('bad', { name: 'Ada' }, { held: lock.held }));
  await lock.release();
  const late = client.transact((tx) => users.in(tx).delete('bad', { held: lock.held }));
  await assert.rejects(late, { code: 'not-owner' });
  assert.deepEqual(await stored(client), ['a/u/bad={"name":"Ada"}']);

  // A value that the schema could not write back stops a write of that key, and not of its namesake elsewhere.
  const renaming = z.object({ old: z.string().optional() }).transform(({ old }) => (old ? { now: old } : {}));
  await a.put('r', '{"old":"x"}');
  const rewrite = (target) => async (tx) => {
    await a.values('', renaming).in(tx).get('r');
    await target.values('', renaming).in(tx).put('r', {});
  };
  await client.transact(rewrite(b));
  await assert.rejects(client.transact(rewrite(a)), { code: 'invalid-value', key: 'r' });
});

test('a view refuses the transaction of a sibling, of a child and of another client', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const other = cluster.startProcess('other').client;
  const view = client.namespace('t/a/').values('x/');
  for (const owner of [
    client.namespace('t/b/'),
    client.namespace('t/a/x/'),
    other,
    other.namespace('t/a/'),
  ]) {
    await assert.rejects(
      owner.transact((tx) => view.in(tx).put('k', 1)),
      { code: 'invalid-argument', message: /another client or namespace/, hint: /or on a parent/ },
    );
  }
  assert.deepEqual(await stored(client), []);
});
