import assert from 'node:assert/strict';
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
        test(name, { skip: version === 6 && name === outdated }, async (context) =>
          run({ expect: expectIn(context) }),
        );
      },
    };
    const store = (): QuorateKeyv => new QuorateKeyv({ client, prefix: `suite-${version}/` });
    keyvTestSuite(runner, Keyv, store);
    keyvIteratorTests(runner, Keyv, store);
  });

  describe(`Keyv ${version}`, () => {
    const open = (namespace: string): Keyv5 =>
      new Keyv({ store: new QuorateKeyv({ client, prefix: `keyv-${version}/` }), namespace });

    it('clears one namespace, and not another whose name begins with it', async () => {
      const [short, long] = [open('users'), open('users/admins')];
      await short.set('ada', 1);
      await long.set('ada', 2);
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
