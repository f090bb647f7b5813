/** `ifRevision`, and the calls of typed views that go with it, against a real member, in simulated time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { withTestCluster } from 'quorate/testing';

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
          await assert.rejects(write, { code: 'invalid-argument', message: /: ifRevision must be/ });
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

test('a write with `revision` in place of `ifRevision` is refused', () =>
  withTestCluster(options, async ({ client }) => {
    const refusal = { code: 'invalid-argument', message: /give ifRevision/ };
    for (const owner of [client, client.values('')]) {
      await assert.rejects(owner.put('a', '1', { revision: 99 } as never), refusal);
      await assert.rejects(owner.delete('a', { revision: 99 } as never), refusal);
    }
  }));

test('a raw entry has `revision`, which is not among its keys or in its JSON', () =>
  withTestCluster(options, async ({ client }) => {
    const { revision } = await client.put('a', '1');
    const entries = [await client.get('a'), ...(await Array.fromAsync(client.range({ prefix: 'a' })))];
    await client.put('a', 'theirs');
    for (const entry of entries) {
      assert.equal(entry?.revision, revision);
      assert.equal('revision' in { ...entry, ...JSON.parse(JSON.stringify(entry)) }, false);
      await assert.rejects(client.put('a', 'mine', { ifRevision: entry.revision }), conflict);
      assert.equal({ ...Object.assign(entry, { revision: 99 }) }.revision, 99);
    }
  }));

test('a transaction with a stale ifRevision writes nothing, and does not run again', () =>
  withTestCluster(options, async (cluster) => {
    const { client } = cluster;
    const { client: other } = cluster.startProcess('other');
    const { revision: ifRevision } = await client.put('a', '1');
    let runs = 0;
    const call = client.transact(async (tx) => {
      runs += 1;
      await tx.increment('b');
      await other.put('a', 'theirs');
      tx.put('a', 'mine', { ifRevision });
    });
    await assert.rejects(call, { ...conflict, key: 'a', message: /"a" does not have the revision/ });
    assert.deepEqual([runs, (await client.get('a'))?.text(), await client.get('b')], [1, 'theirs', null]);
  }));

test('a stale ifRevision beside a busy key is reported when it is repeated, or at the last attempt', () =>
  withTestCluster(options, async (cluster) => {
    const { client: other } = cluster.startProcess('other');
    const { revision } = await other.put('a', '1');
    await other.put('a', '2');
    for (const [ifRevision, expectedRuns] of [
      [revision, 2],
      [0, 4],
    ]) {
      let runs = 0;
      const work = async (tx) => {
        runs += 1;
        await tx.increment('busy');
        await other.increment('busy');
        tx.put('a', 'mine', { ifRevision });
      };
      await assert.rejects(cluster.client.transact(work, { attemptsMax: 4 }), { ...conflict, key: 'a' });
      assert.equal(runs, expectedRuns);
    }
  }));

test('an update does not call its function again after its ifRevision has become stale', () =>
  withTestCluster(options, async (cluster) => {
    const { client: other } = cluster.startProcess('other');
    const view = cluster.client.values<number>('');
    const { revision: ifRevision } = await view.put('a', 1);
    let runs = 0;
    const change = async () => other.put('a', '2').then(() => (runs += 1));
    await assert.rejects(view.update('a', change, { ifRevision }), { ...conflict, key: 'a' });
    assert.deepEqual([runs, await view.get('a')], [1, 2]);
  }));

test('a transaction that takes ifRevision from its own reads runs again after a conflict, and needs no more comparisons', () =>
  withTestCluster(options, async (cluster) => {
    const { client } = cluster;
    const { client: other } = cluster.startProcess('other');
    const keys = Array.from({ length: 128 }, (_, n) => `k/${n}`);
    for (const read of [
      (tx) => Promise.all(keys.map((key) => tx.get(key))),
      (tx) => Array.fromAsync(tx.range({ prefix: 'k/' })),
    ]) {
      await client.putMany(keys.map((key) => [key, 'a']));
      let runs = 0;
      await client.transact(async (tx) => {
        const entries = await read(tx);
        if ((runs += 1) === 1) await other.put('k/7', 'b');
        for (const entry of entries) tx.put(entry.key, `${entry.text()}!`, { ifRevision: entry.revision });
      });
      assert.deepEqual([runs, (await client.get('k/7'))?.text()], [2, 'b!']);
    }
    await client.transact(async (tx) => {
      tx.put('k/7', 'first');
      tx.put('k/7', 'second', { ifRevision: (await tx.get('k/7')).revision });
    });
    assert.equal((await client.get('k/7'))?.text(), 'second');
  }));

test('expire obeys ifRevision, also in a new client that does not know the version of the cluster', () =>
  withTestCluster(options, async (cluster) => {
    const { revision } = await cluster.client.put('a', '1');
    let count = 0;
    for (const clientOf of [() => cluster.client, () => cluster.startProcess(`p${(count += 1)}`).client]) {
      for (const [key, ifRevision] of [
        ['a', 0],
        ['a', revision - 1],
        ['missing', revision],
      ] as const)
        await assert.rejects(clientOf().expire(key, 600, { ifRevision }), conflict);
      assert.equal(await clientOf().expire('missing', 600, { ifRevision: 0 }), false);
    }
    assert.deepEqual([await cluster.client.ttl('a'), await cluster.client.leases()], [Infinity, []]);
  }));

test('a large conditional put with a TTL returns its own lease, although the key is overwritten at once', () =>
  withTestCluster(options, async (cluster) => {
    const client = cluster.client.namespace('shop/');
    const { held } = await client.lock('lock');
    const put = (size: number) => client.put('a', 'x'.repeat(size), { held, ttlSeconds: 600 });
    const puts = Promise.all([100_000, 40_000, 40_000, 1024, 100_000].map(put));
    for (const { revision, lease } of await puts) {
      assert.notEqual(lease, 0n);
      assert.equal((await client.get('a', { revision }))?.lease, lease);
    }
    const last = put(100_000);
    await client.close();
    assert.equal((await last).lease, (await cluster.client.get('shop/a'))?.lease);
  }));

test('conditional puts with a TTL need no second request while their values have at most 60 KiB together', () =>
  withTestCluster(options, async ({ client }) => {
    const given = { ifRevision: 0, ttlSeconds: 600 };
    /** A put that makes a second request resolves after a later write of its key. */
    const orderOf = async (key: string, sizes: number[]) => {
      const order: number[] = [];
      const puts = sizes.map((size, n) => client.put(`${key}${n}`, 'x'.repeat(size), given));
      const later = assert.rejects(client.delete(`${key}${sizes.length - 1}`, { ifRevision: 1 }), conflict);
      await Promise.all([...puts, later].map((call, n) => call.then(() => order.push(n))));
      return order;
    };
    await client.put('first', '');
    assert.deepEqual(await orderOf('a', [30_000, 30_000]), [0, 1, 2]);
    assert.deepEqual(await orderOf('b', [30_000, 30_000, 2000]), [0, 1, 3, 2]);
    assert.deepEqual(await orderOf('c', [60_000]), [0, 1]);
  }));

