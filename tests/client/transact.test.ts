import assert from 'node:assert/strict';
import test from 'node:test';
import fc from 'fast-check';
import { openTestCluster } from 'quorate/testing';
import { z } from 'zod';

const pairs = async (entries): Promise<string[]> =>
  (await Array.fromAsync(entries)).map((entry) => `${entry.keyText()}=${entry.text()}`);
const all = { prefix: '' };

/** How often a transaction runs that reads by `read` and writes, if `disturb` runs once between the two. */
async function runsOf(client, read, disturb): Promise<number> {
  await client.deleteRange(all);
  await client.putMany(['r/b', 'r/d', 'r/f'].map((key) => [key, '1']));
  let runs = 0;
  await client.transact(async (tx) => {
    await read(tx);
    if ((runs += 1) === 1) await disturb();
    tx.put('result', '');
  });
  return runs;
}

test('reads see the writes of the transaction, and it commits what a Map would hold', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const key = fc.constantFrom('a', 'b', 'b\0', 'c', 'd');
  const step = fc.record({
    kind: fc.constantFrom('put', 'delete', 'increment', 'get', 'range'),
    key,
    limit: fc.integer({ min: 0, max: 6 }),
    pageSize: fc.integer({ min: 1, max: 3 }),
    order: fc.constantFrom('ascending', 'descending'),
    form: fc.constantFrom('from', 'prefix', 'key'),
  });
  const property = fc.asyncProperty(fc.uniqueArray(key), fc.array(step), async (stored, steps) => {
    const model = new Map(stored.map((each) => [each, 7]));
    const listed = (has: (key: string) => boolean = () => true): string[] =>
      [...model.keys()]
        .filter(has)
        .sort()
        .map((each) => `${each}=${model.get(each)}`);
    await client.deleteRange(all);
    await client.putMany(stored.map((each) => [each, '7']));
    const work = async (tx): Promise<void> => {
      for (const { kind, key, form, ...options } of steps) {
        if (kind === 'put') tx.put(key, String(model.set(key, options.limit).get(key)));
        if (kind === 'delete') tx.delete(key, void model.delete(key));
        if (kind === 'increment') void tx.increment(key, 2, void model.set(key, (model.get(key) ?? 0) + 2));
        if (kind === 'get') assert.equal((await tx.get(key))?.text(), model.get(key)?.toString());
        if (kind !== 'range') continue;
        const has = {
          from: (each) => each >= key,
          prefix: (each) => each.startsWith(key),
          key: (each) => each === key,
        };
        const found = options.order === 'ascending' ? listed(has[form]) : listed(has[form]).reverse();
        assert.deepEqual(await pairs(tx.range({ [form]: key }, options)), found.slice(0, options.limit));
      }
    };
    await client.transact(work, { attemptsMax: 1 });
    assert.deepEqual(await pairs(client.range(all)), listed());
  });
  await fc.assert(property, { numRuns: 80, seed: 62 });
});

test('it runs again exactly if something that it has read has changed', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const range = (options?) => (tx) => pairs(tx.range({ prefix: 'r/' }, options));
  const [put, remove] = [(key) => () => client.put(key, '1'), (key) => () => client.delete(key)];
  const swap = () => Promise.all([client.delete('r/b'), client.put('r/c', '1')]);
  const rows = [
    ['a key is changed', (tx) => tx.get('r/b'), put('r/b'), 2],
    ['a key is deleted', (tx) => tx.get('r/b'), remove('r/b'), 2],
    ['a missing key is created', (tx) => tx.get('r/a'), put('r/a'), 2],
    ['an incremented key is changed', (tx) => tx.increment('r/b'), put('r/b'), 2],
    ['another key is changed', (tx) => tx.get('r/b'), put('r/d'), 1],
    ['a key that was only written is changed', (tx) => tx.get('r/b'), put('result'), 1],
    ['a range gets a key', range(), put('r/z'), 2],
    ['a range loses a key', range({ pageSize: 1 }), remove('r/d'), 2],
    ['a range gets one and loses one', range({ keysOnly: true }), swap, 2],
    ['a range is emptied', range(), () => client.deleteRange({ prefix: 'r/' }), 2],
    ['an empty range gets a key', (tx) => pairs(tx.range({ prefix: 's/' })), put('s/a'), 2],
    ['a key is added before the limit', range({ limit: 2 }), put('r/c'), 2],
    ['a key is added behind the limit', range({ limit: 2 }), put('r/e'), 1],
    ['a key is added before it, descending', range({ limit: 2, order: 'descending' }), put('r/e'), 2],
    ['a key is added behind it, descending', range({ limit: 2, order: 'descending' }), put('r/c'), 1],
  ];
  for (const [what, read, disturb, runs] of rows)
    assert.equal(await runsOf(client, read, disturb), runs, what);
});

