import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { afterEach, beforeEach, describe, it, test } from 'node:test';
import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite';
import { QuorateClient } from '@quorate/client';
import Keyv5 from 'keyv';
import Keyv6 from 'keyv-6';
import { QuorateKeyv } from './keyv.ts';
import { expectIn } from './testing/expect.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember();

/** The suite is for Keyv 5. In Keyv 6, the deletion of many keys resolves to an array. */
const outdated = '.deleteMany([keys]) with nonexistent keys resolves to false';
/** This test of the suite gives one store to two namespaces. */
const refused = "iterator() doesn't yield values from other namespaces";
const mixing = { code: 'invalid-argument', message: /give each Keyv a store of its own/ };

for (const [version, Keyv] of [
  [5, Keyv5],
  // The types differ, but not in what is used here.
  [6, Keyv6 as unknown as typeof Keyv5],
] as const) {
  describe(`Keyv ${version} passes its test suite`, () => {
    const runner = {
      beforeEach,
      afterEach,
      it(name: string, run: (context: unknown) => Promise<void>) {
        test(name, { skip: version === 6 && name === outdated }, async (context) => {
          const result = run({ expect: expectIn(context) });
          await (name === refused ? assert.rejects(result, mixing) : result);
        });
      },
    };
    const store = (): QuorateKeyv => new QuorateKeyv({ client, prefix: `suite-${version}/` });
    keyvTestSuite(runner, Keyv, store);
    keyvIteratorTests(runner, Keyv, store);
  });

  describe(`Keyv ${version}`, () => {
    const open = (namespace: string): Keyv5 =>
      new Keyv({ store: new QuorateKeyv({ client, prefix: `keyv-${version}/` }), namespace });

    it('lists and clears one namespace, and not another whose name begins with it', async () => {
      const [short, long] = [open('users'), open('users/admins')];
      await short.set('ada', 1);
      await long.set('ada', 2);
      assert.deepEqual(await Array.fromAsync(short.iterator!(undefined)), [['ada', 1]]);
      await short.clear();
      assert.equal(await short.get('ada'), undefined);
      assert.equal(await long.get('ada'), 2);
    });

    it('has no entry whose time is over, although the cluster still keeps it', async (context) => {
      const keyv = open('expired');
      for (const key of ['a', 'b']) await keyv.set(key, 1, 3_600_000);
      const laterMs = Date.now() + 3_600_001;
      context.mock.method(Date, 'now', () => laterMs);
      assert.equal(await keyv.has('a'), false);
      assert.deepEqual(await keyv.hasMany(['b']), [false]);
    });

    it('rejects failed calls, for which version 5 needs throwOnErrors', async () => {
      const closed = new QuorateClient({ endpoints: '127.0.0.1:2379' });
      await closed.close();
      const keyv = new Keyv({ store: new QuorateKeyv({ client: closed }), throwOnErrors: true });
      await assert.rejects(keyv.set('a', 1), { code: 'client-closed' });
      await assert.rejects(keyv.get('a'), { code: 'client-closed' });
    });

    it('reads and writes many entries at once', async () => {
      const keyv = open('many');
      const keys = Array.from({ length: 300 }, (_, place) => `key ${place}`);
      const entries = keys.map((key, place) => ({ key, value: place, ttl: place % 2 === 0 ? 3_600_000 : 0 }));
      assert.deepEqual(await keyv.setMany(entries), Array(300).fill(true));
      assert.deepEqual(await keyv.getMany(keys), [...keys.keys()]);
      assert.deepEqual(await keyv.hasMany(['key 1', 'none', 'key 299']), [true, false, true]);
      await keyv.deleteMany(keys);
      assert.equal(await keyv.has('key 7'), false);
    });
  });
}

