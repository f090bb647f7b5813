import assert from 'node:assert/strict';
import test from 'node:test';
import { missing, operation, QuorateError } from '@quorate/client';
import { withTestCluster } from 'quorate/testing';

test('errors name their operation, and their key, lock or job', async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    await client.put('text', 'a');
    const secret = { operation: 'put', key: 'secret', message: 'lease 1 does not exist, or has ended' };
    await assert.rejects(client.put('secret', '', { lease: 1n }), secret);
    await assert.rejects(client.increment('text'), { operation: 'increment', key: 'text' });
    await assert.rejects(client.get(Buffer.from('b'), { revision: 99 }), { operation: 'get', key: 'b' });
    await assert.rejects(client.range({ prefix: 'p/' }, { revision: 99 }).next(), {
      operation: 'range',
      key: 'p/',
    });
    await assert.rejects(client.values('v/').get('a', { revision: 99 }), {
      operation: 'values.get',
      key: 'v/a',
    });
    await assert.rejects(client.jobs.runNow('none'), { operation: 'jobs.runNow', job: 'none' });
    const signal = AbortSignal.abort();
    await assert.rejects(client.watch('w', { signal }).ready, { operation: 'watch', key: 'w' });
    await assert.rejects(client.put('a', '', { ttlSeconds: '60' as never }), /got the string "60"/);
    const twice = ['a', 'b', 'b'].map((key) => [key, ''] as const);
    await assert.rejects(client.putMany(twice), { operation: 'putMany', code: 'duplicate-key', key: 'b' });
  });
});

test('the error of a transaction names the operation that was refused', async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    await client.put('stock', '1');
    const [stock, money] = ['stock', 'money'].map((key) => operation.increment(key, -1, { min: 0 }));
    assert.ok(stock && money);
    const refused = { code: 'out-of-bounds', operation: 'transaction.commit', key: 'money' };
    const together = [1, 2, 3].map(() => client.transaction().then(stock, money).commit());
    await Promise.all(together.map((commit) => assert.rejects(commit, { ...refused, operationIndex: 1 })));
    const inner = operation.transaction({ success: [stock, money] });
    const nested = client.transaction().if(missing('stock')).then(money).else(inner);
    await assert.rejects(nested.commit(), { ...refused, operationIndex: 3 });
  });
});

test('an error that a function throws with a lock stays as it is', async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    const inner: unknown = await client.get('a', { revision: 99 }).catch((error: unknown) => error);
    assert.ok(inner instanceof QuorateError);
    assert.equal(await client.lock('l', () => Promise.reject(inner)).catch((error: unknown) => error), inner);
    assert.equal(inner.operation, 'get');
  });
});

test('a lock that timed out says whether it was taken or unreachable', async () => {
  await withTestCluster({ members: 3 }, async (cluster) => {
    const [{ client }, ...others] = cluster.members;
    await client.lock('reports', { ttlSeconds: 3_600 });
    const options = { waitMs: 2_000 };
    const taken = { lock: 'reports', reason: 'taken', message: /has another owner;/ };
    await assert.rejects(client.lock('reports', options), { ...taken, operation: 'lock' });
    await assert.rejects(
      client.lock('reports', () => 1, options),
      { ...taken, operation: 'lock' },
    );
    await assert.rejects(client.campaign('reports', '', options), { ...taken, operation: 'campaign' });
    const unreachable = { lock: 'reports', reason: 'unreachable', message: /could not be reached/ };
    const waiting = assert.rejects(client.lock('reports', options), unreachable);
    await cluster.until(async () => (await client.count({ prefix: 'reports/' })) === 2);
    for (const other of others) cluster.kill(other);
    await waiting;
    await assert.rejects(client.lock('reports', options), unreachable);
  });
});

test('timeoutMs ends a lock that reaches no majority, and not one that waits for its owner', async () => {
  await withTestCluster({ members: 3 }, async (cluster) => {
    const [{ client }, ...others] = cluster.members;
    await client.lock('reports', { ttlSeconds: 3_600 });
    const options = { timeoutMs: 500, waitMs: 3_000 };
    await assert.rejects(client.lock('reports', options), { reason: 'taken', message: /within 3000 ms/ });
    for (const other of others) cluster.kill(other);
    await assert.rejects(client.lock('reports', options), (error: QuorateError) => {
      return error.isOutage && !error.message.startsWith('no ownership');
    });
  });
});

test('refused calls name their own keys, and refused watches delay no write', async () => {
  await withTestCluster({ members: 1, seed: 1 }, async (cluster) => {
    const { users, roles, authentication } = cluster.client;
    for (const name of ['root', 'app']) {
      await Promise.all([users.add(name, { password: 'secret' }), roles.add(name)]);
      await users.grantRole(name, name);
    }
    await roles.grantPermission('app', 'readwrite', { prefix: 'app/' });
    await authentication.enable();
    const clientWith = (password) =>
      cluster.startProcess(password, { user: { name: 'app', password } }).client;
    const subjectsOf = async (...calls): Promise<string[]> =>
      (await Promise.allSettled(calls)).map(
        ({ reason }) => `${reason.operation} ${reason.lock ?? reason.key}`,
      );

    const [wrong, client] = [clientWith('wrong'), clientWith('secret')];
    const sharingALogin = await subjectsOf(
      wrong.namespace('a/').get('own'),
      wrong.transact((tx) => tx.get('x')),
    );
    assert.deepEqual(sharingALogin, ['get own', 'transact x']);
    assert.deepEqual(
      await subjectsOf(
        client.lead('e', () => undefined),
        client.register('r', ''),
        client.values('v/').update('k', () => 1),
      ),
      ['lead e', 'register r', 'values.update v/k'],
    );

    for (let index = 0; index < 200; index += 1) client.watch(`other/${index}`);
    await cluster.advance(3_000);
    await client.put('app/k', '', { timeoutMs: 100 });
  });
});
