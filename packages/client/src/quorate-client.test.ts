import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { compare, exists, missing } from './keys/compare.ts';
import type { QuorateClientOptions } from './client-options.ts';
import { operation } from './keys/operation.ts';
import { QuorateClient } from './quorate-client.ts';
import { FakeMember } from './testing/fake-member.ts';
import { inTestNamespace } from './testing/test-namespace.ts';

async function start(
  context: TestContext,
  options: Partial<QuorateClientOptions> = {},
): Promise<{ client: QuorateClient; member: FakeMember }> {
  const member = await FakeMember.start();
  const client = inTestNamespace(new QuorateClient({ endpoints: member.endpoint, ...options }));
  context.after(async () => {
    await client.close();
    await member.stop();
  });
  return { client, member };
}

test('get returns the value and the revisions of a put', async (context) => {
  const { client } = await start(context);
  assert.equal(await client.get('color'), null);
  assert.deepEqual(await client.put('color', 'blue'), { revision: 2, previous: null, lease: 0n });
  const { previous } = await client.put('color', 'red', { previous: true });
  assert.equal(previous?.text(), 'blue');
  const entry = await client.get('color');
  assert.equal(entry?.text(), 'red');
  assert.equal(entry?.keyText(), 'color');
  assert.deepEqual([entry?.createRevision, entry?.modRevision, entry?.version, entry?.lease], [2, 3, 2, 0n]);
  assert.equal((await client.get('color', { revision: 2 }))?.text(), 'blue');
});

test('keys and values can be any bytes', async (context) => {
  const { client } = await start(context);
  const every = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  await client.put(every, every);
  const entry = await client.get(every);
  assert.deepEqual(Uint8Array.from(entry?.key ?? []), every);
  assert.deepEqual(Uint8Array.from(entry?.value ?? []), every);
  await client.put('json', '{"a":[1]}');
  assert.deepEqual((await client.get('json'))?.json(), { a: [1] });
});

test('delete returns the number of deleted keys', async (context) => {
  const { client } = await start(context);
  await client.putMany([
    ['a/1', 'x'],
    ['a/2', 'y'],
    ['b', 'z'],
  ]);
  assert.deepEqual(await client.delete('nothing'), { revision: 2, deleted: 0, previous: [] });
  const { deleted, previous } = await client.deleteRange({ prefix: 'a/' }, { previous: true });
  assert.equal(deleted, 2);
  assert.deepEqual(
    previous.map((entry) => entry.text()),
    ['x', 'y'],
  );
  assert.equal(await client.count({ prefix: '' }), 1);
});

test('a range is read in pages, in either order, up to a limit', async (context) => {
  const { client, member } = await start(context);
  const keys = Array.from({ length: 10 }, (_, index) => `k${index}`);
  await client.putMany(keys.map((key) => [key, key.toUpperCase()]));
  const read = async (options: Parameters<QuorateClient['range']>[1]): Promise<string[]> => {
    const found: string[] = [];
    for await (const entry of client.range({ prefix: 'k' }, options)) found.push(entry.keyText());
    return found;
  };
  member.calls.length = 0;
  assert.deepEqual(await read({ pageSize: 3 }), keys);
  assert.equal(member.calls.length, 4);
  assert.deepEqual(await read({ pageSize: 3, order: 'descending' }), keys.toReversed());
  assert.deepEqual(await read({ pageSize: 3, limit: 7 }), keys.slice(0, 7));
  assert.deepEqual(await read({ limit: 0 }), []);
});

test('automatic pages grow, up to the size that has fitted after a refusal', async (context) => {
  const entries = Array.from({ length: 2_600 }, (_, index) => [`k${index}`, 'x'.repeat(100)] as const);
  const requestsWith = async (options: Partial<QuorateClientOptions>): Promise<number> => {
    const { client, member } = await start(context, options);
    await client.putMany(entries, { chunked: true });
    member.calls.length = 0;
    assert.equal(
      (await Array.fromAsync(client.range({ prefix: 'k' }, { pageSize: 'auto' }))).length,
      entries.length,
    );
    return member.calls.length;
  };
  assert.equal(await requestsWith({}), 3, 'pages of 500, 2,000 and the rest');
  assert.equal(
    await requestsWith({ responseMaxBytes: 200_000 }),
    5,
    '500, a refused 2,000, and three of 1,000',
  );
});

