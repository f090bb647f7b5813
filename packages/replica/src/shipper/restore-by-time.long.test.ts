// The times of cluster versions below 6.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSegment } from '@quorate/backup/internal';
import { BackupReader, gapsOf } from '@quorate/backup/internal/reader';
import { PutRequest } from '@quorate/protocol';
import { BackedUpCluster, type BackedUpOptions } from '../testing/backed-up-cluster.ts';
import { plainSealer } from '../testing/plain-backup.ts';

const yearMs = 365 * 86_400_000;
const observer = { progress: () => undefined, warn: assert.fail };

async function begin(options?: BackedUpOptions): Promise<BackedUpCluster> {
  const cluster = await BackedUpCluster.begin({ ...options, versionPolicy: () => ({ max: 5 }) });
  await cluster.propose({ $case: 'raiseVersion', raiseVersion: { version: 4, isNilext: false } });
  return cluster;
}

/** Writes once, and returns a true time at which that write is the latest. */
async function write(cluster: BackedUpCluster): Promise<number> {
  await cluster.put();
  await cluster.clock.advance(600);
  return cluster.clock.wallMs() - 300;
}

async function restart(cluster: BackedUpCluster, between = (): unknown => undefined): Promise<void> {
  await cluster.close();
  between();
  for (const id of cluster.ids) await cluster.open(id);
  await cluster.shipped();
}

/** For each time the restored revision, or the two that a refusal offers. */
async function restoreAt(cluster: BackedUpCluster, times: number[]): Promise<(number | string)[]> {
  const { source, catalog } = await cluster.reader();
  const reader = new BackupReader({ ...source, nowMs: cluster.clock.wallMs() }, catalog);
  return Array.fromAsync(times, async (wallMs) => {
    try {
      await using scratchStore = await reader.openStore(
        await reader.locate({ kind: 'time', wallMs }),
        observer,
      );
      return scratchStore.store.revision;
    } catch (error) {
      if (/disagree\. Choose a state/.test(String(error))) return 'refused';
      const sides = /is not known: .* revision (\d+), with --chain .* revision (\d+), with/.exec(
        String(error),
      );
      if (sides === null) throw error;
      return `${sides[1]} or ${sides[2]}`;
    }
  });
}

for (const members of [1, 3]) {
  test(`the times of an outage survive a restart of ${members} members`, async () => {
    await using cluster = await begin({ members });
    const times = [await write(cluster)];
    cluster.bucket.isDown = true;
    for (let made = 0; made < 3; made += 1) times.push(await write(cluster));
    await cluster.clock.advance(1000);
    await restart(cluster, () => (cluster.bucket.isDown = false));
    times.push(await write(cluster));
    assert.deepEqual(await restoreAt(cluster, times), [3, 4, 5, 6, 7]);
  });
}

test('a time that no member has logged is refused', async () => {
  await using cluster = await begin();
  await write(cluster);
  await cluster.clock.advance(1000);
  cluster.bucket.isDown = true;
  const wallMs = await write(cluster);
  await cluster.put();
  await restart(cluster, () => (cluster.bucket.isDown = false));
  assert.deepEqual(await restoreAt(cluster, [wallMs]), ['3 or 5']);
});

test('a leader whose disk stalls does not stamp a write after a follower has answered it', async () => {
  await using cluster = await begin();
  await write(cluster);
  const stall = Promise.withResolvers<void>();
  cluster.disks[0].latency = () => stall.promise;
  const put = PutRequest.create({ key: Buffer.from('key') });
  await cluster.clock.finish(cluster.member(2).propose({ $case: 'put', put }, { deadlineMs: Infinity }));
  await cluster.clock.advance(400);
  const wallMs = cluster.clock.wallMs();
  await cluster.clock.advance(50);
  assert.deepEqual([cluster.member(1).status().role, cluster.member(1).store.revision], ['leader', 3]);
  stall.resolve();
  await cluster.clock.advance(1200);
  await write(cluster);
  assert.deepEqual(await restoreAt(cluster, [wallMs]), ['3 or 4']);
});

