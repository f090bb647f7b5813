import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { openMember } from 'quorate';
import { overwrite } from './harness/overwrite.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { TestCluster } from './harness/test-cluster.ts';

const quotaBytes = 16 * 1024 * 1024;
/** `.ci/run` has fewer writes, which still exceed the quota. */
const writes = process.env['QUORATE_TEST_SHORT'] === undefined ? 60_000 : 25_000;

describe(`${writes} writes of 1 kB to 100 keys under a quota of 16 MiB all succeed`, () => {
  for (const writers of [256, 1]) {
    test(`in an embedded member, with ${writers} at a time`, async () => {
      await using directory = await TemporaryDirectory.create();
      const settings = { 'quota-backend-bytes': quotaBytes };
      await using member = await openMember({ dataDir: directory.path, settings });
      await overwrite([member.client], { writes, writers, call: 'put' });
      assert.deepEqual(await member.client.alarms(), []);
    });
  }

  const modes = [
    ['nilext', 'set'],
    ['pipelined', 'putMany'],
    ['vanilla', 'put'],
  ] as const;
  for (const [mode, call] of modes) {
    test(`at three servers, in ${mode} with ${call}`, async () => {
      const flags = [`--quota-backend-bytes=${quotaBytes}`, `--replication=${mode}`];
      await using cluster = await TestCluster.start({ flags });
      await overwrite([cluster.client], { writes, writers: 256, call });
      assert.deepEqual(await cluster.client.alarms(), []);
      assert.equal((await cluster.agreedContent()).length, 100);
      for (const member of cluster.members) {
        const { databaseBytes } = await cluster.status(member);
        assert.ok(databaseBytes < 2 * quotaBytes, `the file of ${member.name} has ${databaseBytes} bytes`);
      }
    });
  }
});
