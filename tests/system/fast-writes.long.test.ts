import { test } from 'node:test';
import { Registers } from './harness/registers.ts';
import { TestCluster } from './harness/test-cluster.ts';

/** `.ci/run` has time only for a short version. */
const seconds = process.env['QUORATE_TEST_SHORT'] === undefined ? 120 : 20;

for (const members of [3, 5]) {
  test(`${members} members keep all complete writes while leaders are killed for ${seconds} seconds`, async () => {
    await using cluster = await TestCluster.start({ members, flags: ['--replication=nilext'] });
    const registers = new Registers(cluster.client, 8);
    const endMs = Date.now() + seconds * 1000;
    while (Date.now() < endMs) {
      const leader = await cluster.leader();
      await registers.progress();
      await leader.kill();
      await registers.progress();
      leader.start();
    }
    await registers.finish();
  });
}