describe('the namespaces of Keyv 6', () => {
  const open = (prefix: string, namespace?: string, own?: { namespace: string }): Keyv6 =>
    new Keyv6({ store: new QuorateKeyv({ client, prefix, ...own }), ...(namespace && { namespace }) });
  const list = async (keyv: Keyv6): Promise<unknown[]> => Readable.from(keyv.iterator()).toArray();
  const putOld = async (key: string, value: number): Promise<unknown> =>
    client.put(key, JSON.stringify({ value }));

  it('are apart, whatever their names and keys', async () => {
    const caches = [
      ['a::b::c', open('apart/')],
      ['b::c', open('apart/', 'a')],
      [':b::c', open('apart/', 'a:')],
      ['c', open('apart/', 'a::b')],
      ['b::c', open('apart/', 'a', { namespace: 'tenant' })],
    ] as const;
    for (const [index, [key, keyv]] of caches.entries()) await keyv.set(key, index);
    for (const [index, [key, keyv]] of caches.entries()) {
      assert.deepEqual(await list(keyv), [[key, index]]);
      await keyv.clear();
      assert.equal(await keyv.get(key), undefined);
    }
  });

  it('have the entries of the old layout, which do not come back', async () => {
    for (const key of ['a', 'b', 'c', 'd', 'e']) await putOld(`old//users::${key}`, 1);
    await putOld('old/tenant/users::a', 7);
    const users = open('old/', 'users');
    assert.deepEqual(await users.getMany(['a', 'none']), [1, undefined]);
    await users.set('a', 2, 3_600_000);
    await users.setMany([{ key: 'b', value: 2 }]);
    assert.equal(await users.delete('c'), true);
    assert.deepEqual(await users.deleteMany(['d', 'none']), [true, false]);
    assert.deepEqual((await list(users)).join(' '), 'a,2 b,2 e,1');
    assert.equal(await client.count({ prefix: 'old//' }), 1);
    await users.clear();
    assert.deepEqual(await list(users), []);
    assert.equal(await open('old/', 'users', { namespace: 'tenant' }).get('a'), 7);
  });

  it('have what a process with the old adapter writes later', async () => {
    const users = open('mixed/', 'users');
    // The last two have another order in UTF-16 than in UTF-8.
    const keys = ['a', 'b', 'c', 'd', '\uff5e', '\u{1f600}'];
    await users.setMany(['a', 'c', 'd', '\uff5e', '\u{1f600}'].map((key) => ({ key, value: 1 })));
    for (const key of ['b', 'c', 'd', '\u{1f600}']) await putOld(`mixed//users::${key}`, 2);
    // This is the state in the middle of `setMany`.
    await putOld('mixed/:users/d', 3);
    const values = [1, 2, 2, 3, 1, 2];
    assert.deepEqual(await users.getMany(keys), values);
    assert.deepEqual(
      await list(users),
      keys.map((key, index) => [key, values[index]]),
    );
  });

  it('do not take a later old entry that may belong to another namespace', async () => {
    const keyv = open('foreign/');
    await keyv.set('users::ada', 1);
    await putOld('foreign//users::ada', 2);
    assert.equal(await keyv.get('users::ada'), 1);
    assert.deepEqual(await list(keyv), [['users::ada', 1]]);
  });

  it('keep their old entries when the cache without a namespace is cleared', async () => {
    for (const key of ['plain', '::1', 'users::ada']) await putOld(`none//${key}`, 1);
    const keyv = open('none/');
    assert.deepEqual(await keyv.getMany(['plain', '::1']), [1, 1]);
    assert.deepEqual(await list(keyv), [['plain', 1]]);
    await keyv.clear();
    assert.deepEqual(await keyv.getMany(['plain', '::1']), [undefined, undefined]);
    await keyv.set('users::ada', 2);
    assert.equal(await open('none/', 'users').get('ada'), 1);
  });
});

