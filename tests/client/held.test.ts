/** The options `held` and `ifRevision` of every call that writes keys, against real members, in simulated time. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  exists,
  missing,
  operation,
  type QuorateClient,
  type QuorateError,
  type WriteOptions,
} from '@quorate/client';
import { withTestCluster } from 'quorate/testing';

const options = { members: 1, seed: 1 };

type Write = (client: QuorateClient, given: WriteOptions, lease: bigint) => Promise<unknown>;
type Writes = Readonly<Record<string, readonly Write[]>>;

const entries = (count: number) => Array.from({ length: count }, (_, n) => [`many/${n}`, 'v'] as const);

const revisionOf = async (client: QuorateClient) => (await client.get('n'))?.modRevision ?? 0;

/** Each finds the keys `n`, with a number and a lease, and `text`. Some are refused. */
// biome-ignore format: a table
const clientWrites: Writes = {
  put: [
    (c, o) => c.put('n', '2', o),
    (c, o) => c.put('n', '2', { ...o, ifRevision: 0 }),
    (c, o) => c.put('new', '2', { ...o, ifRevision: 0, lease: 7n }),
    async (c, o) => c.put('n', '2', { ...o, ifRevision: await revisionOf(c), previous: true, ttlSeconds: 600 }),
    (c, o) => c.put('n', '2', { ...o, previous: true, keepLease: true }),
    (c, o) => c.put('n', '2', { ...o, previous: true, ttlSeconds: 600 }),
    (c, o, lease) => c.put('new', '2', { ...o, lease }),
    (c, o) => c.put('new', '2', { ...o, lease: 7n }),
    (c, o) => c.put('new', '2', { ...o, keepLease: true }),
  ],
  set: [(c, o) => c.set('n', '2', o)],
  putIfMissing: [
    (c, o) => c.putIfMissing('n', '2', o),
    (c, o) => c.putIfMissing('new', '2', { ...o, ttlSeconds: 600 }),
    (c, o) => c.putIfMissing('new', '2', { ...o, lease: 7n }),
  ],
  expire: [(c, o) => c.expire('text', 600, o), (c, o) => c.expire('n', Infinity, o), (c, o) => c.expire('new', 600, o)],
  increment: [
    (c, o) => c.increment('n', 2, o),
    (c, o) => c.increment('new', 2, { ...o, ttlSeconds: 600 }),
    (c, o) => c.increment('n', 2, { ...o, max: 2 }),
    (c, o) => c.increment('text', 2, o),
  ],
  remove: [(c, o) => c.remove('n', o)],
  delete: [
    (c, o) => c.delete('n', { ...o, previous: true }),
    (c, o) => c.delete('new', o),
    (c, o) => c.delete('n', { ...o, ifRevision: 1 }),
    async (c, o) => c.delete('n', { ...o, ifRevision: await revisionOf(c), previous: true }),
  ],
  deleteRange: [(c, o) => c.deleteRange({ prefix: '' }, { ...o, previous: true })],
  putMany: [(c, o, lease) => c.putMany(entries(128), { ...o, lease }), (c, o) => c.putMany(entries(129), { ...o, chunked: true })],
  transact: [
    (c, o) => c.transact((tx) => tx.increment('n'), o),
    (c, o) => c.transact((tx) => tx.increment('n', 2, o)),
    (c, o) => c.transact((tx) => entries(128).forEach(([key, value]) => tx.put(key, value, o.held && { held: { ...o.held } }))),
    (c, o) => c.transact((tx) => tx.delete('n', o)),
    (c, o) => c.transact((tx) => c.values('').in(tx).put('n', 2, o)),
    (c, o) => c.transact((tx) => c.values('').in(tx).delete('n', o)),
  ],
  transaction: [
    (c, o) => c.transaction().then(operation.put('n', '2'), operation.get('n')).commit(o),
    (c, o) => c.transaction().if(missing('n')).then(operation.put('n', '2')).else(operation.delete('n')).commit(o),
    (c, o) => c.transaction().if(exists('n')).then(operation.put('n', '2'), operation.increment('text')).commit(o),
    (c, o) => c.transaction().then(operation.get('n')).commit(o),
  ],
};

