import assert from 'node:assert/strict';
import test from 'node:test';
import { openTestCluster } from 'quorate/testing';

test('a function that changes its own reads through the client runs twice, and the error says so', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const client = cluster.client.namespace('app/');
  const get = (tx) => tx.get('r/a');
  const first = async (tx) => (await Array.fromAsync(tx.range({ prefix: 'r/' }, { limit: 1 })))[0];
  for (const [read, slip, key] of [
    [get, () => client.put('r/a', '1'), 'r/a'],
    [get, () => client.set('r/a', '1'), 'r/a'],
    [get, () => void client.increment('r/a'), 'r/a'],
    [get, () => cluster.client.put('app/r/a', '1', { ttlSeconds: 3_600 }), 'r/a'],
    [get, () => client.values('r/').update('a', (n) => n + 1), 'r/a'],
    [get, () => client.transact((tx) => tx.increment('r/a')), 'r/a'],
    [first, (entry) => client.delete(entry.key), 'r/'],
  ]) {
    await client.putMany(['r/a', 'r/b', 'r/c'].map((each) => [each, '0']));
    let runs = 0;
    const work = async (tx) => {
      runs += 1;
      await slip(await read(tx));
      tx.put('r/a', '7');
    };
    const error = { code: 'conflict', key, outcome: 'unknown', message: /through the client/ };
    await assert.rejects(client.transact(work), error, String(slip));
    assert.equal(runs, 2, String(slip));
  }
});

test('writes that cause no conflict are not blamed for those of others, whose key is named', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const other = cluster.startProcess('other').client;
  await client.put('b', '0');
  const work = async (tx) => {
    await Promise.all([tx.get('a'), tx.increment('b')]);
    await Promise.all([client.increment('runs'), client.putIfMissing('b', '0'), client.delete('a')]);
    await other.increment('b');
  };
  await assert.rejects(client.transact(work, { attemptsMax: 4 }), {
    code: 'conflict',
    key: 'b',
    outcome: 'none',
  });
  assert.equal((await client.get('runs')).text(), '4');
});

test('a hung function gives up its key when it is cancelled, or when another has waited in vain', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const values = cluster.client.values('');
  const add = () => values.update('n', (n = 0) => n + 1, { timeoutMs: 500 });
  const cancel = new AbortController();
  await new Promise((hangs) => void values.update('n', () => new Promise(hangs), { signal: cancel.signal }));
  cancel.abort();
  assert.equal(await add(), 1);
  const late = Promise.withResolvers();
  const passed = values.update('n', () => late.promise, { timeoutMs: 100 });
  await assert.rejects(add(), { code: 'deadline-exceeded' });
  assert.equal(await add(), 2);
  late.resolve(0);
  await assert.rejects(passed, { code: 'conflict', key: 'n' });
});

test('an update keeps its place beyond its time limit while the later ones can wait', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const values = cluster.client.values('');
  const first = values.update('k', () => cluster.clock.sleep(700).then(() => 'first'), { timeoutMs: 500 });
  await cluster.advance(600);
  await Promise.all([first, values.update('k', () => 'second', { timeoutMs: 500 })]);
  assert.equal(await values.get('k'), 'second');
});

for (const where of ['another', 'the same']) {
  test(`updates of ${where} client respect a turn that outlasts their time limit`, async () => {
    await using cluster = await openTestCluster({ members: 1 });
    const { client, clock } = cluster;
    const values = (where === 'another' ? cluster.startProcess('quick').client : client).values('');
    const done = new AbortController();
    let updates = 0;
    const quick = [1, 2].map(async () => {
      for (; !done.signal.aborted; updates += 1)
        await values.update('n', (n = 0) => n + 1, { timeoutMs: 500 }).then(() => clock.sleep(200));
    });
    const slow = client.transact((tx) => tx.increment('n').then(() => clock.sleep(1_500)), {
      attemptsMax: 3,
    });
    await Promise.all([slow.finally(() => done.abort()), ...quick]);
    assert.equal(await values.get('n'), updates + 1);
  });
}

test('a put behind an update does not time out for the turn of another', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client, clock } = cluster;
  const slow = cluster
    .startProcess('slow')
    .client.transact((tx) => tx.increment('n').then(() => clock.sleep(2_000)));
  await cluster.advance(500);
  await client.put('n', '1');
  await cluster.advance(1_700);
  const limit = { timeoutMs: 1_000 };
  await Promise.all([client.values('').update('n', (n) => n + 1, limit), client.put('n', '10', limit), slow]);
  assert.equal((await client.get('n')).text(), '11');
});

test('time on demand passes during the pause after a conflict', async () => {
  await using cluster = await openTestCluster({ members: 1, time: 'on-demand' });
  const { client } = cluster;
  const create = async (tx) => {
    if ((await tx.get('n')) === null) await client.put('n', '5');
    return tx.increment('n');
  };
  assert.equal(await client.transact(create), 6);
});
