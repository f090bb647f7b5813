import { test } from 'node:test';
import { surviveKillsInTurn, surviveKillsOfAll } from './harness/survival.ts';
import { TestCluster } from './harness/test-cluster.ts';

for (const members of [3, 5]) {
  test(`${members} members killed one after the other lose nothing that was acknowledged`, async () => {
    await using cluster = await TestCluster.start({ members });
    await surviveKillsInTurn(cluster);
  });
}

for (const flag of ['--engine=lmdb', '--engine=segments', '--engine=memory', '--replication=vanilla']) {
  test(`all members killed together lose nothing that was acknowledged, ${flag}`, async () => {
    await using cluster = await TestCluster.start({ flags: [flag] });
    await surviveKillsOfAll(cluster);
  });
}