test('large conditional puts with a TTL get their answers after the leader has died', () =>
  withTestCluster({ members: 3, seed: 1 }, async (cluster) => {
    const given = { ifRevision: 0, ttlSeconds: 600, timeoutMs: 60_000 };
    const keys = Array.from({ length: 20 }, (_, n) => `k${n}`);
    await cluster.client.put('first', '');
    const watch = cluster.startProcess('watcher').client.watch({ prefix: 'k' });
    await watch.ready;
    const puts = keys.map((key) => cluster.client.put(key, 'x'.repeat(70_000), given));
    for await (const _ of watch) break;
    cluster.kill(cluster.leader!);
    for (const [index, { lease }] of (await Promise.all(puts)).entries())
      assert.equal((await cluster.client.get(keys[index]!))?.lease, lease);
  }));

test('a large conditional put with a TTL finds its lease after a compaction', () =>
  withTestCluster(options, async ({ client }) => {
    const { revision } = await client.put('first', '');
    const [{ lease }] = await Promise.all([
      client.put('a', 'x'.repeat(70_000), { ifRevision: 0, ttlSeconds: 600 }),
      client.put('b', '', { ifRevision: 0 }),
      client.compact(revision + 2),
    ]);
    assert.equal((await client.get('a'))?.lease, lease);
  }));

test('a large conditional put with a TTL succeeds although its signal is aborted once it has taken effect', () =>
  withTestCluster(options, async ({ client }) => {
    const cancel = new AbortController();
    await client.put('first', '');
    const put = client.put('a', 'x'.repeat(70_000), {
      ifRevision: 0,
      ttlSeconds: 600,
      signal: cancel.signal,
    });
    await assert.rejects(client.put('a', 'later', { ifRevision: 1 }), conflict);
    cancel.abort();
    assert.equal((await put).lease, (await client.get('a'))?.lease);
  }));

test('a transaction without room for its ifRevisions writes nothing', () =>
  withTestCluster(options, async ({ client }) => {
    const copy = (count) =>
      client.transact(async (tx) => {
        for (let n = 0; n < count; n += 1)
          tx.put(`to/${n}`, (await tx.get(`from/${n}`))?.text() ?? '', { ifRevision: 0 });
      });
    await assert.rejects(copy(70), { code: 'too-many-operations', message: /needs 140 comparisons/ });
    assert.equal(await client.count({ prefix: 'to/' }), 0);
    await copy(64);
    await assert.rejects(copy(64), { ...conflict, key: 'to/0' });
  }));

test('a transaction that chooses a new key from its reads runs again, although its ifRevision is stale too', () =>
  withTestCluster(options, async (cluster) => {
    const { client: other } = cluster.startProcess('other');
    // With 126 further reads, the ifRevision takes the last comparison of the commit.
    for (const furtherReads of [0, 126]) {
      const prefix = `${furtherReads}/`;
      const order = (client, meanwhile) =>
        client.namespace(prefix).transact(async (tx) => {
          await Promise.all(Array.from({ length: furtherReads }, (_, n) => tx.get(`other/${n}`)));
          const id = await tx.increment('next-id');
          await meanwhile(id);
          tx.put(`order/${id}`, '', { ifRevision: 0 });
          return id;
        });
      assert.equal(await order(cluster.client, (id) => id === 1 && order(other, () => undefined)), 2);
      assert.equal((await cluster.client.get(`${prefix}order/1`))?.version, 1);
    }
  }));

test('a transaction runs again if it took its ifRevision from an outdated read', () =>
  withTestCluster(options, async (cluster) => {
    const { client: other } = cluster.startProcess('other');
    const publish = async () => other.put('pointer', String((await other.put('a', 'theirs')).revision));
    await publish();
    let runs = 0;
    await cluster.client.transact(async (tx) => {
      const ifRevision = Number((await tx.get('pointer'))?.text());
      if ((runs += 1) === 1) await publish();
      tx.put('a', 'mine', { ifRevision });
    });
    assert.deepEqual([runs, (await other.get('a'))?.text()], [2, 'mine']);
  }));
