import assert from 'node:assert/strict';
import { test } from 'node:test';
import { objectName, parseObjectName } from '@quorate/backup';
import { createSealer } from '@quorate/backup/node';
import { type ChainFilter, type Target, verifyChain } from '@quorate/backup/reader';
import { MemoryBucket } from '@quorate/backup/testing/memory-bucket';
import { PutRequest } from '@quorate/protocol';
import { BackedUpCluster, type BackedUpOptions } from '../testing/backed-up-cluster.ts';
import { openMemoryReader, plainSealer } from '../testing/plain-backup.ts';

const sealer = createSealer(null);
const newest = { kind: 'newest' } as const;
const at = (wallMs: number): Target => ({ kind: 'time', wallMs });

function put(key: string, value: string, lease = 0n) {
  return {
    $case: 'put',
    put: PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value), lease }),
  } as const;
}

/** Puts the real envelope around a cluster's objects. It takes real time, so a cluster on a manual clock cannot use it. */
async function sealed(plain: MemoryBucket, bucket = new MemoryBucket(), rename = (name: string) => name) {
  for (const name of plain.objects.keys()) {
    await bucket.create(rename(name), sealer.seal(rename(name), plainSealer().open(name, plain.read(name))));
  }
  return bucket;
}

/** Snapshots have the revisions 2 and 8, and segments end at 4, 6, 8, 10 and 12. */
async function write({
  value = 'v',
  last = 12,
  ...options
}: BackedUpOptions & { value?: string; last?: number }) {
  await using cluster = await BackedUpCluster.begin({
    members: 1,
    limits: { snapshotAfterSegments: 3, segmentEveryMs: 50 },
    ...options,
  });
  const timestamps: number[] = [];
  for (let revision = 3; revision <= last; revision += 1) {
    await cluster.clock.advance(revision % 2 === 0 ? 20 : 100);
    // A timestamp is rounded up to the end of its millisecond.
    timestamps[revision] = cluster.clock.wallMs() + 1;
    await cluster.propose(put(`k${revision}`, value));
  }
  const { store } = cluster.member(1);
  const [index, digest] = [store.appliedIndex, store.digest()];
  await cluster.shipped();
  const [chain] = await cluster.chains();
  const { snapshots, segments } = chain.spans[0];
  return {
    plain: cluster.bucket,
    bucket: await sealed(cluster.bucket),
    chain,
    snapshots,
    segments,
    timestamps,
    index,
    digest,
  };
}

/** Two timelines with the same id, chain and indexes, as a cluster and its copy have. */
const [original, copy] = [await write({}), await write({ value: 'other' })];
const { snapshots, segments, timestamps } = original;
const written = (): MemoryBucket => new MemoryBucket(undefined, new Map(original.bucket.objects));

async function revisionOf(bucket: MemoryBucket, target: Target, filter?: ChainFilter): Promise<number> {
  const { point, rest } = await (await openMemoryReader(bucket, { sealer, ...filter })).locate(target);
  return (rest ?? point).revision;
}

async function restore(bucket: MemoryBucket, target: Target) {
  const reader = await openMemoryReader(bucket, { sealer });
  const warnings: string[] = [];
  const observer = { progress: () => undefined, warn: (message: string) => void warnings.push(message) };
  await using scratchStore = await reader.openStore(await reader.locate(target), observer);
  const { revision, sizes } = scratchStore.store;
  return { revision, keys: sizes.existingKeys, digest: scratchStore.store.digest(), warnings };
}

async function verify(bucket: MemoryBucket) {
  const reader = await openMemoryReader(bucket, { sealer });
  return verifyChain(reader, reader.chains()[0], () => undefined);
}

function cut(bucket: MemoryBucket, name: string): void {
  bucket.objects.set(name, bucket.objects.get(name).subarray(0, -1));
}

test('a time gives the last write that is not after it', async () => {
  const bucket = written();
  assert.deepEqual(
    [...snapshots, ...segments].map(({ revision }) => revision),
    [2, 8, 4, 6, 8, 10, 12],
  );
  for (let revision = 3; revision <= 12; revision += 1) {
    assert.equal(await revisionOf(bucket, at(timestamps[revision] - 1)), revision - 1);
    assert.equal(await revisionOf(bucket, at(timestamps[revision])), revision);
  }
  assert.equal(await revisionOf(bucket, at(timestamps[12] + 1e9)), 12);
  await assert.rejects(
    revisionOf(bucket, at(timestamps[3] - 1e6)),
    /before the oldest backup\. It can restore revision 2 .* to revision 12 /,
  );
  await assert.rejects(revisionOf(bucket, { kind: 'revision', revision: 13 }), /after the newest backup/);
});

test('a revision is exact within an entry that makes many', async () => {
  await using cluster = await BackedUpCluster.begin({ members: 1 });
  const [keys, ids] = [['a', 'b', 'c'].map((key) => Buffer.from(key)), [1n, 2n]];
  await cluster.propose({ $case: 'openSession', openSession: { id: 7n, idleMs: 1e6 } });
  const stamps = { session: 7n, firstIncomplete: 1, sequences: [1, 2, 3], nonces: [1, 2, 3] };
  await cluster.propose({ $case: 'putMany', putMany: { ...stamps, keys, values: keys } });
  for (const ID of ids) await cluster.propose({ $case: 'leaseGrant', leaseGrant: { ID, TTL: 60 } });
  // There is no lease 9, so the first write makes no revision.
  const writes = [9n, ...ids].map((id) => ({ operation: put(`leased${id}`, 'v', id) }));
  await cluster.propose({ $case: 'writeBatch', writeBatch: { writes, isAcknowledged: false } });
  await cluster.propose({
    $case: 'expireLeases',
    expireLeases: { term: cluster.member(1).status().term, ids },
  });
  await cluster.shipped();
  const bucket = await sealed(cluster.bucket);
  for (const [revision, keyCount] of [
    [4, 3],
    [6, 5],
    [8, 5],
  ]) {
    const restored = await restore(bucket, { kind: 'revision', revision });
    assert.deepEqual([restored.revision, restored.keys], [revision, keyCount]);
  }
});

