import assert from 'node:assert/strict';
import { test } from 'node:test';
import { thisMember } from '@quorate/kv';
import { PutRequest } from '@quorate/protocol';
import { BackedUpCluster, type BackedUpOptions } from '../testing/backed-up-cluster.ts';
import { plainSealer } from '../testing/plain-backup.ts';

const yearMs = 365 * 86_400_000;
const observer = { progress: () => undefined, warn: assert.fail };

async function begin(options: BackedUpOptions): Promise<BackedUpCluster> {
  const cluster = await BackedUpCluster.begin(options);
  await cluster.propose({ $case: 'raiseVersion', raiseVersion: { version: 6, isNilext: false } });
  return cluster;
}

/** Writes once, and returns a true time at which that write is the latest. */
async function write(cluster: BackedUpCluster, pauseMs = 300): Promise<number> {
  await cluster.clock.advance(pauseMs);
  await cluster.put();
  await cluster.clock.advance(pauseMs);
  return cluster.clock.wallMs();
}

async function restart(cluster: BackedUpCluster, between: () => unknown): Promise<void> {
  await cluster.close();
  between();
  for (const id of cluster.ids) await cluster.open(id);
  await cluster.shipped();
}

/** For each time the restored revision, or those that a refusal lists. */
async function restoreAt(cluster: BackedUpCluster, times: number[]): Promise<(number | string)[]> {
  await cluster.shipped();
  const reader = await cluster.reader();
  return Array.fromAsync(times, async (wallMs) => {
    try {
      await using scratchStore = await reader.openStore(
        await reader.locate({ kind: 'time', wallMs }),
        observer,
      );
      return scratchStore.store.revision;
    } catch (error) {
      if (!String(error).includes("is not known: the cluster's clock")) throw error;
      return Array.from(String(error).matchAll(/revision (\d+)/g), ([, revision]) => revision).join(' or ');
    }
  });
}

test('writes that are milliseconds apart keep their times through an outage and a restart', async () => {
  await using cluster = await begin({ members: 3 });
  const times = [await write(cluster)];
  cluster.bucket.isDown = true;
  await cluster.clock.advance(500);
  for (let made = 0; made < 3; made += 1) times.push(await write(cluster, 1));
  await restart(cluster, () => (cluster.bucket.isDown = false));
  assert.deepEqual(await restoreAt(cluster, times), [3, 4, 5, 6]);
  const reader = await cluster.reader();
  assert.equal(await reader.revisionOf(await reader.locate({ kind: 'time', wallMs: times[2] }), observer), 5);
});

for (const [members, byMs, isRestarted, expected] of [
  [3, yearMs, false, [3, 4, 5, 6, 7]],
  [3, yearMs, true, [3, 4, 5, 6, 7]],
  [2, yearMs, false, [3, 4, 5, 6, 7]],
  [2, yearMs, true, [3, 4, 5, 6, 7]],
  [2, -yearMs, true, [3, 4, 5, 6, 7]],
  [1, yearMs, false, [3, '3', '3', 6, 7]],
  [1, -yearMs, false, [3, '5', 5, 6, 7]],
  [1, yearMs, true, [3, 3, 3, '3 or 6', '3 or 7']],
] as const) {
  test(`one clock of ${members} ${isRestarted ? 'starts off' : 'jumps'} by ${byMs} ms, and is corrected`, async () => {
    let aheadMs = 0;
    await using cluster = await begin({ members, clockAheadMs: (member) => (member === 1 ? aheadMs : 0) });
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

test('a time that the clock has passed twice is found within one segment', async () => {
  let aheadMs = 0;
  await using cluster = await begin({ members: 1, clockAheadMs: () => aheadMs });
  await write(cluster, 1500);
  const twiceMs = await write(cluster);
  await write(cluster);
  cluster.bucket.isDown = true;
  await write(cluster);
  aheadMs = -2500;
  await write(cluster);
  await write(cluster, 3000);
  cluster.bucket.isDown = false;
  assert.deepEqual(await restoreAt(cluster, [twiceMs]), ['4 or 7']);
});

test('a time before a new key needs the old one', async () => {
  let key = 0;
  await using cluster = await begin({ members: 1, differs: () => ({ sealer: plainSealer(key) }) });
  const idleMs = (await write(cluster)) - 1;
  await restart(cluster, () => (key = 1));
  assert.deepEqual(await restoreAt(cluster, [idleMs]), [3]);
  const laterMs = await write(cluster);
  assert.deepEqual(await restoreAt(cluster, [idleMs]), [3]);
  assert.equal((await (await cluster.reader(1)).locate({ kind: 'time', wallMs: laterMs })).point.revision, 4);
});

test('a time is refused that the clock may have passed in a pause, before it was set back', async () => {
  let aheadMs = 0;
  await using cluster = await begin({ members: 1, clockAheadMs: () => aheadMs });
  const twiceMs = (await write(cluster, 3000)) - 500;
  aheadMs = -2000;
  await write(cluster);
  await write(cluster, 2000);
  assert.deepEqual(await restoreAt(cluster, [twiceMs]), ['3 or 4']);
});

test('a write keeps its time behind the key for tokens, which a backup leaves out', async () => {
  await using cluster = await begin({ members: 1 });
  const beforeMs = await write(cluster);
  const change = { $case: 'tokenKey', tokenKey: new Uint8Array(32) } as const;
  const bodies = [
    { $case: 'authChange', authChange: { change } },
    { $case: 'put', put: PutRequest.create({ key: Uint8Array.of(1) }) },
  ] as const;
  const call = { deadlineMs: Infinity, author: thisMember };
  await cluster.clock.finish(Promise.all(bodies.map((body) => cluster.member(1).propose(body, call))));
  assert.deepEqual(await restoreAt(cluster, [beforeMs, beforeMs + 1]), [3, 4]);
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
