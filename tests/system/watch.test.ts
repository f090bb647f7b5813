import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import type { Watch } from '@quorate/client';
import { eventually, putUntilAcknowledged } from './harness/eventually.ts';
import { type Listing, listThroughStream } from './harness/list-stream.ts';
import { TestCluster } from './harness/test-cluster.ts';

let cluster: TestCluster;
before(async () => {
  cluster = await TestCluster.start();
});
after(async () => cluster[Symbol.asyncDispose]());

/** Records the revision of each event until the watch ends. */
function follow(watch: Watch): { readonly revisions: number[]; readonly end: Promise<void> } {
  const revisions: number[] = [];
  const read = async (): Promise<void> => {
    for await (const { revision } of watch) revisions.push(revision);
  };
  return { revisions, end: read() };
}

test('a watch delivers each event once and in order through failures of members and leaders', async () => {
  const { client } = cluster;
  const watches = Array.from({ length: 6 }, () => client.watch({ prefix: 'key' }, { previous: true }));
  const followers = watches.map(follow);
  await eventually('all watches are served', async () => {
    for (const { revision } of watches) assert.ok(revision > 0);
    return Promise.resolve();
  });
  const first = Math.min(...watches.map(({ revision }) => revision)) + 1;
  for (let round = 0; round < 3; round += 1) {
    for (let count = 0; count < 30; count += 1) {
      await putUntilAcknowledged(client, `key${count % 7}`, `${round}/${count}`);
    }
    const leader = await cluster.leader();
    await leader.kill();
    for (let count = 0; count < 30; count += 1) {
      await putUntilAcknowledged(client, `key${count % 7}`, `${round}/${count}`);
    }
    leader.start();
    await cluster.leader();
  }
  const last = (await client.put('key-last', '')).revision;
  await eventually('all watches have told the last change', async () => {
    for (const { revisions } of followers) assert.equal(revisions.at(-1), last);
    return Promise.resolve();
  });
  const expected = Array.from({ length: last - first + 1 }, (_, index) => first + index);
  for (const { revisions } of followers) {
    assert.deepEqual(revisions, expected.slice(expected.length - revisions.length));
    assert.ok(revisions.length >= 180);
  }
  await Promise.all(watches.map((watch) => watch.close()));
  await Promise.all(followers.map(({ end }) => end));
});

test('a watch fails if its next events are compacted', async () => {
  const { client } = cluster;
  for (const value of ['1', '2', '3']) await client.put('key', value);
  const { revision } = await client.put('key', '4');
  await client.compact(revision - 1);
  await cluster.catchUp();
  const late = client.watch('key', { startRevision: revision - 2 }).batches();
  await assert.rejects(late.next(), {
    code: 'compacted',
    compactedRevision: revision - 1,
  });
  const batches = client.watch('key', { startRevision: revision - 1 }).batches();
  assert.equal((await batches.next()).value?.revision, revision - 1);
  await batches.return?.();
});

test('watches move at once from a member that stops, and miss nothing', async () => {
  const { client } = cluster;
  const watches = Array.from({ length: 3 }, () => client.watch('key'));
  const followers = watches.map(follow);
  await eventually('all watches are served', async () => {
    for (const { revision } of watches) assert.ok(revision > 0);
    return Promise.resolve();
  });
  const revisions: number[] = [];
  for (const member of cluster.members) {
    await member.stop();
    revisions.push((await client.put('key', member.name)).revision);
    member.start();
    await cluster.leader();
  }
  await eventually('all is told', async () => {
    for (const follower of followers) assert.deepEqual(follower.revisions, revisions);
    return Promise.resolve();
  });
  await Promise.all(watches.map((watch) => watch.close()));
});

test('a list during writes and a watch from its revision give the correct state', async () => {
  const { client } = cluster;
  const size = 100_000;
  let writes = 0;
  const write = async (): Promise<void> => {
    writes += 1;
    await client.put(`list/${writes % 30}`, `${writes} `.padEnd(size, '.'));
    if (writes % 3 === 0) await client.delete(`list/${(writes * 7) % 30}`);
  };
  for (let count = 0; count < 30; count += 1) await write();
  const listings: { readonly listing: Listing; readonly watch: Watch }[] = [];
  for (const member of cluster.members) {
    const listing = await listThroughStream(cluster, member, 'list/', write);
    const watch = client.watch({ prefix: 'list/' }, { startRevision: listing.revision + 1 });
    listings.push({ listing, watch });
  }
  const { revision } = await client.put('list/last', 'last');
  const truth = new Map<string, string>();
  for await (const entry of client.range({ prefix: 'list/' })) truth.set(entry.keyText(), entry.text());
  for (const { listing, watch } of listings) {
    for await (const event of watch) {
      if (event.type === 'put') listing.values.set(event.keyText(), event.text());
      else listing.values.delete(event.keyText());
      if (event.revision === revision) break;
    }
    assert.deepEqual(listing.values, truth);
  }
});
