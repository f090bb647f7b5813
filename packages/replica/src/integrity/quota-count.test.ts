import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PutRequest, QuotaChange, TxnRequest } from '@quorate/protocol';
import { ada, requireLogins, root } from '../testing/logins.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';

const call = { deadlineMs: Infinity, author: root };

function quota(prefix: string) {
  return {
    $case: 'quotaChange',
    quotaChange: QuotaChange.create({ prefix: Buffer.from(prefix), maxKeys: 1 }),
  };
}

function hundredPuts(first: number) {
  const success = Array.from({ length: 100 }, (_, at) => ({
    request: { $case: 'requestPut', requestPut: PutRequest.create({ key: Buffer.from(`a/${first + at}`) }) },
  }));
  return { $case: 'txn', txn: TxnRequest.create({ success }) };
}

test('the next leader completes the first counts, while users must log in, and then proposes nothing', async () => {
  await using cluster = await ReplicaCluster.start({ members: 3, limits: { requestMaxBytes: 100_000 } });
  const first = await cluster.awaitLeader();
  const { clock } = cluster;
  await clock.finish(first.clusterVersion.raise(call));
  await requireLogins(cluster, first);
  for (let number = 0; number < 6000; number += 100)
    await clock.finish(first.propose(hundredPuts(number), call));
  const refused = first.propose(quota('a/'), { ...call, author: ada });
  assert.equal(await clock.outcome(refused), 'permission-denied');
  await clock.finish(Promise.all(['a/', 'a/1'].map((prefix) => first.propose(quota(prefix), call))));
  cluster.disconnect(first.status().memberId);
  const next = await cluster.awaitLeader();
  cluster.reconnect(first.status().memberId);
  assert.ok(next.store.quotas.uncounted.size > 0);
  const stores = [1, 2, 3].map((number) => cluster.member(number).store);
  await clock.until(() => stores.every(({ quotas }) => quotas.uncounted.size === 0));
  for (const { quotas } of stores)
    assert.partialDeepStrictEqual(quotas.list(), [{ keys: 6000 }, { keys: 1111 }]);
  await clock.advance(100);
  const { lastIndex } = next.status();
  await clock.advance(500);
  assert.equal(next.status().lastIndex, lastIndex);
});

test('a quota is refused below cluster version 7', async () => {
  await using cluster = await ReplicaCluster.start({ members: 1, versionPolicy: () => ({ isHeld: true }) });
  const leader = await cluster.awaitLeader();
  assert.equal(await cluster.clock.outcome(leader.propose(quota('a/'), call)), 'cluster-version-too-low');
  assert.equal(leader.clusterVersion.current, 6);
});