test('a leader that pauses for less than an election timeout does not stamp a write after a follower has answered it', async () => {
  await using cluster = await begin({ raft: { electionTimeoutTicks: 100 } });
  await write(cluster);
  const stall = Promise.withResolvers<void>();
  cluster.disks[0].latency = () => stall.promise;
  const put = PutRequest.create({ key: Buffer.from('key') });
  await cluster.clock.finish(cluster.member(2).propose({ $case: 'put', put }, { deadlineMs: Infinity }));
  cluster.clock.block(400);
  const wallMs = cluster.clock.wallMs() - 50;
  stall.resolve();
  await cluster.clock.settle();
  await cluster.clock.advance(1200);
  await write(cluster);
  assert.deepEqual(await restoreAt(cluster, [wallMs]), ['3 or 4']);
});

test("a wait for the leader's disk does not add to the precision of a restore", async () => {
  await using cluster = await begin();
  await write(cluster);
  const stall = Promise.withResolvers<void>();
  cluster.disks[0].latency = () => stall.promise;
  const put = PutRequest.create({ key: Buffer.from('key') });
  await cluster.clock.finish(cluster.member(2).propose({ $case: 'put', put }, { deadlineMs: Infinity }));
  const answeredMs = cluster.clock.wallMs();
  await cluster.clock.advance(400);
  stall.resolve();
  await cluster.clock.advance(1200);
  await write(cluster);
  assert.deepEqual(await restoreAt(cluster, [answeredMs + 210]), ['3 or 4']);
});

for (const [members, byMs, isRestarted, expected] of [
  [3, yearMs, false, [3, 4, 5, 6, 7]],
  [3, -yearMs, true, [3, 4, 5, 6, 7]],
  [1, yearMs, false, [3, 'refused', 'refused', 6, 7]],
  [1, 3000, false, [3, 'refused', 'refused', 6, 7]],
  [2, yearMs, false, [3, 'refused', 'refused', 6, 7]],
  [1, -yearMs, false, ['refused', 'refused', 5, 6, 7]],
  [1, -yearMs, true, ['refused', 'refused', 'refused', 6, 7]],
  [1, yearMs, true, ['refused', 'refused', 'refused', 'refused', 'refused']],
] as const) {
  test(`no wrong state comes of one clock of ${members} that ${isRestarted ? 'starts off' : 'jumps'} by ${byMs} ms`, async () => {
    let aheadMs = 0;
    await using cluster = await begin({
      members,
      clockAheadMs: (member) => (member === 1 ? aheadMs : 0),
    });
    const times = [await write(cluster)];
    for (const toMs of [byMs, 0]) {
      if (isRestarted) await restart(cluster, () => (aheadMs = toMs));
      aheadMs = toMs;
      await cluster.lead(1);
      times.push(await write(cluster), await write(cluster));
    }
    assert.deepEqual(await restoreAt(cluster, times), expected);
  });
}

test('a correction of the clock shows although the next upload comes after the wrong timestamps', async () => {
  let aheadMs = 0;
  await using cluster = await begin({ members: 1, clockAheadMs: () => aheadMs });
  await write(cluster);
  await restart(cluster, () => (aheadMs = 5000));
  await write(cluster);
  await cluster.shipped();
  await cluster.close();
  aheadMs = 0;
  cluster.bucket.isDown = true;
  await cluster.open(cluster.ids[0]);
  await cluster.lead(1);
  const wallMs = await write(cluster);
  await cluster.clock.advance(6000);
  await write(cluster);
  cluster.bucket.isDown = false;
  await cluster.shipped();
  assert.deepEqual(await restoreAt(cluster, [wallMs]), ['refused']);
});

test('small steps of a clock that add up to a jump give no wrong state', async () => {
  let aheadMs = 0;
  await using cluster = await begin({ members: 1, clockAheadMs: () => aheadMs });
  const times = [await write(cluster)];
  for (let step = 0; step < 5; step += 1) {
    aheadMs += 1000;
    times.push(await write(cluster));
  }
  times.push(await write(cluster), await write(cluster), await write(cluster));
  const [restored] = await restoreAt(cluster, [times[6]]);
  assert.equal(restored, 'refused');
});