const viewWrites: Writes = {
  expire: [
    (c, o) => c.values('').expire('text', 600, o),
    (c, o) => c.values('').expire('n', Infinity, o),
    (c, o) => c.values('').expire('new', 600, o),
  ],
  put: [(c, o) => c.values('').put('n', 2, o), (c, o) => c.values('').put('n', 2, { ...o, ttlSeconds: 600 })],
  putIfMissing: [
    (c, o) => c.values('').putIfMissing('n', 2, o),
    (c, o) => c.values('').putIfMissing('new', 2, o),
  ],
  delete: [(c, o) => c.values('').delete('n', o)],
  update: [
    (c, o) => c.values<number>('').update('n', (n = 0) => n + 1, o),
    (c, o) => c.values('').update('n', () => 2, { ...o, ttlSeconds: 600 }),
  ],
};

/** They read, administer, or keep keys of their own, whose leases say who owns them. */
const otherClientMethods = `
  get ttl range rangePage count getMany watch live liveMap usage versions namespace values compact close
  grantLease createLease renewLease revokeLease leaseStatus leases lock tryLock campaign lead leader observe register schedule
  members addMember removeMember updateMember promoteMember moveLeader status diagnose clients release health alarms clearAlarm
  clusterVersion raiseClusterVersion defragment hashKv revisionTimes snapshot`;
const otherViewMethods = 'count get getEntry getMany ttl in list watch live liveMap';

function methodsOf(owner: object): string[] {
  return Object.entries(Object.getOwnPropertyDescriptors(Object.getPrototypeOf(owner)))
    .filter(([name, { value }]) => name !== 'constructor' && typeof value === 'function')
    .map(([name]) => name);
}

/** Makes a write in a namespace of its own. Returns its ending and the keys, without the revisions and ids that differ. */
async function observe(space: QuorateClient, write: Write, given: WriteOptions) {
  const { id } = await space.createLease({ ttlSeconds: 3_600 });
  await space.put('text', 'a');
  const { revision: start } = await space.put('n', '1', { lease: id });
  const ending = await write(space, given, id).then(
    (result) => ({ result }),
    (error: unknown) => {
      const { code, outcome, operation, key, operationIndex } = error as QuorateError;
      return { code, outcome, operation, key, operationIndex };
    },
  );
  const { items } = await space.rangePage({ prefix: '' });
  const ttl = await space.leaseStatus(items.find((item) => item.lease !== 0n)?.lease ?? 0n);
  const leases = ['0', String(id)];
  const text = JSON.stringify({ ending, items, ttlSeconds: ttl?.ttlSeconds }, (name, value: unknown) => {
    if (/revision$/i.test(name)) return Number(value) - start;
    if (name !== 'lease') return value;
    if (!leases.includes(String(value))) leases.push(String(value));
    return leases.indexOf(String(value));
  });
  return JSON.parse(text) as { ending: Record<string, unknown>; items: unknown };
}

test('every method that writes keys is the same with `held` while that lasts, and is refused afterwards', () =>
  withTestCluster(options, async ({ client }) => {
    for (const [owner, writes, others] of [
      [client, clientWrites, otherClientMethods],
      [client.values(''), viewWrites, otherViewMethods],
    ] as const) {
      const listed = [...Object.keys(writes), ...others.trim().split(/\s+/)];
      assert.deepEqual(
        methodsOf(owner).sort(),
        listed.sort(),
        'a new method that writes keys must obey `held`',
      );
    }
    const locks = client.namespace('locks/');
    const [kept, lost] = [await locks.lock('kept'), await locks.lock('lost')];
    await lost.release();
    let count = 0;
    const space = (): QuorateClient => client.namespace(`${(count += 1)}/`);
    const untouched = await observe(space(), async () => undefined, {});
    for (const write of [clientWrites, viewWrites].flatMap((writes) => Object.values(writes).flat())) {
      const plain = await observe(space(), write, {});
      assert.deepEqual(await observe(space(), write, { held: kept.held }), plain, String(write));
      const { ending, items } = await observe(space(), write, { held: lost.held });
      assert.deepEqual(
        [ending['code'], ending['outcome'], items],
        ['not-owner', 'none', untouched.items],
        String(write),
      );
      await assert.rejects(write(client, { held: kept as never }, 0n), /held must be the `held` of a lock/);
    }
  }));

