import assert from 'node:assert/strict';
import { test } from 'node:test';
import { restoredClusterId } from '../configuration/cluster-identity.ts';
import { planCluster } from './plan-cluster.ts';

test('a restore gets the cluster id that earlier releases give it only if it revokes no lease', async () => {
  const source = { kind: 'etcd', clusterId: null, digest: 'abc', etcd: { contentSummary: { revision: 5 } } };
  const idWith = async (leases: number) =>
    (await planCluster(source, { clusterId: 7n, members: [] }, { bumpRevision: 9 }, { leases })).clusterId;
  assert.equal(await idWith(0), restoredClusterId(7n, 'abc', 9));
  assert.notEqual(await idWith(1), await idWith(0));
});
