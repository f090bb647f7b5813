import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { BackgroundWriter } from './harness/background-writer.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { MemberProcess } from './harness/member-process.ts';
import { runMember } from './harness/new-member.ts';
import { patientElectionTimeoutMs, TestCluster } from './harness/test-cluster.ts';

/** The same members, which find out by themselves whether they bootstrap the cluster or join it. */
function selfAdmitted(cluster: TestCluster, member: MemberProcess): MemberProcess {
  return new MemberProcess({
    ...member.plan,
    args: [...member.plan.args, '--initial-cluster-state=auto'],
    environment: cluster.environment(),
  });
}

test('members join by themselves, and again when they have lost their data or were removed', async () => {
  await using cluster = await TestCluster.prepare({ secure: false });
  const initialMembers = cluster.members.map((member) => selfAdmitted(cluster, member));
  const [, second, third] = initialMembers;
  assert(second !== undefined && third !== undefined);
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  const peerUrl = `http://127.0.0.1:${peerPort}`;
  const fourth = new MemberProcess({
    ...{ name: 'm4', scheme: 'http', clientPort, peerPort },
    dataDirectory: join(cluster.directory, 'm4'),
    logFile: join(cluster.directory, 'm4.log'),
    args: [
      ...['--name=m4', `--data-dir=${join(cluster.directory, 'm4')}`],
      ...[`--listen-client-urls=http://127.0.0.1:${clientPort}`, `--listen-peer-urls=${peerUrl}`],
      ...second.plan.args.filter((arg) => arg.startsWith('--initial-cluster')),
      `--election-timeout=${patientElectionTimeoutMs}`,
    ],
    environment: cluster.environment(),
  });
  const all = [...initialMembers, fourth];

  /** Waits until all four vote and have started, and returns their ids by name. */
  const voters = async (): Promise<ReadonlyMap<string, bigint>> =>
    eventually('four members vote', async () => {
      const members = await cluster.client.members();
      assert.deepEqual(
        members.map(({ name, isLearner }) => `${name} ${isLearner}`).sort(),
        all.map(({ name }) => `${name} false`),
      );
      // An initial member is listed as a voter before its first start. Until then, the cluster cannot spare another one.
      for (const { name, clientUrls } of members) assert(clientUrls.length > 0, `${name} has not started`);
      return new Map(members.map(({ name, id }) => [name, id]));
    });

  try {
    // The fourth waits for the others to bootstrap the cluster, and they wait for each other.
    for (const member of all.toReversed()) member.start();
    const first = await voters();
    const writer = new BackgroundWriter(cluster.client, 'load');
    await writer.progress(10);

    await second.kill();
    await rm(second.plan.dataDirectory, { recursive: true });
    second.start();
    const changed = await eventually('the second has another id', async () => {
      const now = await voters();
      assert.notEqual(now.get('m2'), first.get('m2'));
      return now;
    });

    await runMember(cluster, ['remove', 'm3']);
    await eventually('the third is back with another id', async () => {
      assert.notEqual((await voters()).get('m3'), changed.get('m3'));
    });
    assert(third.isRunning, 'it is still the same process');

    await writer.progress(10);
    await writer.stop();
    assert.deepEqual(writer.failures, []);
    const contents = await eventually('all have the same content', async () => {
      const [one, ...others] = await Promise.all(all.map((member) => cluster.contentOf(member)));
      assert(one !== undefined);
      for (const other of others) assert.deepEqual(other, one);
      return one;
    });
    writer.assertContained(contents);
  } finally {
    await Promise.all(all.map((member) => member.kill()));
  }
});

test('two initial members without their data found no second cluster beside the third', async () => {
  // After a restart, the engine memory must read who has run from the log.
  await using cluster = await TestCluster.prepare({ secure: false, flags: ['--engine=memory'] });
  const initialMembers = cluster.members.map((member) => selfAdmitted(cluster, member));
  const [first, ...others] = initialMembers;
  assert(first !== undefined);
  try {
    for (const member of initialMembers) member.start();
    await eventually('the cluster serves', async () => cluster.client.put('kept', 'yes'));
    await eventually('the first member has it', async () => {
      assert.equal(await cluster.readLocally(first, 'kept'), 'yes');
    });
    await eventually('all say that they serve', async () => {
      for (const member of initialMembers) assert.match(member.output(), /ready to serve client requests/);
    });

    await Promise.all(initialMembers.map((member) => member.kill()));
    for (const member of others) {
      await rm(member.plan.dataDirectory, { recursive: true });
      member.start();
    }
    await eventually('the others wait', async () => {
      for (const member of others) assert.match(member.output(), /waiting for the initial members/);
    });
    first.start();
    await eventually('the others know that a cluster exists', async () => {
      for (const member of others) {
        assert.match(member.output(), /cannot add this member yet|has data, and has not read all of it yet/);
      }
    });
    for (const member of initialMembers) {
      const starts = member.output().match(/ready to serve client requests/g) ?? [];
      assert.equal(starts.length, 1, `${member.name} serves again`);
    }
  } finally {
    await Promise.all(initialMembers.map((member) => member.kill()));
  }
});
