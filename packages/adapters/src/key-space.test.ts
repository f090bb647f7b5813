import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { FakeMember, inTestNamespace } from '@quorate/client/testing';
import { KeySpace } from './key-space.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember();
const hourMs = 60 * 60 * 1000;
const standingClock = { nowMs: () => 0, dateMs: () => 0 };

/** How many leases a space has taken for its keys. */
async function leasesOf(prefix: string): Promise<number> {
  const leases = new Set<bigint>();
  for await (const { lease } of client.range({ prefix })) leases.add(lease);
  return leases.size;
}

test('keys that vanish at nearly the same time share leases, and none vanishes early', async () => {
  const clock = { ms: 0, nowMs: () => clock.ms, dateMs: () => clock.ms };
  const space = new KeySpace(client, 'shared/', clock);
  await Promise.all(['a', 'b', 'c'].map(async (name) => space.put({ name, value: '', ttlMs: hourMs })));
  assert.equal(await leasesOf('shared/'), 1);
  for (let second = 0; second < 100; second += 1) {
    clock.ms += 1_000;
    await space.put({ name: `later ${second}`, value: '', ttlMs: hourMs });
  }
  const leases = await leasesOf('shared/');
  assert.ok(leases > 1 && leases < 10, `${leases} leases`);
  const first = await client.leaseStatus((await space.get('a'))?.lease ?? 0n);
  assert.ok(first !== null && first.ttlSeconds >= 3_600 && first.ttlSeconds <= 3_600 * 1.01);
});

test('few keys share a lease, because they are deleted in one step', async () => {
  const space = new KeySpace(client, 'many/', standingClock);
  const names = Array.from({ length: 1_500 }, (_, place) => `${place}`);
  await space.putMany(names.map((name) => ({ name, value: '', ttlMs: hourMs })));
  assert.equal(await leasesOf('many/'), 2);
});

test('takes another lease if the one before has ended early', async () => {
  const space = new KeySpace(client, 'revoked/', standingClock);
  await space.put({ name: 'a', value: '1', ttlMs: hourMs });
  await client.revokeLease((await space.get('a'))?.lease ?? 0n);
  await space.put({ name: 'b', value: '2', ttlMs: hourMs });
  assert.equal((await space.get('b'))?.text(), '2');
});

test('takes another lease after a suspension, during which only the time of day went on', async () => {
  const clock = { date: 0, nowMs: () => 0, dateMs: () => clock.date };
  const space = new KeySpace(client, 'suspended/', clock);
  await space.put({ name: 'a', value: '', ttlMs: hourMs });
  clock.date += hourMs / 2;
  await space.put({ name: 'b', value: '', ttlMs: hourMs });
  await space.put({ name: 'c', value: '', ttlMs: hourMs });
  assert.equal(await leasesOf('suspended/'), 2);
});

test('takes a time to live of any length', async () => {
  const space = new KeySpace(client, 'long/');
  await space.put({ name: 'a', value: '', ttlMs: 9_000 * 365 * 24 * hourMs });
  assert.equal(await leasesOf('long/'), 1);
});

test('clears many keys in steps, and none beside them', async () => {
  const space = new KeySpace(client, 'steps/');
  await space.putMany(Array.from({ length: 5_100 }, (_, place) => ({ name: `a${place}`, value: '' })));
  await space.put({ name: 'b', value: '' });
  const { revision } = await client.put('steps', 'beside');
  await space.clear('a');
  assert.equal((await client.put('steps', 'beside')).revision, revision + 3);
  assert.equal(await space.count(), 1);
  await space.clear();
  assert.equal(await space.count(), 0);
  assert.equal((await client.get('steps'))?.text(), 'beside');
});

test('of items with the same name the last one counts, and missing ones are no error', async () => {
  const space = new KeySpace(client, 'names/');
  await space.putMany([
    { name: 'a', value: '1' },
    { name: 'a', value: '2', ttlMs: hourMs },
  ]);
  assert.equal((await space.get('a'))?.text(), '2');
  assert.deepEqual(await space.deleteMany(['a', 'a', 'none']), new Set(['a']));
  assert.equal((await space.putIf(0, { name: 'c', value: '1', ttlMs: hourMs })) !== null, true);
  assert.equal(await space.putIf(0, { name: 'c', value: '2', ttlMs: hourMs }), null);
});

test('clear halves a page of keys that is too large', async (context) => {
  const member = await FakeMember.start();
  context.after(() => member.stop());
  await using root = new QuorateClient({ endpoints: member.endpoint, responseMaxBytes: 5_000 });
  const limited = inTestNamespace(root);
  const space = new KeySpace(limited, 'long/', standingClock);
  await limited.putMany(Array.from({ length: 20 }, (_, n) => [`long/${n}${'x'.repeat(1_000)}`, '']));
  await space.clear('');
  assert.equal(await space.count(), 0);
});