test('no wrong state comes of clocks that are all set back before a leader is elected', async () => {
  let aheadMs = 0;
  await using cluster = await begin({ clockAheadMs: () => aheadMs });
  await write(cluster);
  await cluster.clock.advance(6000);
  const idleMs = cluster.clock.wallMs() - 1000;
  await cluster.close();
  for (const id of cluster.ids) await cluster.open(id);
  aheadMs = -5000;
  await write(cluster);
  aheadMs = 0;
  assert.deepEqual(await restoreAt(cluster, [idleMs, await write(cluster)]), ['refused', 5]);
});

test('a new key leaves a gap only if writes are missing', async () => {
  let key = 0;
  await using cluster = await begin({
    members: 1,
    differs: () => ({ sealer: plainSealer(key) }),
  });
  const idleMs = await write(cluster);
  await restart(cluster, () => (key = 1));
  assert.deepEqual(await restoreAt(cluster, [idleMs]), [3]);
  assert.equal((await (await cluster.reader(1)).locate({ kind: 'revision', revision: 3 })).point.revision, 3);
  cluster.bucket.isDown = true;
  const lostMs = await write(cluster);
  await cluster.put(2);
  key = 2;
  await restart(cluster, () => (cluster.bucket.isDown = false));
  await assert.rejects(restoreAt(cluster, [lostMs]), /is in a gap/);
  const chains = await cluster.chains();
  const gaps = chains.flatMap((chain) => gapsOf(chain, chains));
  assert.deepEqual(
    gaps.map((gap) => gap.split(': ')[1]),
    ['the revisions 4 to 5 are missing'],
  );
});

test('a wrong timestamp in a chain that was given up does not hide the newest state', async () => {
  let aheadMs = yearMs;
  await using cluster = await begin({
    members: 1,
    clockAheadMs: () => aheadMs,
    limits: { backlogMaxBytes: 40_000 },
  });
  await write(cluster);
  await restart(cluster, () => (aheadMs = 0));
  cluster.bucket.isDown = true;
  await cluster.put(100);
  await cluster.clock.advance(100);
  cluster.bucket.isDown = false;
  await cluster.shipped();
  const [old, current] = (await cluster.chains()).map(({ spans }) => spans[0].end);
  assert(old.wallMs > current.wallMs + yearMs / 2);
  assert.equal((await (await cluster.reader()).locate({ kind: 'newest' })).point.revision, 103);
});

test('a restarted member divides its backlog into segments', async () => {
  await using cluster = await begin({ members: 1, limits: { segmentMaxBytes: 2000 } });
  cluster.bucket.isDown = true;
  for (let made = 0; made < 130; made += 1) {
    await cluster.put();
    await cluster.clock.advance(10);
  }
  await restart(cluster, () => (cluster.bucket.isDown = false));
  assert.deepEqual(await cluster.restored(), [132]);
  const segments = (await cluster.chains())[0]?.spans[0]?.segments ?? [];
  // The log knows its sizes only to about 32 such entries.
  assert(segments.every(({ firstIndex, index }) => index - firstIndex < 45));
});

test('before the version is raised, segments have the old format, and the times of an outage are refused', async () => {
  await using cluster = await BackedUpCluster.begin({ members: 1 });
  await cluster.clock.advance(50);
  const times = [await write(cluster)];
  await write(cluster);
  cluster.bucket.isDown = true;
  times.push(await write(cluster));
  await write(cluster);
  await restart(cluster, () => (cluster.bucket.isDown = false));
  assert.deepEqual(await restoreAt(cluster, times), [3, '4 or 6']);
  const { source, catalog } = await cluster.reader();
  const { marks } = await readSegment(source, catalog.chains[0].spans[0].segments[0]);
  assert.deepEqual(Object.keys(marks[0]), ['index', 'revision', 'wallMs']);
});