test('a range is a snapshot: later pages do not show writes that came after the first page', async (context) => {
  const { client } = await start(context);
  await client.putMany([
    ['a', '1'],
    ['b', '1'],
    ['c', '1'],
  ]);
  const seen: string[] = [];
  for await (const entry of client.range({ prefix: '' }, { pageSize: 1 })) {
    seen.push(`${entry.keyText()}=${entry.text()}`);
    await client.putMany([
      ['c', '2'],
      [`d${seen.length}`, '2'],
    ]);
  }
  assert.deepEqual(seen, ['a=1', 'b=1', 'c=1']);
});

test('a range fails with `compacted` if its revision is compacted', async (context) => {
  const { client } = await start(context);
  await client.putMany([
    ['a', '1'],
    ['b', '1'],
  ]);
  const pages = client.range({ prefix: '' }, { pageSize: 1 });
  assert.equal((await pages.next()).value?.keyText(), 'a');
  const { revision } = await client.put('a', '2');
  await client.compact(revision);
  await assert.rejects(pages.next(), { code: 'compacted', outcome: 'none' });
});

test('pages shrink when an answer is too large', async (context) => {
  const { client, member } = await start(context, { responseMaxBytes: 3_000 });
  for (let index = 0; index < 8; index += 1) await client.put(`k${index}`, 'x'.repeat(1_000));
  member.calls.length = 0;
  let count = 0;
  for await (const entry of client.range({ prefix: 'k' }, { pageSize: 8 })) count += entry.version;
  assert.equal(count, 8);
  assert.equal(member.calls.length, 6, 'pages of 8 and 4 were refused, those of 2 served');
  await assert.rejects(client.rangePage({ prefix: 'k' }), { code: 'response-too-large' });
});

test('lists, live maps, transactions and a chunked getMany halve a page that the member refuses', async (context) => {
  const { client, member } = await start(context);
  const keys = ['k1', 'k2', 'k3'];
  await client.putMany(keys.map((key) => [key, '1']));
  const details = 'quorate: the answer is too large; ask for less with a limit, or for keys only';
  const refusal = { kind: 'status', code: 8, details } as const;
  const countOf = async (entries: AsyncIterable<unknown>) => (await Array.fromAsync(entries)).length;
  for (const read of [
    () => countOf(client.range({ prefix: 'k' })),
    () => countOf(client.values('').list()),
    () => client.transact((tx) => countOf(tx.range({ prefix: 'k' }))),
    async () => (await client.getMany(keys, { chunked: true })).length,
    async () => {
      // Its first request reads only one key.
      member.faults.unshift({ kind: 'wait', until: Promise.resolve() });
      member.tellsWatches = true;
      await using live = await client.liveMap('k');
      return live.current.size;
    },
  ]) {
    member.faults.push(refusal, refusal);
    assert.equal(await read(), 3);
    assert.deepEqual(member.faults, []);
  }
  member.faults.push(refusal);
  await assert.rejects(client.getMany(keys), { code: 'answer-too-large' });
});

test('a large conditional put with a TTL has the outcome unknown if its lease cannot be read', async (context) => {
  const { client, member } = await start(context);
  member.faultyMethods = new Set(['Range']);
  member.faults.push({ kind: 'status', code: 7, details: 'etcdserver: permission denied', outcome: 'none' });
  await assert.rejects(client.put('a', 'x'.repeat(70_000), { ifRevision: 0, ttlSeconds: 3_600 }), {
    code: 'permission-denied',
    outcome: 'unknown',
  });
  assert.equal((await client.get('a'))?.value.length, 70_000);
});

test('rangePage supports every option of the API', async (context) => {
  const { client } = await start(context);
  await client.put('a', '3');
  await client.put('b', '1');
  await client.put('c', '2');
  const byValue = await client.rangePage(
    { prefix: '' },
    { sort: { by: 'value', order: 'descending' }, limit: 2 },
  );
  assert.deepEqual(
    byValue.items.map((entry) => entry.keyText()),
    ['a', 'c'],
  );
  assert.deepEqual([byValue.more, byValue.count, byValue.revision], [true, 3, 4]);
  const recent = await client.rangePage({ from: 'a' }, { minModRevision: 3, keysOnly: true });
  assert.deepEqual(
    recent.items.map((entry) => [entry.keyText(), entry.text()]),
    [
      ['b', ''],
      ['c', ''],
    ],
  );
  await assert.rejects(client.rangePage({ key: 'a' }, { revision: 99 }), {
    code: 'future-revision',
    grpcCode: 11,
  });
  await assert.rejects(client.rangePage({ key: 'a' }, { limit: -1 }), { code: 'invalid-argument' });
});

