import assert from 'node:assert/strict';
import test from 'node:test';
import { operation } from '@quorate/client';
import { withTestCluster } from 'quorate/testing';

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
    for (const call of [
      [{ prefix }, { from: 'a/2' }],
      [{ from: 'a/' }, { to: 'a/2' }],
      [{ from: 'a/', to: 'b' }, { to: 'a/2' }],
    ])
      await assert.rejects(remove(...call), {
        code: 'invalid-argument',
        message: /Give the bounds in the range/,
      });
  });
});

test('a deletion refuses a dry run and a bound that it does not know', () =>
  withDeletions(async (remove) => {
    await assert.rejects(remove({ prefix }, { dryRun: true }), { message: /use count or range/ });
    await assert.rejects(remove({ from: 'a/', before: 'a/2' }), { message: /did you mean to/ });
    await assert.rejects(remove({ prefix, except: 'a/2' }), { message: /has no option except/ });
    assert.deepEqual(await remove({ prefix }, { after: undefined, maxModRevision: null }), ['b/1']);
  }));

test('a deletion up to an undefined key is refused, and one without `to` goes up to the last key', () =>
  withDeletions(async (remove) => {
    for (const bound of ['to', 'before', 'end'])
      await assert.rejects(remove({ from: 'a/2', [bound]: undefined }), { code: 'invalid-argument' });
    assert.deepEqual(await remove({ from: 'a/2' }), ['a/1']);
  }));

test('a read of a range refuses the cursor', async () => {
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
    const refusal = { code: 'invalid-argument', message: /no option after\. Begin/ };
    for (const read of reads) {
      for (const call of [[{ prefix }, { after }], [query], [query, query], [{ from: prefix }, { after }]])
        await assert.rejects(read(...call), refusal);
      assert.equal((await read({ prefix }, { after: undefined })).length, 3);
      assert.equal((await read({ from: `${after}\0`, to: undefined })).length, 2);
    }
    await assert.rejects(client.count({ prefix }, { after }), refusal);
  });
});
