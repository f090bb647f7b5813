/** `client.register` against real members, in simulated time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { QuorateError } from '@quorate/client';
import { type TestCluster, withTestCluster } from 'quorate/testing';

const options = { members: 1, seed: 1 };

async function register(cluster: TestCluster, name: string, process = cluster.startProcess(name)) {
  const codes: string[] = [];
  const onError = (error: unknown): void => void codes.push((error as QuorateError).code);
  return { process, codes, handle: await process.client.register('k', name, { ttlSeconds: 5, onError }) };
}

const valueOf = async ({ client }: TestCluster) => (await client.get('k'))?.text();

test('the key is there when the call resolves, and is gone after close', () =>
  withTestCluster(options, async (cluster) => {
    const { handle, codes } = await register(cluster, 'a');
    assert.deepEqual([handle.isRegistered, await valueOf(cluster)], [true, 'a']);
    await cluster.advance(30_000);
    assert.equal((await cluster.client.get('k'))?.version, 1);
    await Promise.all([handle.close(), handle.close()]);
    assert.deepEqual([handle.isRegistered, await valueOf(cluster), codes], [false, undefined, []]);
    assert.deepEqual(await cluster.client.leases(), []);
  }));

test('the key returns after a deletion, a revocation and an overwrite', () =>
  withTestCluster(options, async (cluster) => {
    const { client } = cluster;
    await register(cluster, 'a');
    const revoke = async () => client.revokeLease((await client.get('k'))?.lease ?? 0n);
    for (const harm of [() => client.delete('k'), revoke, () => client.put('k', 'other')]) {
      await harm();
      await cluster.advance(500);
      assert.equal(await valueOf(cluster), 'a');
    }
  }));

test('the key is back within two seconds of healing', () =>
  withTestCluster({ members: 3, seed: 1 }, async (cluster) => {
    const { process, handle } = await register(cluster, 'a');
    for (const outageMs of [7_000, 9_500, 21_000]) {
      cluster.partition(process);
      await cluster.advance(outageMs);
      assert.deepEqual([handle.isRegistered, await valueOf(cluster)], [false, undefined]);
      cluster.heal();
      await cluster.advance(2_000);
      assert.deepEqual([handle.isRegistered, await valueOf(cluster)], [true, 'a']);
    }
  }));

test('a registration that begins in an outage says when it is in place', () =>
  withTestCluster(options, async (cluster) => {
    const process = cluster.startProcess('a');
    cluster.partition(process);
    const [kept, closed] = [await register(cluster, 'a', process), await register(cluster, 'b', process)];
    assert.deepEqual([kept.handle.isRegistered, kept.codes.length], [false, 1]);
    await closed.handle.close();
    await assert.rejects(closed.handle.ready, { code: 'cancelled' });
    cluster.heal();
    await kept.handle.ready;
    assert.equal(await valueOf(cluster), 'a');
  }));

test('the newer of two processes has the key, and neither fights for it', () =>
  withTestCluster(options, async (cluster) => {
    const [a, b, c] = [
      await register(cluster, 'a'),
      await register(cluster, 'b'),
      await register(cluster, 'c'),
    ];
    await cluster.advance(1_000);
    assert.deepEqual([a.codes, a.handle.isRegistered], [['not-owner'], false]);
    cluster.partition(a.process);
    await cluster.advance(10_000);
    cluster.heal();
    await b.handle.close();
    await cluster.advance(10_000);
    const entry = await cluster.client.get('k');
    assert.deepEqual([entry?.text(), entry?.version], ['c', 3]);
    await c.handle.close();
    await cluster.advance(1_500);
    assert.equal(await valueOf(cluster), 'a');
  }));

test('the key has no gap when the whole cluster was down for longer than the lease', () =>
  withTestCluster(options, async (cluster) => {
    await register(cluster, 'a');
    const before = await cluster.client.get('k');
    cluster.kill(cluster.members[0]);
    await cluster.advance(20_000);
    await cluster.restart(cluster.members[0]);
    await cluster.advance(20_000);
    assert.equal((await cluster.client.get('k'))?.createRevision, before?.createRevision);
  }));

test('a key that can never be written is refused, and leaves no lease', () =>
  withTestCluster(options, async ({ client }) => {
    await assert.rejects(client.register('', 'v'), { code: 'key-not-provided' });
    await assert.rejects(client.register('k', undefined as never), { code: 'invalid-argument' });
    await assert.rejects(client.register('k', 'v'.repeat(2 ** 21)), { code: 'request-too-large' });
    assert.deepEqual(await client.leases(), []);
  }));

test('a second registration of a client replaces the first, without a gap or an error', () =>
  withTestCluster(options, async (cluster) => {
    const { client } = cluster;
    const errors: unknown[] = [];
    const given = { onError: (error: unknown) => errors.push(error) };
    const first = await client.register('app/k', 'a', given);
    const before = await client.get('app/k');
    await assert.rejects(client.register('app/k', 'v'.repeat(2 ** 21)), { code: 'request-too-large' });
    assert.equal(first.isRegistered, true);
    const [second, third] = await Promise.all([
      client.register('app/k', 'b', given),
      client.namespace('app/').register('k', 'c', given),
    ]);
    await second.ready;
    await first.close();
    await cluster.advance(1_000);
    const after = await client.get('app/k');
    assert.deepEqual([after?.text(), after?.createRevision], ['c', before?.createRevision]);
    await third.close();
    await cluster.advance(3_000);
    assert.deepEqual([await client.get('app/k'), await client.leases(), errors], [null, [], []]);
  }));

test('the first value does not come back if the second is registered and closed in an outage', () =>
  withTestCluster(options, async (cluster) => {
    const { process } = await register(cluster, 'a');
    cluster.partition(process);
    await (await register(cluster, 'b', process)).handle.close();
    cluster.heal();
    await cluster.advance(10_000);
    assert.equal(await valueOf(cluster), undefined);
  }));

test('registrations with one value keep the key without a gap until the last is closed, in any order', () =>
  withTestCluster(options, async (cluster) => {
    const { client } = cluster;
    const errors: unknown[] = [];
    const given = { onError: (error: unknown) => errors.push(error) };
    // The registrations of an inner list are closed at once.
    for (const steps of [[[0], [1]], [[2], [1]], [[2], [0]], [[1], [2]], [[2, 1]], [[0, 2]]]) {
      const handles = [
        await client.register('app/k', 'a', given),
        ...(await Promise.all([
          client.namespace('app/').register('k', 'a', given),
          client.register('app/k', 'a', given),
        ])),
      ];
      const open = new Set(handles);
      const before = await client.get('app/k');
      for (const step of steps) {
        const closing = step.map((index) => handles[index]!);
        await Promise.all(closing.map((handle) => handle.close()));
        for (const handle of closing) open.delete(handle);
        assert.equal((await client.get('app/k'))?.createRevision, before?.createRevision);
        assert.deepEqual(
          handles.map((handle) => handle.isRegistered),
          handles.map((handle) => open.has(handle)),
        );
      }
      for (const handle of open) await handle.close();
      assert.deepEqual([await client.get('app/k'), await client.leases(), errors], [null, [], []]);
    }
  }));

test('a new value replaces all registrations of the old one, also if the old value follows at once', () =>
  withTestCluster(options, async (cluster) => {
    const { client } = cluster;
    for (const values of [['b'], ['b', 'a']]) {
      await Promise.all([client.register('k', 'a'), client.register('k', 'a')]);
      const handles = await Promise.all(values.map((value) => client.register('k', value)));
      await cluster.advance(1_000);
      assert.equal(await valueOf(cluster), values.at(-1));
      await handles.at(-1)?.close();
      await cluster.advance(3_000);
      assert.deepEqual([await valueOf(cluster), await client.leases()], [undefined, []]);
    }
  }));

test('the key returns if one of two registrations with one value is closed in an outage', () =>
  withTestCluster(options, async (cluster) => {
    const first = await register(cluster, 'a');
    const second = await register(cluster, 'a', first.process);
    cluster.partition(first.process);
    await second.handle.close();
    cluster.heal();
    await cluster.advance(10_000);
    assert.deepEqual([first.handle.isRegistered, await valueOf(cluster)], [true, 'a']);
  }));

test('many registrations with one value begin at once without an error', () =>
  withTestCluster(options, async (cluster) => {
    const process = cluster.startProcess('a');
    const all = await Promise.all(Array.from({ length: 20 }, () => register(cluster, 'a', process)));
    for (const { handle, codes } of all) assert.deepEqual([handle.isRegistered, codes], [true, []]);
    await Promise.all(all.map(({ handle }) => handle.close()));
    assert.deepEqual([await valueOf(cluster), all.flatMap(({ codes }) => codes)], [undefined, []]);
  }));

test('a program that reports one status again and again, and closes nothing, keeps at most 100 leases', () =>
  withTestCluster({ members: 1 }, async (cluster) => {
    const { client } = cluster;
    const handles = [];
    for (let count = 0; count < 103; count += 1) handles.push(await client.register('k', 'ok'));
    await cluster.advance(1_000);
    assert.equal((await client.leases()).length, 100);
    assert.deepEqual(
      handles.map(({ isRegistered }) => isRegistered),
      handles.map((_, index) => index >= 3),
    );
    assert.equal((await client.get('k'))?.version, 103, 'the key had no gap');
  }));

test('without room, the call resolves and reports that, and the key appears when there is room', () =>
  withTestCluster(options, async (cluster) => {
    await cluster.client.quotas.set('k', { maxBytes: 1 });
    const { handle, codes } = await register(cluster, 'a');
    assert.deepEqual([handle.isRegistered, codes], [false, ['quota-exceeded']]);
    await cluster.client.quotas.set('k', { maxBytes: 1_000 });
    await cluster.advance(5_000);
    assert.deepEqual([handle.isRegistered, await valueOf(cluster)], [true, 'a']);
  }));
