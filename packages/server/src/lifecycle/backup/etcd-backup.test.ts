import assert from 'node:assert/strict';
import { test } from 'node:test';
import { convertEtcdFile, summarizeEtcdFile } from '@quorate/backup/files';
import { diskWith, realSnapshot } from '@quorate/backup/testing';
import { summarizeSnapshot } from '@quorate/kv';
import { seededRandom } from '@quorate/raft/testing';
import { type FileSystem, SnapshotDirectory } from '@quorate/storage';
import { clusterIdentity } from '../../configuration/cluster-identity.ts';
import { restoreBackup, type RestoredBackup } from './restore-backup.ts';

const snapshot = realSnapshot('3.7');
const initialMembers = ['n1', 'n2'].map((name) => ({ name, peerUrl: `http://${name}:2380` }));

function restore(
  fileSystem: FileSystem,
  file: string,
  name: string,
  bumpRevision = 0,
): Promise<RestoredBackup> {
  const { clusterId, members } = clusterIdentity('token', initialMembers);
  const own = members.find((member) => member.name === name);
  assert.ok(own !== undefined);
  const member = { dataDir: `/${name}`, name, memberId: own.id };
  const configuration = { ...member, clusterId, members, initialClusterToken: 'token' };
  const random = seededRandom(1);
  return restoreBackup({ fileSystem, file, configuration, random, bumpRevision, progress: () => undefined });
}

async function writtenBy(fileSystem: FileSystem, name: string) {
  const file = await (await SnapshotDirectory.open(fileSystem, `/${name}/snapshot`)).openLatest();
  assert.ok(file !== null);
  const summary = await summarizeSnapshot(file.content());
  await file.close();
  return { summary, digest: file.digest };
}

test('initial members get the same bytes, from a snapshot of etcd or its data directory', async () => {
  const { fileSystem } = await diskWith({
    '/saved': snapshot,
    '/etcd/member/snap/db': snapshot.subarray(0, -32),
  });
  const { etcd, clusterId, bumpRevision, revoked, ...summary } = await restore(fileSystem, '/saved', 'n1');
  assert.deepEqual([bumpRevision, revoked.leases], [0, 0]);
  assert.equal(etcd?.hashKv, 1_111_618_204);
  assert.equal((await restore(fileSystem, '/etcd', 'n2')).clusterId, clusterId);
  const written = await writtenBy(fileSystem, 'n1');
  assert.deepEqual(written.summary, summary);
  assert.deepEqual(await writtenBy(fileSystem, 'n2'), written);
});

test("a converted file restores like etcd's own, also with a higher revision", async () => {
  const { fileSystem } = await diskWith({ '/in/saved': snapshot });
  await convertEtcdFile(fileSystem, '/in/saved', '/in/converted');
  const expected = {
    revision: 116,
    compactedRevision: 116,
    keys: 109,
    records: 109,
    leases: 2,
    formatVersion: 3,
  };
  assert.partialDeepStrictEqual(await restore(fileSystem, '/in/saved', 'n1', 100), expected);
  assert.partialDeepStrictEqual(await restore(fileSystem, '/in/converted', 'n2', 100), expected);
});

test('the database of an etcd that runs or has crashed is refused', async () => {
  const { fileSystem } = await diskWith({
    '/etcd/member/snap/db': snapshot,
    '/etcd/member/wal/0.tmp': Buffer.of(0),
  });
  for (const name of ['/etcd', '/etcd/member', '/etcd/member/snap/db']) {
    await assert.rejects(summarizeEtcdFile(fileSystem, name), { code: 'locked', message: /etcd still runs/ });
  }
});

test('a bad file makes no directory, and a full disk leaves no data', async () => {
  const { disk, fileSystem } = await diskWith({
    '/in/cut': snapshot.subarray(0, 20_000),
    '/in/saved': snapshot,
  });
  await assert.rejects(restore(fileSystem, '/in/cut', 'n1'), { code: 'damaged' });
  assert.deepEqual(await fileSystem.list('/'), ['in']);
  disk.capacityBytes = 20_000 + snapshot.length + 5_000;
  await assert.rejects(convertEtcdFile(fileSystem, '/in/saved', '/in/converted'), { code: 'disk-full' });
  assert.deepEqual((await fileSystem.list('/in')).toSorted(), ['cut', 'saved']);
  await assert.rejects(restore(fileSystem, '/in/saved', 'n1'), { code: 'disk-full' });
  assert.deepEqual(await fileSystem.list('/n1/snapshot'), []);
  assert.ok(!(await fileSystem.list('/n1')).includes('identity.json'));
});
