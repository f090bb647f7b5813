import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PutRequest } from '@quorate/protocol';
import { ReplicaCluster } from './testing/replica-cluster.ts';

test('the log is compacted also if each run of its member ends before the first tick', async () => {
  const compaction = { entries: 10, bytes: 1_000_000, tailEntries: 2, tailBytes: 1_000_000 };
  await using cluster = await ReplicaCluster.start({ members: 1, tickMs: 60_000, compaction });
  const put = PutRequest.create({ key: Buffer.from('key') });
  for (let run = 1; run <= 20; run += 1) {
    const member = await cluster.awaitLeader();
    await cluster.clock.finish(member.propose({ $case: 'put', put }, { deadlineMs: Infinity }));
    assert.equal(member.store.revision, run + 1);
    const { memberId, firstIndex, lastIndex } = member.status();
    assert.ok(lastIndex - firstIndex < 15, `the log has the entries ${firstIndex} to ${lastIndex}`);
    await cluster.stop(memberId);
    await cluster.open(memberId);
  }
});
