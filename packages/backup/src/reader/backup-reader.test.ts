import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readCatalog } from '../format/catalog.ts';
import { openDiskScratch } from '../node/disk-scratch.ts';
import { createSealer } from '../node/sealer.ts';
import { BackupWriter, backupStartMs, putCommand } from '../testing/backup-writer.ts';
import { MemoryBucket } from '../testing/memory-bucket.ts';
import { BackupReader } from './backup-reader.ts';
import type { ChainFilter, Target } from './choose-span.ts';
import { verifyChain } from './verify-backup.ts';

const sealer = createSealer(null);
const newest = { kind: 'newest' } as const;
const atSecond = (second: number): Target => ({ kind: 'time', wallMs: backupStartMs + second * 1_000 });

/** Entry N has revision N. Snapshots are at 1 and 6, and segments end at 4, 7 and 10. */
async function written(bucket = new MemoryBucket(), options = {}, value = 'v') {
  const writer = new BackupWriter(bucket, sealer, options);
  const [snapshots, segments] = [[await writer.snapshot()], [] as string[]];
  for (let index = 2; index <= 10; index++) {
    writer.run(putCommand(`k${index}`, value));
    if (index === 6) snapshots.push(await writer.snapshot());
    if (index % 3 === 1) segments.push(await writer.segment());
  }
  return { bucket, writer, snapshots, segments };
}

async function readerOf(bucket: MemoryBucket, filter?: ChainFilter): Promise<BackupReader> {
  return new BackupReader(
    { openScratch: openDiskScratch, bucket, sealer },
    await readCatalog(bucket),
    filter,
  );
}

async function revisionOf(bucket: MemoryBucket, target: Target, filter?: ChainFilter): Promise<number> {
  return (await (await readerOf(bucket, filter)).locate(target)).point.revision;
}

async function restore(bucket: MemoryBucket, target: Target) {
  const reader = await readerOf(bucket);
  const warnings: string[] = [];
  const observer = { progress: () => undefined, warn: (message: string) => void warnings.push(message) };
  await using aside = await reader.openStore(await reader.locate(target), observer);
  const { revision, sizes } = aside.store;
  return { revision, keys: sizes.existingKeys, digest: aside.store.digest(), warnings };
}

async function verify(bucket: MemoryBucket) {
  const reader = await readerOf(bucket);
  return verifyChain(reader, reader.chains()[0], () => undefined);
}

function cut(bucket: MemoryBucket, name: string): void {
  bucket.objects.set(name, bucket.objects.get(name).subarray(0, -1));
}

test('a time gives the last mark that is not after it', async () => {
  const { bucket } = await written();
  const seconds = [1, 1.9, 2, 3.9, 4, 6.5, 7, 9.9, 10, 1e6];
  const revisions = await Promise.all(seconds.map((second) => revisionOf(bucket, atSecond(second))));
  assert.deepEqual(revisions, [1, 1, 2, 2, 4, 6, 7, 8, 10, 10]);
  await assert.rejects(
    revisionOf(bucket, atSecond(0)),
    /before the oldest backup\. It can restore revision 1 .* to revision 10 /,
  );
  await assert.rejects(revisionOf(bucket, { kind: 'revision', revision: 11 }), /after the newest backup/);
});

test('a revision is exact within an entry that makes many', async () => {
  const { bucket, writer } = await written();
  const [keys, ids] = [['a', 'b', 'c'].map((key) => Buffer.from(key)), [1n, 2n]];
  writer.run({ $case: 'openSession', openSession: { id: 7n, idleMs: 1e6 } });
  const stamps = { session: 7n, firstIncomplete: 1, sequences: [1, 2, 3], nonces: [1, 2, 3] };
  writer.run({ $case: 'putMany', putMany: { ...stamps, keys, values: keys } });
  for (const ID of ids) writer.run({ $case: 'leaseGrant', leaseGrant: { ID, TTL: 60 } });
  // There is no lease 9, so the first write makes no revision.
  const writes = [9n, ...ids].map((id) => ({ operation: putCommand(`leased${id}`, 'v', id) }));
  writer.run({ $case: 'writeBatch', writeBatch: { writes, isAcknowledged: false } });
  writer.run({ $case: 'expireLeases', expireLeases: { term: 1, ids } });
  await writer.segment();
  for (const [revision, keyCount] of [
    [12, 11],
    [14, 13],
    [16, 13],
  ]) {
    const restored = await restore(bucket, { kind: 'revision', revision });
    assert.deepEqual([restored.revision, restored.keys], [revision, keyCount]);
  }
});