for (const [version, Keyv] of [
  [5, Keyv5],
  [6, Keyv6 as unknown as typeof Keyv5],
] as const) {
  test(`Keyv ${version}: a second namespace on one store is refused, and the first goes on`, async () => {
    const store = new QuorateKeyv({ client, prefix: `second-${version}/` });
    const first = new Keyv({ store, namespace: 'a' });
    await first.set('ada', 1);
    for (const namespace of ['b', 'b', 'c']) assert.throws(() => new Keyv({ store, namespace }), mixing);
    assert.equal(await first.get('ada'), 1);
    first.namespace = 'b';
    assert.equal(await first.get('ada'), undefined);
    first.namespace = 'a';
    assert.equal(await first.get('ada'), 1);
  });

  test(`Keyv ${version}: two with one namespace share a store, and neither may change it`, async () => {
    for (const options of [{}, { namespace: 'a' }]) {
      const store = new QuorateKeyv({ client, prefix: `same-${version}/` });
      const [one, other] = [new Keyv({ store, ...options }), new Keyv({ store, ...options })];
      await one.set('ada', 1);
      assert.equal(await other.get('ada'), 1);
      assert.throws(() => new Keyv({ store, namespace: 'b' }), mixing);
      assert.throws(() => (other.namespace = 'b'), mixing);
      assert.equal(await one.get('ada'), 1);
    }
  });

  test(`Keyv ${version}: a program's own listener does not count as a Keyv`, async () => {
    const store = new QuorateKeyv({ client, prefix: `listener-${version}/`, namespace: 'own' }).on();
    const keyv = new Keyv({ store });
    keyv.namespace = 'a';
    store.on();
    assert.equal(await keyv.set('ada', 1), true);
  });

  test(`Keyv ${version}: the only Keyv changes its namespace after a listener, and a second is still refused`, async () => {
    const store = new QuorateKeyv({ client, prefix: `renamed-${version}/` });
    const keyv = new Keyv({ store });
    for (const namespace of ['a', 'b']) {
      store.on('error', (error) => assert.fail(error));
      keyv.namespace = namespace;
      assert.equal(store.opts.dialect, 'etcd');
      assert.equal(await keyv.get('ada'), undefined);
      await keyv.set('ada', namespace);
      store.on('error', (error) => assert.fail(error));
      assert.throws(() => new Keyv({ store, namespace: 'other' }), mixing);
      assert.equal(await keyv.get('ada'), namespace);
    }
  });
}

test('a Keyv 5 cannot rename the store of a Keyv 6 without a namespace', async () => {
  const store = new QuorateKeyv({ client, prefix: 'older/' });
  const first = new Keyv6({ store });
  await first.set('ada', 1);
  assert.throws(() => new Keyv5({ store }), mixing);
  assert.equal(await first.get('ada'), 1);
});

test('a Keyv 6 without a namespace gets no entry of the one that had the store first', async () => {
  const store = new QuorateKeyv({ client, prefix: 'unnamed/' });
  await new Keyv6({ store, namespace: 'tokens' }).set('ada', 'secret');
  const second = new Keyv6({ store });
  await assert.rejects(second.get('ada'), mixing);
  await assert.rejects(second.clear(), mixing);
  assert.equal(await client.count({ prefix: 'unnamed/' }), 1);
});

test('a Keyv 6 cannot take the store of a Keyv 5', async () => {
  const store = new QuorateKeyv({ client, prefix: 'versions/' });
  const first = new Keyv5({ store });
  await first.set('ada', 1);
  assert.throws(() => new Keyv6({ store }), mixing);
  assert.equal(await first.get('ada'), 1);
});

test('entries vanish from the cluster after their time to live', async () => {
  const store = new QuorateKeyv({ client });
  await store.set('short', 'a', 1_000);
  await store.set('long', 'b', 3_600_000);
  while ((await store.get('short')) !== undefined) await new Promise((resolve) => setTimeout(resolve, 100));
  assert.equal(await store.get('long'), 'b');
});

test('explains what is wrong with a value or an option', async () => {
  const store = new QuorateKeyv({ client });
  await assert.rejects(store.set('a', { b: 1 }), /do not switch its serialization off/);
  await assert.rejects(store.set('a', 'b', -1), /must be a positive number of milliseconds, got -1/);
  assert.throws(() => new QuorateKeyv({} as never), /give a QuorateClient, or member.client/);
});
