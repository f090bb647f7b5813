import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { after, before, describe, test } from 'node:test';
import { AlarmRequest, AlarmRequest_AlarmAction, AlarmType } from '@quorate/protocol';
import { eventually } from './harness/eventually.ts';
import { installPackage } from './harness/installed-package.ts';
import type { MemberProcess } from './harness/member-process.ts';
import { rawGrpcCall } from './harness/raw-grpc.ts';
import { runtime } from './harness/runtimes.ts';
import { TestCluster } from './harness/test-cluster.ts';

describe('a cluster whose members run on Node.js 22, 24.0 and 26', () => {
  let cluster: TestCluster;

  before(async () => {
    cluster = await TestCluster.prepare({ flags: ['--corruption-check-interval=50'], secure: false });
    const { command } = await installPackage(join(cluster.directory, 'project'));
    for (const [index, name] of (['node22', 'node24.0', 'node26'] as const).entries()) {
      cluster.member(index).command = [await runtime(name), command];
    }
    await cluster.startAll();
  });

  after(async () => {
    await cluster[Symbol.asyncDispose]();
  });

  test('raises no alarm for deletions and empty values, while each member changes its Node.js', async () => {
    const commands = cluster.members.map(({ command }) => command);
    for (const [index, member] of cluster.members.entries()) {
      await write(cluster, `round ${index}`);
      await (index === 0 ? member.kill() : member.stop());
      // The last restart brings the three versions together again.
      member.command = commands[(index + 1) % commands.length] ?? member.command;
      await cluster.startAll();
    }
    await cluster.catchUp();
    for (const member of cluster.members) await compareWithOthers(cluster, member);
    for (const member of cluster.members) {
      assert.doesNotMatch(
        member.output(),
        /alarm CORRUPT: in the records|differ between|thread .* has failed/,
      );
      assert.equal(await damagedStates(member), 0);
    }
  });

  test('finds and repairs a changed record before a deletion, on each Node.js', async () => {
    await write(cluster, 'last');
    await cluster.catchUp();
    for (const member of cluster.members) {
      await member.stop();
      const database = new DatabaseSync(join(member.plan.dataDirectory, 'state', 'store.sqlite'));
      database.exec("UPDATE record SET value = x'00' WHERE position = 1");
      database.close();
      member.start();
      await eventually('the member has replaced its data', async () => {
        assert.equal(await damagedStates(member), 1);
        await cluster.catchUp();
        assert.deepEqual(await cluster.client.alarms(), []);
      });
      await compareWithOthers(cluster, member);
      assert.equal(await damagedStates(member), 1);
    }
  });
});

/** Writes enough for a WAL checkpoint, then a deletion and empty values. */
async function write({ client }: TestCluster, prefix: string): Promise<void> {
  await Promise.all([0, 1, 2].map((key) => client.put(`${prefix}/${key}`, 'v'.repeat(500_000))));
  await client.delete(`${prefix}/0`);
  await client.put(`${prefix}/1`, '');
  await client.put(`${prefix}/empty`, new Uint8Array(0));
  await client.put(`${prefix}/after`, 'value');
}

/** Accuses a member, which then compares all its records with the others, and clears the alarm. */
async function compareWithOthers(cluster: TestCluster, member: MemberProcess): Promise<void> {
  const { memberId: memberID } = await cluster.status(member);
  const request = { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT, memberID };
  const method = '/etcdserverpb.Maintenance/Alarm';
  assert.equal((await rawGrpcCall(cluster, method, AlarmRequest.encode(request).finish())).status, '0');
  await eventually('the alarm is cleared', async () => {
    await cluster.catchUp(); // An accused member refuses this.
    assert.deepEqual(await cluster.client.alarms(), []);
  });
}

/** The number of databases that the member has quarantined. */
async function damagedStates(member: MemberProcess): Promise<number> {
  const names = await readdir(member.plan.dataDirectory);
  return names.filter((name) => name.startsWith('state.damaged')).length;
}