test('every write takes the context of a lock, a leader and a job, and obeys its `held` and its signal', () =>
  withTestCluster(options, async ({ client }) => {
    let count = 0;
    const space = (): QuorateClient => client.namespace(`${(count += 1)}/`);
    const untouched = await observe(space(), async () => undefined, {});
    const writes = [clientWrites, viewWrites].flatMap((each) => Object.values(each).flat());
    // One write passes on nothing but `held`.
    const passing = writes.filter((write) => !String(write).includes('o.held'));
    passing.push(
      (c, o) => c.transact((tx) => tx.put('n', '2', { ...o, keepLease: true })),
      (c, o) => c.transact((tx) => tx.put('new', '2', { ...o, ttlSeconds: 600 })),
    );
    for (const start of [
      (work) => client.lock('lock', work),
      (work) => client.lead('leader', work),
      (work) => client.schedule('job', '0 0 1 1 *', work).then(() => client.jobs.runNow('job')),
    ]) {
      const [began, ending] = [Promise.withResolvers<WriteOptions>(), Promise.withResolvers<void>()];
      const started = start((context) => {
        began.resolve(context);
        return ending.promise;
      });
      const context = await began.promise;
      for (const write of passing) {
        assert.deepEqual(
          await observe(space(), write, context),
          await observe(space(), write, {}),
          String(write),
        );
        for (const [change, code] of [
          [{ held: exists('nothing') }, 'not-owner'],
          [{ signal: AbortSignal.abort() }, 'cancelled'],
        ] as const) {
          const { ending, items } = await observe(space(), write, { ...context, ...change });
          assert.deepEqual([ending['code'], items], [code, untouched.items], String(write));
        }
      }
      ending.resolve();
      await (await started)?.close?.();
    }
  }));

test('the fields of a context are refused on their own, and by a call without `held`', () =>
  withTestCluster(options, ({ client }) =>
    client.lock('lock', async (context) => {
      const { held, fencingToken, signal } = context;
      for (const [call, name] of [
        [() => client.put('k', 'v', { fencingToken } as never), 'fencingToken'],
        [() => client.put('k', 'v', { ...context, ttl: 60 } as never), 'ttl'],
        [() => client.transact(() => undefined, { held, attempt: 3 } as never), 'attempt'],
        [() => client.transact((tx) => tx.put('k', 'v', { held, signal } as never)), 'signal'],
        [() => client.get('k', context), 'fencingToken'],
      ] as const)
        await assert.rejects(call, {
          code: 'invalid-argument',
          message: new RegExp(`has no option ${name}`),
        });
    }),
  ));

test('a chunked putMany that loses its lock says what it has written', () =>
  withTestCluster(options, async ({ client }) => {
    // This condition ends with the first chunk.
    const call = client.putMany(entries(200), { chunked: true, held: missing('many/0') });
    await assert.rejects(call, { code: 'not-owner', outcome: 'unknown', completed: 128 });
    assert.equal(await client.count({ prefix: 'many/' }), 128);
  }));

test('writes with and without `held` keep their order and take effect once when the leader dies', () =>
  withTestCluster({ members: 3, seed: 1 }, async (cluster) => {
    const { client } = cluster;
    const { held } = await client.lock('lock', { ttlSeconds: 3_600 });
    const calls: Promise<unknown>[] = [];
    const expected: string[] = [];
    const watch = client.watch('k');
    await watch.ready;
    for (let n = 0; n < 60; n += 4) {
      const given = (step: number): WriteOptions => ({
        timeoutMs: 60_000,
        ...((n + step) % 3 ? { held } : {}),
      });
      calls.push(
        client.put('k', String(n), given(0)),
        client.increment('k', 1, given(1)),
        client.values('').put('k', n + 2, { ...given(2), ttlSeconds: 600 }),
        client.set('k', String(n + 3), given(3)),
      );
      expected.push(...[n, n + 1, n + 2, n + 3].map(String));
    }
    await calls[10];
    cluster.kill(cluster.leader!);
    await Promise.all(calls);
    const seen: string[] = [];
    for await (const { entry } of watch) if (seen.push(entry.text()) === expected.length) break;
    assert.deepEqual([seen, (await client.get('k'))?.version], [expected, expected.length]);
  }));

