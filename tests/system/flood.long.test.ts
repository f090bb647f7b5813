import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './harness/eventually.ts';
import { PartitionedCluster } from './harness/partitioned-cluster.ts';
import { step } from './harness/steps.ts';

const floodWrites = 32;

test("a client's write overtakes the backlog of another client, whose own writes keep their order", async () => {
  // The leader must stay while the links are held, however long a busy machine takes to send the flood.
  await using partitioned = await PartitionedCluster.start({ electionTimeoutMs: 50_000 });
  const { cluster } = partitioned;
  const leader = await cluster.leader();
  // A hedged copy would count as a further pending write.
  const options = { endpoints: [leader.endpoint], hedging: false };
  await using noisy = cluster.connect(options);
  await using quiet = cluster.connect(options);
  for (const client of [noisy, quiet]) await client.put('first', 'opens the session');
  const pendingWrites = (count: number): Promise<unknown> =>
    eventually(`the leader has ${count} pending writes`, async () => {
      const metrics = await (await fetch(`${leader.clientUrl}/metrics`)).text();
      assert.ok(Number(/^etcd_server_proposals_pending (\d+)$/m.exec(metrics)?.[1]) >= count);
    });

  step('The links to the followers carry nothing, and one client sends 16 MB.');
  const releases = (await cluster.followers()).map((follower) => partitioned.holdMessagesTo(follower));
  const value = Buffer.alloc(500_000, 1);
  const flood = [];
  // Send one at a time. A write that overtakes its predecessor may be refused, and its retry waits for a commit.
  while (flood.length < floodWrites) {
    flood.push(noisy.put('cache', value));
    await pendingWrites(flood.length);
  }

  step('Another client writes one byte, and the links come back.');
  const calm = quiet.put('state', '1');
  await pendingWrites(floodWrites + 1);
  for (const release of releases) release();

  const revisions = (await Promise.all(flood)).map(({ revision }) => revision);
  const { revision } = await calm;
  assert.deepEqual(
    revisions,
    revisions.toSorted((a, b) => a - b),
  );
  const overtaken = revisions.filter((other) => other > revision).length;
  assert.ok(overtaken >= floodWrites / 2, `it overtook ${overtaken} writes`);
});
