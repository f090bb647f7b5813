import assert from 'node:assert/strict';
import { test } from 'node:test';
import { urlOfHost } from '../network/host-url.ts';
import { QuietCluster } from '../testing/quiet-cluster.ts';

test('clock rates include the clocks of added members', async () => {
  const quiet = await QuietCluster.start({ spares: 1, clockRates: [0.95, 0.98, 1.01, 1.05] });
  const { cluster, leader } = quiet;
  assert.deepEqual(cluster.clockRates, [0.95, 0.98, 1.01]);
  const host = cluster.reserveHost() ?? assert.fail('there is no host');
  const newcomer = { kind: 'add', name: 'n4', peerUrls: [urlOfHost(host)], becomesVoter: true } as const;
  const { added } = await quiet.answerOf(async () =>
    leader.changeMembership([newcomer], { deadlineMs: Number.POSITIVE_INFINITY }),
  );
  cluster.join(host, added[0] ?? assert.fail('nobody was added'));
  assert.deepEqual(cluster.clockRates, [0.95, 0.98, 1.01, 1.05]);
});

test('a cluster is not settled while a member has yet to learn of a change', async () => {
  const quiet = await QuietCluster.start({ spares: 1 });
  const { cluster, kernel } = quiet;
  const behind = cluster.members.find((member) => member !== cluster.leader) ?? assert.fail();
  await quiet.until(() => cluster.members.every(({ core }) => (core?.commit ?? 0) > 1));
  kernel.schedule(0, () => behind.pause());
  const peerUrls = [urlOfHost(cluster.reserveHost() ?? assert.fail())];
  const change = { kind: 'add', name: 'late', peerUrls, becomesVoter: false } as const;
  await quiet.answerOf(() => quiet.leader.changeMembership([change], { deadlineMs: 10_000 }));
  await quiet.until(() => cluster.members.every(({ core }) => core?.configurations.length === 1));
  assert.equal(cluster.isSettled, false);
  kernel.schedule(0, () => behind.resume());
  await quiet.until(() => cluster.isSettled);
});