test('segments that overlap restore the same state, and verify', async () => {
  const { bucket, writer } = await written();
  writer.run(putCommand('late', 'v'));
  await writer.segment(8);
  const { digest, warnings } = await restore(bucket, newest);
  assert.deepEqual([digest, warnings], [writer.store.digest(), []]);
  const { objects, matchingSnapshots, restored, problems } = await verify(bucket);
  assert.deepEqual([objects, matchingSnapshots, restored, problems], [6, 1, [{ from: 1, to: 11 }], []]);
});

test('a gap is named, and nothing before it passes for the newest state', async () => {
  const { bucket, writer, segments } = await written();
  writer.run(putCommand('late', 'v'));
  await writer.segment();
  bucket.objects.delete(segments[2]);
  for (const target of [newest, atSecond(9)]) {
    await assert.rejects(
      revisionOf(bucket, target),
      /lacks the entries 8 to 10\. .* is revision 7 .* --index 7$/,
    );
  }
  assert.equal(await revisionOf(bucket, { kind: 'index', index: 7 }), 7);
  bucket.objects.delete(segments[0]);
  await assert.rejects(revisionOf(bucket, atSecond(3)), /is in a gap/);
  assert.match(
    (await verify(bucket)).problems.join(),
    /entries 2 to 6 are missing.*entries 8 to 10 are missing/,
  );
});

test('a damaged segment ends a restore, and a damaged snapshot is replaced by an older one', async () => {
  const { bucket, writer, snapshots, segments } = await written();
  cut(bucket, snapshots[1]);
  const { digest, warnings } = await restore(bucket, newest);
  assert.equal(digest, writer.store.digest());
  assert.match(warnings.join(), /\.snapshot is damaged: it is cut off.*An older snapshot is used/);
  cut(bucket, segments[2]);
  await assert.rejects(
    restore(bucket, newest),
    /\.segment is damaged: .* before it is revision 7 .* --index 7$/,
  );
  const { problems, restored } = await verify(bucket);
  assert.deepEqual([problems.length, restored], [2, [{ from: 1, to: 7 }]]);
});

test('objects of another history are not mixed in', async () => {
  const [{ bucket, snapshots, segments }, copy] = [await written(), await written(undefined, {}, 'other')];
  const take = (name: string) => bucket.objects.set(name, copy.bucket.objects.get(name));
  take(copy.segments[1]);
  assert.match((await restore(bucket, newest)).warnings.join(), /of another history, .* is left out/);
  bucket.objects.delete(segments[1]);
  await assert.rejects(restore(bucket, newest), /of another history than its neighbours/);
  bucket.objects.delete(snapshots[1]);
  await assert.rejects(restore(bucket, newest), /of another history than its neighbours/);
});

test('verify finds a snapshot that the changes do not lead to', async () => {
  const [{ bucket, snapshots }, copy] = [await written(), await written(undefined, {}, 'other')];
  bucket.objects.delete(snapshots[1]);
  await bucket.create(
    snapshots[1],
    sealer.seal(snapshots[1], sealer.open(copy.snapshots[1], copy.bucket.read(copy.snapshots[1]))),
  );
  assert.match(
    (await verify(bucket)).problems.join(),
    /has the hash \w{64}, but the changes before it lead to/,
  );
});

test('several clusters or histories need a choice', async () => {
  const { bucket, writer } = await written();
  await new BackupWriter(bucket, sealer, { startMs: backupStartMs + 3_600_000 }).snapshot();
  await assert.rejects(revisionOf(bucket, newest), /founded again or copied: choose one with --chain/);
  assert.equal(await revisionOf(bucket, atSecond(4)), 4);
  assert.equal(await revisionOf(bucket, newest, writer.id), 10);
  await written(bucket, { clusterId: 0xc2n });
  await assert.rejects(revisionOf(bucket, atSecond(4)), /several clusters: choose one with --cluster/);
  assert.equal(await revisionOf(bucket, newest, { clusterId: 0xc2n }), 10);
});

test('another key is a problem of one chain, and no earlier moment of that is suggested', async () => {
  const { bucket } = await written();
  const reader = new BackupReader(
    { openScratch: openDiskScratch, bucket, sealer: createSealer(Buffer.alloc(32)) },
    await readCatalog(bucket),
  );
  await assert.rejects(reader.locate(atSecond(9)), /leave out the key file$/);
  const { objects, problems } = await verifyChain(reader, reader.chains()[0], () => undefined);
  assert.deepEqual([objects, problems.length], [0, 1]);
  assert.match(problems[0], /is not encrypted/);
});

test('the key for tokens is in no segment', async () => {
  const { bucket, writer } = await written();
  const tokenKey = Buffer.from('the key that signs tokens');
  writer.run({ $case: 'authChange', authChange: { change: { $case: 'tokenKey', tokenKey } } });
  const name = await writer.segment();
  assert.equal(
    Buffer.concat(await Array.fromAsync(sealer.open(name, bucket.read(name)))).includes(tokenKey),
    false,
  );
});
