import assert from 'node:assert/strict';
import test from 'node:test';
import { type Live, type LiveUpdate, operation } from '@quorate/client';
import { openTestCluster } from 'quorate/testing';

/** Records what `view` makes of each round of a loop. */
function record<Current, Seen>(
  live: Live<Current>,
  view: (update: LiveUpdate<Current>) => Seen,
): { seen: Seen[]; ended: Promise<void> } {
  const seen: Seen[] = [];
  const loop = async (): Promise<void> => {
    for await (const update of live) seen.push(view(update));
  };
  return { seen, ended: loop() };
}

test('a live map has each transaction whole, through the loss of every member, and ends with its client', async () => {
  await using cluster = await openTestCluster();
  const { client } = cluster.startProcess('reader');
  const write = async (count: number): Promise<unknown> =>
    cluster.client.putMany(Object.entries({ 'n/a': `${count}`, 'n/b': `${count}` }), { timeoutMs: 60_000 });
  await write(0);
  const live = await client.values('n/').liveMap({ silenceMs: 60_000 });
  const { seen, ended } = record(live, ({ current }) => [...current].join(' '));
  for (const [index, member] of cluster.members.entries()) {
    cluster.kill(member);
    await write(index + 1);
    await cluster.restart(member);
  }
  await cluster.client.delete('n/a');
  await cluster.until(() => seen.length === 5);
  assert.deepEqual(seen, ['a,0 b,0', 'a,1 b,1', 'a,2 b,2', 'a,3 b,3', 'b,3']);
  await client.close();
  await ended;
  assert.equal(live.isInTouch, false);
});

test('a live map says when a silent partition cuts it off, and catches up after a compaction', async () => {
  await using cluster = await openTestCluster({ members: 1, heartbeatIntervalMs: 1_000 });
  const reader = cluster.startProcess('reader');
  const { revision: first } = await cluster.client.putMany(Object.entries({ 'n/gone': '', 'n/same': '' }));
  await cluster.client.compact(first);
  await using live = await reader.client.liveMap('n/');
  const { seen } = record(live, ({ isInTouch, changed }) => `${isInTouch} ${changed.join()}`);
  await cluster.advance(20_000);
  assert.deepEqual(seen, ['true gone,same'], 'a quiet store is no outage');
  cluster.partition(reader);
  await cluster.until(() => !live.isInTouch, { withinMs: 6_500 });
  assert.equal(live.outage?.code, 'unavailable');
  await cluster.client.transaction().then(operation.delete('n/gone'), operation.put('n/new', '')).commit();
  await cluster.advance(30_000);
  await cluster.client.compact((await cluster.client.put('other', '')).revision);
  cluster.heal();
  await cluster.until(() => seen.length === 3);
  assert.deepEqual(seen, ['true gone,same', 'false ', 'true gone,new']);
  assert.deepEqual([...live.current.keys()], ['same', 'new']);
});

test('the live value of a member without a majority is out of touch until it has one again', async () => {
  await using cluster = await openTestCluster();
  const leader = await cluster.until(() => cluster.leader);
  await using live = await leader.client.live('key');
  assert.equal(live.current, undefined);
  cluster.partition(leader);
  await cluster.until(() => !live.isInTouch, { withinMs: 12_000 });
  await cluster.client.put('key', 'new', { timeoutMs: 60_000 });
  cluster.heal();
  await cluster.until(() => live.isInTouch && live.current?.text() === 'new');
});

test('a live value is in touch after a failover, although nobody writes', async () => {
  await using cluster = await openTestCluster();
  await using live = await cluster.startProcess('reader').client.live('key');
  await cluster.client.put('key', 'last');
  await cluster.until(() => live.current !== undefined);
  for (const member of cluster.members) await cluster.restart(member);
  await cluster.advance(20_000);
  assert.equal(live.outage, null);
});

test('a live map stays in touch if the latest revision is too large for a watch', async () => {
  await using cluster = await openTestCluster({ members: 1, heartbeatIntervalMs: 1_000 });
  await cluster.client.putMany(['a', 'b', 'c'].map((key) => [key, new Uint8Array(40_000)] as const));
  const { client } = cluster.startProcess('reader', { responseMaxBytes: 65_536 });
  await using live = await client.liveMap('');
  const { seen } = record(live, ({ isInTouch, changed }) => `${isInTouch} ${changed.join()}`);
  await cluster.advance(20_000);
  assert.deepEqual(seen, ['true a,b,c']);
});

test('a loop that falls far behind gets all that has changed in one round', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await client.put('n/gone', '');
  await using live = await client.liveMap('n/');
  const loop = live[Symbol.asyncIterator]();
  await loop.next();
  await client.delete('n/gone');
  for (let count = 0; count < 5; count += 1) await client.put('n/large', new Uint8Array(1_000_000));
  await cluster.until(() => live.current.get('large')?.version === 5);
  const { value } = await loop.next();
  assert.deepEqual([value.changed, value.current.get('large').version], [['gone', 'large'], 5]);
});

test('keys that are not UTF-8 stay apart in a live map, and a signal closes it', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  for (const byte of [0xfe, 0xff]) await cluster.client.put(Uint8Array.of(0x61, byte), '');
  const stop = new AbortController();
  const { seen, ended } = record(
    await cluster.client.liveMap('a', { signal: stop.signal }),
    ({ current }) => current.size,
  );
  stop.abort();
  await ended;
  assert.deepEqual(seen, [2]);
});

test('a slow loop over latest() gets the present state, and a plain loop every state', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const numbers = cluster.client.values<number>('n/');
  await numbers.put('gone', 0);
  const live = await numbers.liveMap();
  const [latest, every] = [live.latest(), live[Symbol.asyncIterator]()];
  await Promise.all([latest.next(), every.next()]);
  await numbers.put('a', 1);
  await numbers.delete('gone');
  await live.waitForRevision((await numbers.put('a', 2)).revision);
  const { current, changed, revision } = (await latest.next()).value;
  assert.deepEqual([[...current], changed, revision], [[['a', 2]], ['a', 'gone'], live.revision]);
  assert.equal((await every.next()).value.current.get('a'), 1);
  const waiting = latest.next();
  await live.close();
  assert.equal((await waiting).done, true);
});

test('each of many waiters gets its own revision, also one that has changed other keys', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const live = await cluster.client.liveMap('n/');
  const first = live.revision;
  const reached: number[] = [];
  const [third, ...others] = [3, 1, 2].map((step) =>
    live.waitForRevision(first + step).then(() => reached.push(step)),
  );
  for (const key of ['n/a', 'n/b']) await cluster.client.put(key, '');
  await Promise.all(others);
  assert.deepEqual(reached, [1, 2]);
  await cluster.client.put('other', '');
  await third;
  assert.equal(live.revision, first + 3);
});
