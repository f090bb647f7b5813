/** `ifRevision`, and the calls of typed views that go with it, against a real member, in simulated time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { z } from 'zod';
import { withTestCluster } from './index.ts';

const options = { members: 1, seed: 1 };
const conflict = { code: 'conflict', outcome: 'none' };

test('a put and a deletion take effect only at the revision that they name', () =>
  withTestCluster(options, async (cluster) => {
    for (const client of [cluster.client, cluster.client.namespace('shop/')]) {
      const first = await client.put('a', '1', { ifRevision: 0 });
      await assert.rejects(client.put('a', 'x', { ifRevision: 0 }), {
        ...conflict,
        operation: 'put',
        key: 'a',
      });
      const stale = { ifRevision: first.revision };
      const second = await client.put('a', '2', { ...stale, previous: true, ttlSeconds: 600 });
      assert.equal(second.previous?.text(), '1');
      await assert.rejects(client.put('a', 'x', { ...stale, ttlSeconds: 600 }), conflict);
      await assert.rejects(client.delete('a', stale), conflict);
      assert.deepEqual([...(await client.leases())], [second.lease]);
      const { previous } = await client.delete('a', { ifRevision: second.revision, previous: true });
      assert.deepEqual([previous[0]?.keyText(), previous[0]?.text()], ['a', '2']);
      await assert.rejects(client.delete('a', { ifRevision: second.revision }), conflict);
      assert.equal((await client.delete('a', { ifRevision: 0 })).deleted, 0);
      for (const ifRevision of [-1, 1.5, NaN, '2', ''] as number[])
        for (const write of [
          () => client.put('a', 'x', { ifRevision }),
          () => client.delete('a', { ifRevision }),
        ])
          await assert.rejects(write, { code: 'invalid-argument', message: /^ifRevision/ });
      await client.put('a', 'outside the next namespace');
    }
  }));

test('a view reads several values, or one with its revision, and writes under conditions', () =>
  withTestCluster(options, async ({ client }) => {
    const view = client.values('n/', z.number().nullable());
    assert.equal(await view.getEntry('a'), undefined);
    const { revision } = await view.put('a', 1);
    assert.deepEqual([await view.putIfMissing('a', 2), await view.putIfMissing('b', null)], [false, true]);
    assert.deepEqual(await view.getEntry('a'), { key: 'a', value: 1, revision });
    const next = await view.put('a', 3, { ifRevision: revision });
    await assert.rejects(view.put('a', 4, { ifRevision: revision }), { ...conflict, key: 'n/a' });
    await assert.rejects(view.delete('a', { ifRevision: revision }), conflict);
    assert.deepEqual(await view.getMany(new Set(['b', 'c', 'a'])), [null, undefined, 3]);
    assert.deepEqual(await view.getMany(['a'], { revision }), [1]);
    assert.equal(await view.delete('a', { ifRevision: next.revision }), true);
    await assert.rejects(view.putIfMissing('c', 'x' as never), { code: 'invalid-value' });
    await client.put('n/c', 'x');
    await assert.rejects(view.getMany(['b', 'c']), { code: 'invalid-value', key: 'n/c' });
    for (const keys of ['ab', undefined, [1]])
      await assert.rejects(view.getMany(keys as never), { code: 'invalid-argument' });
  }));

test('conditional writes keep the order of their calls, also behind a slow schema', () =>
  withTestCluster(options, async ({ client }) => {
    const view = client.values(
      '',
      z.number().refine(async () => (await client.get('other')) === null),
    );
    await Promise.all([
      view.putIfMissing('a', 1),
      assert.rejects(client.put('a', '2', { ifRevision: 0 }), conflict),
      assert.rejects(view.delete('a', { ifRevision: 0 }), conflict),
      client.delete('a'),
      view.put('a', 10, { ifRevision: 0 }),
      client.increment('a'),
    ]);
    assert.equal(await view.get('a'), 11);
  }));

test('an update with a TTL replaces that of the key, and one without keeps it', () =>
  withTestCluster(options, async ({ client }) => {
    const view = client.values<number>('');
    for (const [given, expected] of [
      [{ ttlSeconds: 600 }, 600],
      [{}, 600],
      [{ ttlSeconds: 900 }, 900],
    ] as const) {
      await view.update('a', (n = 0) => n + 1, given);
      const status = await client.leaseStatus((await client.get('a'))?.lease ?? 0n);
      assert.equal(status?.ttlSeconds, expected);
    }
    await assert.rejects(
      view.update('a', () => assert.fail(), { ttlSeconds: 0 }),
      { code: 'invalid-argument' },
    );
  }));

test('a refusal names a Date only if its JSON is the cause', () =>
  withTestCluster(options, async ({ client }) => {
    const at = new Date(0);
    for (const date of [z.date(), z.union([z.date(), z.number()])])
      await assert.rejects(client.values('', z.object({ at: date })).put('a', { at }), {
        code: 'invalid-value',
        message: /at: .*a Date is stored as JSON/,
        hint: /z\.coerce\.date/,
      });
    await assert.rejects(client.values('', z.coerce.date().min(new Date(1))).put('a', at), {
      hint: /^Nothing was written/,
    });
  }));

test('options that release 0.5.0 ignored are not refused, although they resemble newer ones', (t) =>
  withTestCluster(options, async ({ client }) => {
    const warn = t.mock.method(process, 'emitWarning', () => undefined);
    const given: object = { revision: 99, atRevision: 99, labels: ['a'] };
    for (const owner of [client, client.values('')]) {
      await owner.put('a', '1', given);
      await owner.delete('a', given);
    }
    await client.transact(() => 1, given);
    await client.transact(() => 1, { label: 7 as never });
    await new QuorateClient({ endpoints: '127.0.0.1:1', clusterSecret: 'hidden' } as never).close();
    assert.match(
      String(warn.mock.calls.at(-1)?.arguments[0]),
      /ignores the option clusterSecret.*certs create/,
    );
  }));
