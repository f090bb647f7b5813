import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readCatalog } from '@quorate/backup';
import { MemoryBucket } from '@quorate/backup/testing';
import { PutRequest } from '@quorate/protocol';
import { BackedUpCluster } from '../testing/backed-up-cluster.ts';
import { plainSealer } from '../testing/plain-backup.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';
import { Schedule } from './schedule.ts';

const minuteMs = 60_000;
const weekMs = 7 * 24 * 60 * minuteMs;
const put = PutRequest.create({ key: Buffer.from('key'), value: Buffer.alloc(100) });

/** Writes at every tick. Counts the requests of the second half, and the most writes that the bucket has lacked. */
async function measure(members: number, tickMs: number, halfMs: number, limits = {}) {
  const bucket = new MemoryBucket();
  const backup = () => ({ bucket, sealer: plainSealer(), retentionMs: weekMs, limits });
  await using cluster = await ReplicaCluster.start({ members, tickMs, backup });
  const { clock } = cluster;
  await clock.advance(40 * tickMs);
  const leader = await cluster.awaitLeader();
  let lackedMax = 0;
  for (let half = 0; half < 2; half += 1) {
    Object.assign(bucket.calls, { create: 0, list: 0 });
    for (let passedMs = 0; passedMs < halfMs; passedMs += tickMs) {
      const written = leader.propose(
        { $case: 'put', put },
        { deadlineMs: clock.monotonicMs() + 10 * tickMs },
      );
      await clock.advance(tickMs);
      await written;
      lackedMax = Math.max(lackedMax, leader.store.revision - (leader.backupStatus()?.revision ?? 0));
    }
  }
  const { create, list } = bucket.calls;
  const kept = (await readCatalog(bucket)).chains.flatMap(({ spans }) =>
    spans.flatMap((span) => span.snapshots),
  ).length;
  return { create, list, lackedMax, kept };
}

for (const [limits, requestsMax, lackedMax] of [
  [{}, 13, 15],
  [{ segmentEveryMs: minuteMs }, 2, 121],
] as const) {
  test(`three members with two writes a second make at most ${requestsMax} requests a minute`, async (t) => {
    const counts = await measure(3, 500, 5 * minuteMs, limits);
    t.diagnostic(`in five minutes: ${JSON.stringify(counts)}`);
    assert(counts.create + counts.list <= 5 * requestsMax);
    assert(counts.lackedMax <= lackedMax);
  });
}

test('after two weeks with a write every half hour, the bucket has eight full copies', async () => {
  const patient = {
    stallMs: weekMs,
    snapshotStallMs: weekMs,
    markEveryMs: minuteMs,
    tidyEveryMs: 30 * minuteMs,
  };
  assert.equal((await measure(1, 30 * minuteMs, weekMs, patient)).kept, 8);
});

test('the schedule makes seven full copies a week at two writes of 200 bytes a second', () => {
  const schedule = new Schedule({ retentionMs: weekMs });
  const after = (wallMs: number) => ({ snapshot: { wallMs, sizeBytes: 1e6 }, segments: 0, segmentBytes: 0 });
  let [chain, copies] = [after(0), 1];
  for (let nowMs = 0; nowMs < weekMs; nowMs += 500) {
    chain.segmentBytes += 200;
    if (!schedule.isSegmentDue(schedule.lastMs.segment + 500, nowMs)) continue;
    schedule.lastMs.segment = nowMs;
    chain.segments += 1;
    if (schedule.isSnapshotDue({ ...chain, end: { wallMs: nowMs } }))
      [chain, copies] = [after(nowMs), copies + 1];
  }
  assert.equal(copies, 7);
});

test('a write that waits for a long interval has an age, but none that raises an alert', async () => {
  await using cluster = await BackedUpCluster.begin({ members: 1, limits: { segmentEveryMs: 20_000 } });
  await cluster.put();
  await cluster.shipped();
  await cluster.put();
  await cluster.clock.advance(10_000);
  assert.equal(cluster.member(1).backupStatus()?.ageMs, 7_000);
});
