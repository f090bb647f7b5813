import assert from 'node:assert/strict';
import { test } from 'node:test';
import { timelineRecordName, parseTimelineRecord, parseObjectName } from '@quorate/backup';
import { BackedUpCluster } from '../testing/backed-up-cluster.ts';

async function raise(cluster: BackedUpCluster): Promise<bigint | undefined> {
  const call = { deadlineMs: cluster.clock.monotonicMs() + 5_000 };
  await cluster.clock.finish(cluster.member(1).clusterVersion.raise(call));
  await cluster.clock.advance(100);
  return cluster.member(1).status().historyId;
}

const recordsOf = ({ bucket }: BackedUpCluster) =>
  [...bucket.objects.keys()].flatMap((name) => parseTimelineRecord(name) ?? []);

test('a chain goes on through the raise, and says its history id from then on', async () => {
  await using cluster = await BackedUpCluster.begin({ isRaised: false });
  assert([...cluster.bucket.objects.keys()].every((name) => parseObjectName(name) !== null));
  const historyId = (await raise(cluster)) ?? assert.fail();
  assert.equal((await cluster.chains())[0].historyId, historyId);
  await cluster.lead(2);
  await cluster.put();
  await cluster.shipped();
  assert.deepEqual([await cluster.restored(), recordsOf(cluster).length], [[3], 1]);
});

for (const isRestarted of [false, true]) {
  test(`a chain that a copy has given another id is neither continued nor removed${isRestarted ? ' after a restart' : ''}`, async () => {
    await using cluster = await BackedUpCluster.begin({ members: 1, retentionMs: 100, isRaised: false });
    const [chain] = await cluster.chains();
    const { objects } = cluster.bucket;
    objects.set(timelineRecordName({ ...chain, historyId: 1n }), Uint8Array.of(0));
    const namesOfChain = () => [...objects.keys()].filter((name) => name.includes(chain.chain));
    const before = namesOfChain();
    if (isRestarted) {
      await cluster.close();
      await cluster.open(cluster.ids[0]);
      await cluster.awaitLeader();
    }
    const historyId = await raise(cluster);
    await cluster.put();
    await cluster.shipped();
    await cluster.clock.advance(1_000);
    assert.deepEqual(namesOfChain(), before);
    assert.deepEqual(
      (await cluster.chains()).map((each) => each.historyId),
      [1n, historyId],
    );
  });
}

test('retention removes the record with its chain', async () => {
  const limits = { backlogMaxBytes: 10_000 };
  await using cluster = await BackedUpCluster.begin({ members: 1, retentionMs: 200, limits });
  await raise(cluster);
  cluster.bucket.isDown = true;
  await cluster.put(100);
  await cluster.clock.advance(100);
  cluster.bucket.isDown = false;
  assert.equal((await cluster.shipped()).backupStatus()?.chainsGivenUp, 1);
  await cluster.clock.advance(1_000);
  assert.deepEqual([(await cluster.chains()).length, recordsOf(cluster).length], [1, 1]);
});