test('putMany is one transaction', async (context) => {
  const { client, member } = await start(context);
  const { revision } = await client.putMany(new Map([['a', '1'], ['b', '2']])); // biome-ignore format: one line
  assert.equal(revision, 2);
  assert.deepEqual(member.calls, ['Txn']);
  await assert.rejects(
    client.putMany([
      ['a', '1'],
      ['a', '2'],
    ]),
    { code: 'duplicate-key' },
  );
});

test('too many operations for one transaction are refused without `chunked`', async (context) => {
  const { client, member } = await start(context);
  const entries = Array.from({ length: 300 }, (_, index): [string, string] => [`k${index}`, `${index}`]);
  await assert.rejects(client.putMany(entries), { code: 'too-many-operations' });
  await assert.rejects(client.getMany(entries.map(([key]) => key)), { code: 'too-many-operations' });
  assert.deepEqual(member.calls, []);
  assert.deepEqual(await client.putMany(entries, { chunked: true }), { revision: 4 });
  const found = await client.getMany([...entries.map(([key]) => key), 'none'], { chunked: true });
  assert.equal(found.length, 301);
  assert.deepEqual([found[0]?.text(), found[299]?.text(), found[300]], ['0', '299', null]);
});

test('chunks with large values stay below the limit of a request', async (context) => {
  const { client, member } = await start(context);
  const entries = ['a', 'b', 'c'].map((key): [string, string] => [key, key.repeat(700_000)]);
  await client.putMany(entries, { chunked: true });
  assert.deepEqual(member.calls, ['Txn', 'Txn', 'Txn']);
});

test('a chunked getMany divides an answer that is too large', async (context) => {
  const { client } = await start(context, { responseMaxBytes: 100_000 });
  const keys = ['a', 'b', 'c', 'd', 'e'];
  await client.putMany(keys.map((key) => [key, key.repeat(40_000)]));
  await assert.rejects(client.getMany(keys), { code: 'response-too-large' });
  const found = await client.getMany(keys, { chunked: true });
  assert.deepEqual(
    found.map((entry) => entry?.text().slice(0, 1)),
    keys,
  );
});

test('putMany attaches the keys to a lease', async (context) => {
  const { client } = await start(context);
  await client.createLease({ id: 7n, ttlSeconds: 3_600 });
  await client.putMany([['a', '1'], ['b', '2']], { lease: 7n }); // biome-ignore format: one line
  assert.deepEqual(
    (await client.getMany(['a', 'b'])).map((entry) => entry?.lease),
    [7n, 7n],
  );
});

test('a failed chunked putMany reports how many entries were written', async (context) => {
  const { client, member } = await start(context);
  const entries = Array.from({ length: 300 }, (_, index): [string, string] => [`k${index}`, '']);
  await member.api.advanceTo(2);
  const refused = { kind: 'status', code: 8, details: 'etcdserver: mvcc: database space exceeded' } as const;
  member.faults.push({ kind: 'wait', until: Promise.resolve() }, refused);
  await assert.rejects(client.putMany(entries, { chunked: true }), { code: 'database-full', completed: 128 });
});

test('chunked getMany is one snapshot', async (context) => {
  const { client, member } = await start(context);
  const keys = Array.from({ length: 129 }, (_, index) => `k${String(index).padStart(3, '0')}`);
  await client.put('k128', 'before');
  let goOn = (): void => undefined;
  const until = new Promise<void>((resolve) => {
    goOn = resolve;
  });
  member.faults.push({ kind: 'wait', until });
  const reading = client.getMany(keys, { chunked: true });
  while (member.calls.length < 2) await new Promise(setImmediate);
  await client.put('k128', 'after');
  goOn();
  assert.equal((await reading)[128]?.text(), 'before');
});

test('a transaction runs one of its two lists of operations', async (context) => {
  const { client } = await start(context);
  const take = (): ReturnType<ReturnType<QuorateClient['transaction']>['commit']> =>
    client
      .transaction()
      .if(missing('lock'))
      .then(operation.put('lock', 'mine'), operation.range({ prefix: 'lo' }))
      .else(operation.get('lock'), operation.delete('other'))
      .commit();
  const first = await take();
  assert.equal(first.succeeded, true);
  assert.equal(first.revision, 2);
  assert.deepEqual(
    first.results.map((result) => result.kind),
    ['put', 'range'],
  );
  const second = await take();
  assert.equal(second.succeeded, false);
  const [got, deleted] = second.results;
  assert.equal(got?.kind === 'range' && got.items[0]?.text(), 'mine');
  assert.equal(deleted?.kind === 'delete' && deleted.deleted, 0);
});