test('segments that overlap restore the same state, and verify', async () => {
  // The same timeline in longer segments, as another leader may cut it.
  const twin = await write({ limits: { segmentEveryMs: 250 } });
  const bucket = await sealed(twin.plain, written());
  bucket.objects.delete(objectName(segments[1]));
  const { digest, warnings } = await restore(bucket, { kind: 'index', index: original.index });
  assert.deepEqual([digest, warnings], [original.digest, []]);
  const { objects, matchingSnapshots, restored, problems } = await verify(bucket);
  assert.deepEqual(
    [objects, matchingSnapshots, restored, problems],
    [[...bucket.objects.keys()].filter(parseObjectName).length, 1, [{ from: 2, to: 12 }], []],
  );
});

test('a gap is named, and nothing before it passes for the newest state', async () => {
  const bucket = written();
  const { firstIndex, index } = segments[3];
  bucket.objects.delete(objectName(segments[3]));
  for (const target of [newest, at(timestamps[10])]) {
    await assert.rejects(
      revisionOf(bucket, target),
      new RegExp(
        `lacks the entries ${firstIndex} to ${index}\\. .* is revision 8 .*index:? ${firstIndex - 1}\\b`,
      ),
    );
  }
  assert.equal(await revisionOf(bucket, { kind: 'index', index: firstIndex - 1 }), 8);
  bucket.objects.delete(objectName(segments[0]));
  await assert.rejects(revisionOf(bucket, at(timestamps[3])), /is in a gap/);
  const gaps = [segments[0], segments[3]].map(
    (lost) => `entries ${lost.firstIndex} to ${lost.index} are missing`,
  );
  assert.match((await verify(bucket)).problems.join(), new RegExp(gaps.join('.*')));
});

test('a damaged segment ends a restore, and a damaged snapshot is replaced by an older one', async () => {
  const bucket = written();
  cut(bucket, objectName(snapshots[1]));
  const { digest, warnings } = await restore(bucket, { kind: 'index', index: original.index });
  assert.equal(digest, original.digest);
  assert.match(warnings.join(), /\.snapshot is damaged: it is cut off.*An older snapshot is used/);
  cut(bucket, objectName(segments[4]));
  await assert.rejects(
    restore(bucket, newest),
    new RegExp(`\\.segment is damaged: .* before it is revision 10 .*index:? ${segments[3].index}\\b`),
  );
  const { problems, restored } = await verify(bucket);
  assert.deepEqual([problems.length, restored], [2, [{ from: 2, to: 10 }]]);
});

test('objects of another timeline are not mixed in', async () => {
  const bucket = written();
  const foreign = objectName(copy.segments[3]);
  bucket.objects.set(foreign, copy.bucket.objects.get(foreign));
  assert.match((await restore(bucket, newest)).warnings.join(), /of another history, .* is left out/);
  for (const lost of [segments[3], snapshots[1]]) {
    bucket.objects.delete(objectName(lost));
    await assert.rejects(restore(bucket, newest), /of another history than its neighbours/);
  }
});

test('verify finds a snapshot that the changes do not lead to', async () => {
  const bucket = written();
  const [own, foreign] = [snapshots[1], copy.snapshots[1]].map(objectName);
  bucket.objects.delete(own);
  await bucket.create(own, sealer.seal(own, sealer.open(foreign, copy.bucket.read(foreign))));
  assert.match(
    (await verify(bucket)).problems.join(),
    /has the hash \w{64}, but the changes before it lead to/,
  );
});

test('several clusters or timelines need a choice', async () => {
  const bootstrappedAgain = await write({ last: 2, seed: 500, clockAheadMs: () => 3_600_000 });
  const bucket = await sealed(bootstrappedAgain.plain, written());
  await assert.rejects(revisionOf(bucket, newest), {
    code: 'ambiguous',
    message: /bootstrapped again or copied/,
  });
  assert.equal(await revisionOf(bucket, at(timestamps[4])), 4);
  assert.equal(await revisionOf(bucket, newest, { chain: original.chain.chain }), 12);
  await sealed(original.plain, bucket, (name) => name.replace('07/', 'c2/'));
  await assert.rejects(revisionOf(bucket, at(timestamps[4])), {
    code: 'ambiguous',
    message: /several clusters/,
  });
  assert.equal(await revisionOf(bucket, newest, { clusterId: 0xc2n }), 12);
});

test('another key is a problem of one chain, and no earlier moment of that is suggested', async () => {
  const reader = await openMemoryReader(written(), { sealer: createSealer(Buffer.alloc(32)) });
  await assert.rejects(reader.locate(at(timestamps[9])), /leave out the key file$/);
  const { objects, problems } = await verifyChain(reader, reader.chains()[0], () => undefined);
  assert.deepEqual([objects, problems.length], [0, 1]);
  assert.match(problems[0], /is not encrypted/);
});