test('a new client obeys `held` in expire, before it knows the version of the cluster', () =>
  withTestCluster(options, async (cluster) => {
    const lock = await cluster.client.lock('lock');
    await lock.release();
    await cluster.client.put('k', 'v');
    for (const key of ['k', 'missing']) {
      const { client } = cluster.startProcess(key);
      await assert.rejects(client.expire(key, 600, { held: lock.held }), { code: 'not-owner' });
    }
    assert.deepEqual(await cluster.client.leases(), []);
  }));

test('every write refuses a guard without a value and a misspelt one, and changes nothing', () =>
  withTestCluster(options, async ({ client }) => {
    const wrong = [undefined, null, false].flatMap((value) => [{ held: value }, { ifRevision: value }]);
    const { revision } = await client.put('n', '1');
    for (const write of [clientWrites, viewWrites].flatMap((each) => Object.values(each).flat())) {
      // These replace a guard that they are given.
      if (/ifRevision|o\.held/.test(String(write))) continue;
      for (const given of [...wrong, { hled: missing('n') }, { ifRevision: Number.NaN }]) {
        const message = `${String(write)} with ${Object.keys(given).join()}`;
        await assert.rejects(
          async () => write(client, given as never, 0n),
          { code: 'invalid-argument' },
          message,
        );
      }
    }
    assert.equal((await client.rangePage({ prefix: '' })).revision, revision);
  }));

test('a transaction with `held` as its condition runs `else`, unless its options have `held` too', () =>
  withTestCluster(options, async ({ client }) => {
    const lock = await client.lock('lock');
    await lock.release();
    const transaction = client
      .transaction()
      .if(lock.held)
      .then(operation.put('k', 'v'))
      .else(operation.get('k'));
    const { succeeded, results } = await transaction.commit();
    assert.deepEqual([succeeded, results.length, await client.get('k')], [false, 1, null]);
    await assert.rejects(transaction.commit({ held: lock.held }), { code: 'not-owner' });
  }));

/** Calls that write several keys, and one that has a condition of its own. They refuse `ifRevision`. */
const withoutIfRevision = ['putIfMissing', 'deleteRange', 'putMany', 'transaction'];

test('every write of one key obeys `ifRevision`: it is the same at the current revision, and refused at a stale one', () =>
  withTestCluster(options, async ({ client }) => {
    const { held } = await client.lock('lock');
    let count = 0;
    const space = (): QuorateClient => client.namespace(`${(count += 1)}/`);
    const untouched = await observe(space(), async () => undefined, {});
    for (const [method, writes] of [clientWrites, viewWrites].flatMap((each) => Object.entries(each))) {
      if (withoutIfRevision.includes(method)) continue;
      // These give the option to a write of the key `n`, and do not replace it.
      const ofOneKey = writes.filter(
        (write) => /\('n', /.test(String(write)) && !String(write).includes('ifRevision'),
      );
      assert.notEqual(ofOneKey.length, 0, `${method} has no write of the key n`);
      for (const [write, given] of ofOneKey.flatMap((each) => [
        [each, {}] as const,
        [each, { held }] as const,
      ])) {
        const at =
          (offset: number): Write =>
          async (c, o, lease) =>
            write(c, { ...o, ifRevision: (await revisionOf(c)) + offset } as WriteOptions, lease);
        const plain = await observe(space(), write, {});
        assert.deepEqual(await observe(space(), at(0), given), plain, String(write));
        const { ending, items } = await observe(space(), at(-1), given);
        assert.deepEqual(
          [ending['code'], ending['outcome'], items],
          ['conflict', 'none', untouched.items],
          String(write),
        );
      }
    }
  }));
