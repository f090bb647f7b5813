import assert from 'node:assert/strict';
import test from 'node:test';
import { withTestCluster } from 'quorate/testing';

for (const prefix of ['v/', '']) {
  test(`a typed list below "${prefix}" continues after any of its keys, in both orders`, async () => {
    await withTestCluster({ members: 1 }, async ({ client }) => {
      const view = client.values(prefix);
      for (const key of [prefix, `${prefix}a`, `${prefix}a\0`, `${prefix}💩`, 'u', 'w'])
        if (key !== '') await client.put(key, '1');
      await client.put(Buffer.concat([Buffer.from(prefix), Buffer.of(0xff)]), '1');
      for (const order of ['ascending', 'descending'] as const) {
        const keysAfter = async (after?: string): Promise<string[]> =>
          Array.fromAsync(view.list({ order, after }), ({ key }) => key);
        const all = await keysAfter();
        assert.equal(all.length, prefix === '' ? 6 : 5);
        for (const [index, key] of all.entries()) {
          assert.deepEqual(await keysAfter(key), all.slice(index + 1));
          const inTransaction = await client.transact((tx) =>
            Array.fromAsync(view.in(tx).list({ order, after: key }), (entry) => entry.key),
          );
          assert.deepEqual(inTransaction, all.slice(index + 1));
        }
      }
      const [first, ...rest] = await Array.fromAsync(view.list({ after: 'A', limit: 1 }));
      assert.deepEqual([first?.key, rest], ['a', []]);
    });
  });
}

test("a transaction's list applies the cursor to its own writes too", async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    const view = client.values('v/');
    for (const key of ['b', 'd', 'f']) await view.put(key, 1);
    const keys = await client.transact(async (tx) => {
      for (const key of ['a', 'c']) await view.in(tx).put(key, 1);
      view.in(tx).delete('d');
      return Array.fromAsync(view.in(tx).list({ after: 'b', limit: 2 }), ({ key }) => key);
    });
    assert.deepEqual(keys, ['c', 'f']);
  });
});

test('a value that onInvalid skips does not count towards the limit', async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    const view = client.values('v/');
    for (const key of ['b', 'e', 'f']) await view.put(key, 1);
    for (const key of ['a', 'c', 'd', 'g']) await client.put(`v/${key}`, 'not JSON');
    for (const [order, keys, skippedKeys] of [
      ['ascending', ['b', 'e'], ['v/a', 'v/c', 'v/d']],
      ['descending', ['f', 'e'], ['v/g']],
    ] as const) {
      const skipped: unknown[] = [];
      const options = { order, limit: 2, onInvalid: ({ key }) => skipped.push(key) };
      const keysOf = (list) => Array.fromAsync(list, ({ key }) => key);
      assert.deepEqual([await keysOf(view.list(options)), skipped.splice(0)], [keys, skippedKeys]);
      const inTransaction = await client.transact((tx) => keysOf(view.in(tx).list(options)));
      assert.deepEqual([inTransaction, skipped], [keys, skippedKeys]);
    }
  });
});