test('it reads one snapshot, and a transaction that only reads never runs again but for a compaction', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  for (const [compacts, expected] of [
    [false, ['0', '0']],
    [true, ['1', '1']],
  ]) {
    const write = (value) => client.putMany(['a', 'b'].map((key) => [key, value]));
    await write('0');
    let runs = 0;
    const seen = await client.transact(async (tx) => {
      const a = await tx.get('a');
      const changed = (runs += 1) === 1 ? await write('1') : null;
      if (compacts && changed !== null) await client.compact(changed.revision);
      return [a.text(), (await tx.get('b').catch(() => null))?.text()];
    });
    assert.deepEqual(seen, expected);
  }
});

test('a range of any size takes one comparison, and too many keys are refused with the reason', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const keys = Array.from({ length: 700 }, (_, index) => `r/${index}`);
  await client.putMany(
    keys.map((key) => [key, '']),
    { chunked: true },
  );
  await client.transact(async (tx) =>
    tx.put('count', String((await pairs(tx.range({ prefix: 'r/' }))).length)),
  );
  assert.equal((await client.get('count')).text(), '700');
  const each = async (tx) =>
    tx.put('count', String((await Promise.all(keys.map((key) => tx.get(key)))).length));
  await assert.rejects(client.transact(each), {
    code: 'too-many-operations',
    message: /700 comparisons and 1 write/,
  });
});

test('an error of the function, or a refusal that it has not awaited, writes nothing', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const users = client.values('users/', z.object({ name: z.string() }));
  const unfinished = { code: 'invalid-argument', message: /still in use/ };
  const failing = [
    [() => Promise.reject(new RangeError('mine')), RangeError],
    [(tx) => void tx.increment('stock', -1, { min: 0 }), { code: 'out-of-bounds', key: 'stock' }],
    [(tx) => void tx.increment('written'), { code: 'not-a-number', key: 'written' }],
    [(tx) => void users.in(tx).put('a', { name: 7 }), { code: 'invalid-value', key: 'users/a' }],
    [(tx) => void tx.get('a'), unfinished],
    [
      (tx) =>
        void tx
          .range(all)
          .next()
          .catch(() => undefined),
      unfinished,
    ],
    [(tx) => void Promise.allSettled([tx.increment('a').then(() => tx.put('b', ''))]), unfinished],
    [
      (tx) =>
        void Promise.allSettled([
          users
            .in(tx)
            .put('a', { name: '' })
            .then(() => tx.put('b', '')),
        ]),
      unfinished,
    ],
    [(tx) => tx.put('a', 7), { code: 'invalid-argument' }],
    [(tx) => tx.put('a', '', { ttl: 7 }), { code: 'invalid-argument', message: /ttlSeconds/ }],
    [
      (tx) => cluster.startProcess('other').client.values('').in(tx),
      { code: 'invalid-argument', message: /another client or namespace/ },
    ],
  ];
  for (const [fail, error] of failing) {
    await assert.rejects(
      client.transact((tx) => fail(tx, tx.put('written', 'x'))),
      error,
    );
    assert.deepEqual(await pairs(client.range(all)), []);
  }
  const handled = await client.transact(async (tx) => {
    tx.put('written', 'x');
    try {
      return await tx.increment('stock', -1, { min: 0 }).then(String);
    } catch ({ code }) {
      return code;
    }
  });
  assert.deepEqual([handled, await pairs(client.range(all))], ['out-of-bounds', ['written=x']]);
  const ended = await client.transact((tx) => tx);
  assert.throws(() => ended.put('late', ''), { message: /still in use/ });
});

test('TTLs are set, kept and removed as by the calls of the client', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await Promise.all(['counted', 'replaced'].map((key) => client.put(key, '1', { ttlSeconds: 5 })));
  await client.transact((tx) => {
    tx.put('put', '1', { ttlSeconds: 5 });
    tx.put('replaced', '1');
    for (const key of ['put', 'counted', 'replaced']) void tx.increment(key, 1, { ttlSeconds: 500 });
    void tx.increment('created', 1, { ttlSeconds: 5 });
    void tx.increment('created');
  });
  assert.deepEqual(await pairs(client.range(all)), ['counted=2', 'created=2', 'put=2', 'replaced=2']);
  await cluster.advance(10_000);
  assert.deepEqual(await pairs(client.range(all)), ['replaced=2']);
});

