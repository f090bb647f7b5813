import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { damageIndexFile } from './harness/file-damage.ts';
import { eventually } from './harness/eventually.ts';
import type { MemberProcess } from './harness/member-process.ts';
import { TestCluster } from './harness/test-cluster.ts';

/** Enough that another thread reads them for a snapshot. */
const keys = 100_000;

const compactingSoon = [
  ...['--snapshot-count', '100', '--snapshot-log-bytes', '1MiB'],
  ...['--snapshot-catchup-entries', '10', '--snapshot-catchup-bytes', '100KiB'],
];

function writeAll(cluster: TestCluster, text: string): Promise<unknown> {
  const entries = Array.from(
    { length: keys },
    (_, number) => [`key/${number}`, `${text} ${number}`] as const,
  );
  return cluster.client.putMany(entries, { chunked: true });
}

/** The number of keys in one member's own data, and a hash of them. */
async function summaryOf(cluster: TestCluster, member: MemberProcess): Promise<string> {
  return cluster.onlyThrough(member, async (client) => {
    const hash = createHash('sha256');
    let count = 0;
    for await (const { key, value, modRevision } of client.range({ prefix: '' }, { serializable: true })) {
      hash.update(key).update(value).update(`${modRevision}`);
      count += 1;
    }
    return `${count} keys, ${hash.digest('hex')}`;
  });
}

function hasSaid(member: MemberProcess, message: RegExp): boolean {
  return member.logLines().some(({ msg }) => message.test(msg));
}

test('a follower catches up on a large store, although the leader dies after it has offered a half-written snapshot', async () => {
  await using cluster = await TestCluster.start({ flags: compactingSoon });
  const leader = await cluster.leader();
  const [behind, other] = await cluster.followers();
  assert(behind !== undefined && other !== undefined);
  await writeAll(cluster, 'old');
  await behind.kill();
  await writeAll(cluster, 'new');

  behind.start();
  await eventually('the follower fetches a half-written snapshot', () => {
    assert(hasSaid(behind, /fetches the snapshot .* still being written/));
  });
  await leader.kill();
  await cluster.client.put('last', '1');
  leader.start();
  await eventually('all members have the same data', async () => {
    const expected = await summaryOf(cluster, other);
    assert.match(expected, new RegExp(`^${keys + 1} keys`));
    for (const member of [behind, leader]) assert.equal(await summaryOf(cluster, member), expected);
  });
  const said = cluster.members.flatMap((member) => member.logLines().map(({ msg }) => msg));
  assert(said.some((msg) => msg.includes('installed the snapshot of entry')));
  assert(!said.some((msg) => msg.includes('the thread that reads the store for snapshots has failed')));
});

test('a member with a large store and a damaged index file starts with all its data', async () => {
  await using cluster = await TestCluster.start({ members: 1 });
  const member = cluster.member(0);
  await writeAll(cluster, 'old');
  const expected = await summaryOf(cluster, member);
  await member.stop();
  await damageIndexFile(member, 'flipped-bit', 50);
  await cluster.startAll();
  assert.equal(await summaryOf(cluster, member), expected);
  assert(hasSaid(member, /the index file is missing, old or damaged/));
});
