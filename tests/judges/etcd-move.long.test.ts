import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { patience } from '../compatibility/harness/etcdctl.ts';
import { succeed } from '../system/harness/command.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { EtcdProcess } from '../compatibility/harness/etcd-process.ts';
import {
  buildEtcd,
  debianEtcd,
  type EtcdRelease,
  missingBuiltEtcd,
  missingDebianEtcd,
  otherReleases,
} from '../compatibility/harness/etcd-release.ts';
import { base64, Gateway } from './moves/gateway.ts';
import { compact, continueHistory, endWithDeletion, passwords, writeHistory } from './moves/history.ts';
import { assertSame, observe } from './moves/observe.ts';
import { quorateSucceeds, startFrom } from './moves/restore.ts';

type Store = { readonly endpoint: string };
type HashKv = { readonly hash: number; readonly compacted: number; readonly revision: number };

const rootFlag = `--user=root:${passwords.root}`;

test("data moves from Debian's etcd and back", { skip: missingDebianEtcd }, () =>
  moveThereAndBack(debianEtcd),
);

test('data moves from the newest etcd and back', { skip: missingBuiltEtcd }, async () =>
  moveThereAndBack(await buildEtcd()),
);

for (const release of otherReleases) {
  test(`data moves from ${release.etcd} and back`, () => moveThereAndBack(release));
}

async function moveThereAndBack(release: EtcdRelease): Promise<void> {
  await using cluster = await TestCluster.prepare({
    members: 1,
    secure: false,
    flags: ['--client-snapshot-format=etcd'],
  });
  const member = cluster.member(0);
  const file = (name: string): string => join(cluster.directory, name);

  await using source = await EtcdProcess.start({ release });
  const compacted = await writeHistory(new Gateway(source.endpoint));
  const original = await observe(source.endpoint, compacted);
  const hash = await hashOf(release, source);

  await etcdctl(release, source, 'snapshot', 'save', file('source.db'));
  await printsHash(hash, 'snapshot', 'status', file('source.db'));
  await startFrom(file('source.db'), cluster);
  assertSame(await observe(member.endpoint, compacted), original, 'in Quorate');

  const from = [`--endpoints=${member.endpoint}`, rootFlag];
  await printsHash(hash, 'snapshot', 'save', file('back.db'), '--format=etcd', ...from);
  await using back = await EtcdProcess.start({ release, snapshot: file('back.db') });
  assertSame(await observe(back.endpoint, compacted), original, 'back in etcd');
  assert.deepEqual(await hashOf(release, back), hash);

  // The source gets the same writes as Quorate, so it says what the next etcd must have.
  // Only 3.4 forgets the deletions at the compaction point.
  const keepsDeletions = release !== debianEtcd;
  const later = await continueHistory(await rootOf(source), keepsDeletions);
  await continueHistory(await rootOf(member), keepsDeletions);
  await quorateSucceeds('snapshot', 'save', file('own.snapshot'), ...from);
  await printsHash(
    await hashOf(release, source),
    'snapshot',
    'convert',
    file('own.snapshot'),
    file('converted.db'),
  );

  // A compaction in Quorate changes the numbers of the rows within a revision, which only the HashKV shows.
  for (const store of [source, member]) await compact(await rootOf(store), later);
  const continued = await observe(source.endpoint, later);
  assertSame(await observe(member.endpoint, later), continued, 'after writes in Quorate');

  await etcdctl(release, member, 'snapshot', 'save', file('backup.db'));
  const status = await succeed(release.etcdutl, [
    'snapshot',
    'status',
    file('backup.db'),
    '--write-out=json',
  ]);
  assert.equal(JSON.parse(status.stdout).revision, await (await rootOf(member)).revision());
  await using restored = await EtcdProcess.start({ release, snapshot: file('backup.db') });
  assertSame(await observe(restored.endpoint, later), continued, "in etcd, from a backup by etcd's tools");
  await printsHash(await hashOf(release, restored), 'snapshot', 'status', file('backup.db'));

  await moveFromStopped(restored);
}

/** The file was written by Quorate and changed by etcd, so it also has free pages. */
async function moveFromStopped(etcd: EtcdProcess): Promise<void> {
  const compacted = await endWithDeletion(await rootOf(etcd));
  await etcd.stop();
  await using cluster = await TestCluster.prepare({ members: 1, secure: false });
  await startFrom(etcd.database, cluster);
  await etcd.restart();
  for (const store of [etcd, cluster.member(0)]) {
    const { revision } = await (await rootOf(store)).succeed('kv/put', { key: base64('twice') });
    assert.equal(revision, compacted + 1);
  }
  const expected = await observe(etcd.endpoint, compacted);
  assertSame(await observe(cluster.member(0).endpoint, compacted), expected, 'from the db of a stopped etcd');
}

async function printsHash({ hash }: HashKv, ...args: readonly string[]): Promise<void> {
  assert.match(await quorateSucceeds(...args), new RegExp(`\\b${hash}\\b`));
}

async function rootOf({ endpoint }: Store): Promise<Gateway> {
  return new Gateway(endpoint).login('root', passwords.root);
}

async function etcdctl(
  release: EtcdRelease,
  { endpoint }: Store,
  ...args: readonly string[]
): Promise<string> {
  return (await succeed(release.etcdctl, [`--endpoints=${endpoint}`, rootFlag, ...patience, ...args])).stdout;
}

async function hashOf(release: EtcdRelease, etcd: Store): Promise<HashKv> {
  const [{ HashKV }] = JSON.parse(await etcdctl(release, etcd, 'endpoint', 'hashkv', '--write-out=json'));
  return { hash: HashKV.hash, compacted: HashKV.compact_revision, revision: HashKV.header.revision };
}