test('typed views join it, in a namespace too, and a lock of the parent guards it', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const accounts = client.namespace('bank/').values('accounts/', z.number().min(0));
  await accounts.put('a', 5);
  const { held, key } = await client.lock('teller');
  const move = async (tx) => {
    const view = accounts.in(tx);
    void view.put('b', await view.get('a'));
    view.delete('a');
    return (await Array.fromAsync(view.list())).map((entry) => `${entry.key}=${entry.value}`);
  };
  const bank = client.namespace('bank/');
  assert.deepEqual(await bank.transact(move, { held }), ['b=5']);
  await client.delete(key);
  for (const work of [(tx) => tx.put('x', ''), (tx) => tx.increment('x'), (tx) => tx.get('x')])
    await assert.rejects(bank.transact(work, { held }), { code: 'not-owner', outcome: 'none' });
  assert.deepEqual(await pairs(client.range(all)), ['bank/accounts/b=5']);
});

test('the transactions of one client on one key run twice at most', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  const append = async (tx) => tx.put(`r/${(await pairs(tx.range({ prefix: 'r/' }))).length}`, '');
  for (const work of [(tx) => tx.increment('n'), append])
    await Promise.all(Array.from({ length: 60 }, () => client.transact(work, { attemptsMax: 2 })));
  assert.deepEqual([(await client.get('n')).text(), await client.count({ prefix: 'r/' })], ['60', 60]);
});

test('a buffer that the function uses again does not change what it has read or written', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await client.transact(async (tx) => {
    const bytes = Buffer.alloc(1);
    for (const key of ['a', 'b']) {
      const found = await tx.get(bytes.fill(key));
      if (key === 'a' && found === null) await client.put('a', 'other');
      tx.put(bytes, found?.value ?? bytes);
    }
  });
  assert.deepEqual(await pairs(client.range(all)), ['a=other', 'b=b']);
});

test('the updates and transactions of one client do not block each other', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client, clock } = cluster;
  const update = (key) => client.values('').update(key, (n = 0) => n + 1);
  const add = (...keys) => client.transact((tx) => Promise.all(keys.map((key) => tx.increment(key))));
  const repeat = async (call) => {
    for (let count = 0; count < 10; count += 1) await call('n');
  };
  await Promise.all([add, add, update].map(repeat));
  const slow = Array.from({ length: 4 }, () =>
    client.transact((tx) => tx.increment('hot').then(() => clock.sleep(3_000))),
  );
  await cluster.advance(3_100);
  const both = add('hot', 'cold');
  await cluster.advance(100);
  await Promise.all([...slow, both, update('cold')]);
  assert.deepEqual(await pairs(client.range(all)), ['cold=2', 'hot=5', 'n=30']);
});

test('a slow transaction at a follower does not starve beside quick updates', async () => {
  await using cluster = await openTestCluster();
  const leader = await cluster.until(() => cluster.leader);
  await cluster.client.raiseClusterVersion();
  const follower = cluster.members.find((member) => member !== leader);
  const done = new AbortController();
  let updates = 0;
  const quick = [leader, cluster.startProcess('a'), cluster.startProcess('b')].map(async ({ client }) => {
    for (; !done.signal.aborted; updates += 1)
      await client.values('').update('n', (n = 0) => n + 1, { attemptsMax: 3 });
  });
  await cluster.until(() => updates > 10);
  const slow = async (tx) => {
    const entries = await pairs(tx.range(all));
    await follower.clock.sleep(200);
    tx.put('report', entries.join());
  };
  await follower.client.transact(slow, { attemptsMax: 3 }).finally(() => done.abort());
  await Promise.all(quick);
  assert.equal((await cluster.client.get('n')).text(), String(updates));
});

test('a turn ends when its function throws, and when its process has died', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  for (const dies of [false, true]) {
    const other = cluster.startProcess(`other-${dies}`);
    const turn = Promise.withResolvers<void>();
    let runs = 0;
    const work = async (tx) => {
      await tx.increment('n');
      if ((runs += 1) === 1) return client.increment('n');
      turn.resolve();
      throw dies ? await new Promise(() => undefined) : new RangeError('sold out');
    };
    const failed = assert.rejects(other.client.transact(work), RangeError);
    await turn.promise;
    if (dies) cluster.kill(other);
    else await failed.then(() => cluster.advance(50));
    runs = 0;
    await client.transact((tx) => tx.increment('n', void (runs += 1)));
    assert.equal(runs, dies ? 2 : 1);
  }
});
