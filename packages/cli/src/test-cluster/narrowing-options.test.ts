import assert from 'node:assert/strict';
import test from 'node:test';
import { operation } from '@quorate/client';
import { warningsOf } from '@quorate/client/testing';
import { withTestCluster } from './index.ts';

const keys = ['a/1', 'a/2', 'a/3', 'b/1'];
const prefix = 'a/';

/** Runs `work` with both kinds of deletion. Each deletion finds all keys, and resolves to those that it has left. */
async function withDeletions(work) {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    const left = () => Array.fromAsync(client.range({ prefix: '' }), (entry) => entry.keyText());
    const direct = (...call) => client.deleteRange(...call);
    const inTransaction = async (...call) =>
      client
        .transaction()
        .then(operation.deleteRange(...call))
        .commit();
    for (const remove of [direct, inTransaction]) {
      await work(async (...call) => {
        await client.putMany(keys.map((key) => [key, '']));
        await remove(...call).catch(async (error: unknown) => {
          assert.deepEqual(await left(), keys);
          throw error;
        });
        return left();
      });
    }
  });
}

test('a deletion refuses an option that would narrow it, wherever the option stands', async () => {
  const narrowing = {
    limit: 2,
    after: 'a/1',
    revision: 2,
    minModRevision: 2,
    maxModRevision: 0,
    minCreateRevision: 2,
    maxCreateRevision: 2,
  };
  await withDeletions(async (remove) => {
    for (const [name, value] of Object.entries(narrowing)) {
      const query = { prefix, [name]: value };
      const refusal = { code: 'invalid-argument', message: new RegExp(`no option ${name}\\. .* in batches`) };
      for (const call of [[{ prefix }, { [name]: value }], [query], [query, query], [query, { ...query }]])
        await assert.rejects(remove(...call), refusal);
    }
    for (const query of [
      { from: 'a/', end: 'a/2' },
      { prefix, lt: 'a/2' },
      { from: 'a/', startsWith: 'a/' },
    ])
      await assert.rejects(remove(query, query), { code: 'invalid-argument', message: /did you mean/ });
    const mixed = { prefix, from: 'a/2' };
    for (const call of [
      [{ prefix }, { from: 'a/2' }],
      [{ from: 'a/' }, { to: 'a/2' }],
      [{ from: 'a/', to: 'b' }, { to: 'a/2' }],
      [mixed, mixed],
    ])
      await assert.rejects(remove(...call), {
        code: 'invalid-argument',
        message: /Give the bounds in the range/,
      });
  });
});

test('a deletion accepts shared options that narrow nothing', async () => {
  await warningsOf(() =>
    withDeletions(async (remove) => {
      const query = { from: 'a/', to: 'b', keysOnly: true };
      const neutral = { limit: Infinity, after: undefined, revision: 0, maxModRevision: null, pageSize: 1 };
      assert.deepEqual(await remove({ prefix }, neutral), ['b/1']);
      assert.deepEqual(await remove({ prefix }, { after: '' }), ['b/1']);
      assert.deepEqual(await remove(query, query), ['b/1']);
      assert.deepEqual(await remove({ from: 'a/', to: 'b' }, { from: Buffer.from('a/'), to: 'b' }), ['b/1']);
      assert.deepEqual(await remove({ key: 'a/1' }, { limit: 20, revision: 2 }), keys.slice(1));
    }),
  );
});

test('a deletion up to an undefined key works, and the first one warns', async () => {
  const deleteFromSecond = (range) =>
    warningsOf(() =>
      withDeletions(async (remove) => assert.deepEqual(await remove({ from: 'a/2', ...range }), ['a/1'])),
    );
  assert.deepEqual(await deleteFromSecond({}), []);
  const [warning, ...others] = await deleteFromSecond({ to: undefined });
  assert.match(warning, /`to` is undefined, so it deletes up to the last key/);
  assert.deepEqual(others, []);
});

test('a read of a range refuses the cursor, unless its range continues there', async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    await client.putMany(keys.map((key) => [key, '']));
    const reads = [
      async (...call) => Array.fromAsync(client.range(...call)),
      async (...call) => (await client.rangePage(...call)).items,
      async (...call) => client.transact((tx) => Array.fromAsync(tx.range(...call))),
      async (...call) =>
        (
          await client
            .transaction()
            .then(operation.range(...call))
            .commit()
        ).results[0].items,
    ];
    const after = 'a/2';
    const query = { prefix, after };
    await warningsOf(async () => {
      for (const read of reads) {
        for (const call of [[{ prefix }, { after }], [query], [query, query], [{ from: prefix }, { after }]])
          await assert.rejects(read(...call), {
            code: 'invalid-argument',
            message: /no option after\. Begin/,
          });
        assert.equal((await read({ prefix }, { after: undefined })).length, 3);
        assert.equal((await read({ from: `${after}\0` }, { after })).length, 2);
        assert.equal((await read({ from: prefix, to: after }, { after })).length, 1);
        assert.equal((await read({ prefix }, { after: '' })).length, 3);
        assert.equal((await read({ from: `${after}\0`, to: 'a0' }, { after: '2' })).length, 1);
        assert.equal((await read({ from: prefix, to: after }, { after: '2' })).length, 1);
        for (const cursor of ['2', 2]) {
          assert.equal((await read({ from: `${after}\0`, to: 'a/~' }, { after: cursor })).length, 1);
          assert.equal((await read({ from: `${after}\0` }, { after: cursor })).length, 2);
          assert.equal((await read({ from: 'a/1', to: after }, { after: cursor })).length, 1);
        }
        for (const first of [0, 0n, Infinity, false, prefix, 'a0'])
          assert.equal((await read({ from: prefix, to: 'a0' }, { after: first })).length, 3);
        for (const first of [new Date(0), [], Number.MAX_SAFE_INTEGER, prefix])
          assert.equal((await read({ prefix }, { after: first })).length, 3);
        assert.equal((await read({ key: 'a/3' }, { after })).length, 1);
        assert.equal((await read({ from: 'a/3', to: 'a0' }, { after: Object.create(null) })).length, 1);
        assert.equal((await read({ from: 'a/3', to: 'a0' }, { after: 2 })).length, 1);
        assert.equal((await read({ from: after, to: 'a0' }, { after })).length, 2);
        assert.equal((await read({ from: 'a/3', to: 'a0' }, { after: btoa(after) })).length, 1);
        await assert.rejects(read({ from: 'a/1', to: 'a/9' }, { after }), { code: 'invalid-argument' });
        await assert.rejects(read({ from: prefix, to: 'a0' }, { after: '0' }), { code: 'invalid-argument' });
      }
      assert.equal(await client.values(prefix).count({ after: '2' }), 3);
      const { revision } = await client.put('a/4', '');
      const inherited = Object.create({ revision: revision - 1, after: '2' });
      assert.equal(await client.values(prefix).count(inherited), 3);
      class Page {
        readonly #revision = revision - 1;
        readonly after = '2';
        get revision(): number {
          return this.#revision;
        }
      }
      assert.equal(await client.values(prefix).count(new Page()), 3);
    });
  });
});