test('conditions compare every property, and whole ranges', async (context) => {
  const { client } = await start(context);
  await client.put('a', 'x');
  await client.put('a', 'y');
  const holds = async (...conditions: ReturnType<typeof compare>[]): Promise<boolean> =>
    (
      await client
        .transaction()
        .if(...conditions)
        .commit()
    ).succeeded;
  assert.equal(await holds(exists('a'), missing('b')), true);
  assert.equal(await holds(compare('a', 'value', '=', 'y'), compare('a', 'version', '=', 2)), true);
  assert.equal(
    await holds(compare('a', 'createRevision', '<', 3), compare('a', 'modRevision', '>', 2)),
    true,
  );
  assert.equal(await holds(compare('a', 'lease', '!=', 0n)), false);
  assert.equal(await holds(compare({ prefix: '' }, 'version', '=', 2)), true);
  assert.throws(() => compare('a', 'version', '>=' as '>', 2), { code: 'invalid-argument' });
});

test('transactions nest', async (context) => {
  const { client } = await start(context);
  const inner = operation.transaction({ conditions: [exists('a')], failure: [operation.put('a', 'new')] });
  const { results } = await client.transaction().then(inner).commit();
  const [result] = results;
  assert.equal(result?.kind === 'transaction' && !result.succeeded && result.results.length, 1);
  assert.equal((await client.get('a'))?.text(), 'new');
});

test('a transaction that is awaited without commit fails instead of hanging', async (context) => {
  const { client } = await start(context);
  // The compiler refuses an `await` without `commit`, so the test bypasses it.
  const mistaken: unknown = client.transaction();
  await assert.rejects(Promise.resolve(mistaken), { code: 'invalid-argument', message: /await its commit/ });
});

test('members, status and health', async (context) => {
  const { client, member } = await start(context);
  member.members = [{ id: 0xabcn, name: 'one', clientUrls: ['http://x:1'] }];
  assert.deepEqual(await client.members(), [
    { id: 0xabcn, name: 'one', peerUrls: [], clientUrls: ['http://x:1'], isLearner: false },
  ]);
  const status = await client.status(`http://${member.endpoint}`);
  assert.equal(status.endpoint, member.endpoint);
  assert.deepEqual(
    [status.isLeader, status.memberId, status.term, status.databaseBytes],
    [true, 1n, 1, 16_384],
  );
  assert.equal(await client.health(), 'serving');
  await assert.rejects(client.status('elsewhere:1'), { code: 'invalid-argument' });
  for (const endpoint of [undefined, { timeoutMs: 100 }])
    await assert.rejects(client.status(endpoint), { code: 'invalid-argument', message: /must be a string/ });
});

test('calls with wrong arguments reject without sending a request', async (context) => {
  const { client, member } = await start(context);
  await assert.rejects(client.put(undefined as unknown as string, 'x'), { code: 'invalid-argument' });
  await assert.rejects(client.get('a', { timeoutMs: 0 }), { code: 'invalid-argument' });
  await assert.rejects(client.put('a', 'x'.repeat(3 * 1024 * 1024)), {
    code: 'request-too-large',
    outcome: 'none',
  });
  assert.deepEqual(member.calls, []);
  await assert.rejects(client.put('', 'x'), { code: 'key-not-provided', outcome: 'none', grpcCode: 3 });
});

test('many calls can share a signal and a connection', async (context) => {
  const { client, member } = await start(context, { callsMax: 16, timeoutMs: 600_000 });
  const { signal } = new AbortController();
  await Promise.all(Array.from({ length: 200 }, (_, index) => client.put(`k${index}`, 'v', { signal })));
  assert.equal(await client.count({ prefix: 'k' }), 200);
  assert.equal(member.connections, 1);
});

test('a client and its namespaces tell their default timeout', async () => {
  await using client = new QuorateClient({ endpoints: '127.0.0.1:1', timeoutMs: 1_234 });
  assert.deepEqual([client.defaultTimeoutMs, client.namespace('a/').defaultTimeoutMs], [1_234, 1_234]);
});
