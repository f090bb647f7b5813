import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PutRequest } from '@quorate/protocol';
import { Driver } from '../driver/driver.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

test('the log is compacted although the core has not heard yet what was applied', async (t) => {
  const compaction = { entries: 5, bytes: 1_000_000, tailEntries: 0, tailBytes: 0 };
  await using cluster = await ReplicaCluster.start({ members: 1, compaction });
  const leader = await cluster.awaitLeader();
  // oxlint-disable-next-line typescript/unbound-method -- It is called with the driver.
  const { enqueue } = Driver.prototype;
  t.mock.method(Driver.prototype, 'enqueue', function (input) {
    if (input.type !== 'applied') enqueue.call(this, input);
  });
  const put = PutRequest.create({ key: Buffer.from('k') });
  const call = { deadlineMs: cluster.clock.monotonicMs() + 10_000 };
  for (let count = 0; count < 5; count += 1) {
    await cluster.clock.finish(leader.propose({ $case: 'put', put }, call));
  }
  await cluster.clock.until(() => leader.status().firstIndex > 5);
  assert.equal(leader.store.revision, 6);
});
