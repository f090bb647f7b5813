import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { test } from 'node:test';
import { BackgroundWriter } from './harness/background-writer.ts';
import { quorate } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { MemberProcess } from './harness/member-process.ts';
import { runMember } from './harness/new-member.ts';
import { Newcomers } from './harness/newcomers.ts';
import { TestCluster } from './harness/test-cluster.ts';

test('a member that lost its disk can return only as a new member', async () => {
  await using cluster = await TestCluster.start();
  await using newcomers = await Newcomers.prepare(cluster, 1);
  const writer = new BackgroundWriter(newcomers.client, 'load', 1);
  await writer.progress(20);
  const wiped = cluster.member(1);
  await wiped.kill();
  await rm(wiped.plan.dataDirectory, { recursive: true });
  const { code, stderr } = await quorate(['serve', ...wiped.plan.args, '--initial-cluster-state=existing']);
  assert.equal(code, 1);
  assert.match(stderr, /has run before, and its data is not in this data directory.*quorate member remove/);
  // The member starts as an initial member of the cluster, but the others know that it has run before.
  for (const _ of [1, 2]) {
    wiped.start();
    assert.equal(await wiped.ended(), 6);
    assert.match(wiped.lastOutput(), /has run before, and its data is not in this data directory/);
  }
  await runMember(cluster, ['remove', 'm2'], newcomers.endpoints);
  await newcomers.add('m2');
  await newcomers.voters(3);
  await writer.progress(20);
  await writer.stop();
  writer.assertContained(await newcomers.agreedContent());
});

test('a member moves to another address', async () => {
  await using cluster = await TestCluster.start();
  const moved = cluster.member(2);
  const [peerPort = 0] = await freePorts(1);
  const url = `${cluster.security.scheme}://127.0.0.1:${peerPort}`;
  await cluster.client.put('before', 'moving');
  await runMember(cluster, ['update', 'm3', `--peer-url=${url}`]);
  await moved.stop();
  const args = moved.plan.args
    .filter((arg) => !/^--(initial-advertise|listen)-peer-urls=/.test(arg))
    .map((arg) => arg.replace(`m3=${moved.peerUrl}`, `m3=${url}`));
  const again = new MemberProcess({
    ...moved.plan,
    args: [
      ...args,
      `--listen-peer-urls=${url}`,
      `--initial-advertise-peer-urls=${url}`,
      ...(await cluster.security.flagsFor(moved.name, url)),
    ],
  });
  again.start();
  try {
    await cluster.client.put('after', 'moving');
    await eventually('it hears the others', async () => {
      // The log tells why, if the member never follows.
      const value = await cluster.readLocally(again, 'after');
      assert.equal(value, 'moving', `read ${value}\n${again.output().slice(-8_000)}`);
    });
  } finally {
    await again.kill();
  }
});

test('leaders stop one after the other, and no request of any client fails', async () => {
  await using cluster = await TestCluster.start();
  const clients = Array.from({ length: 4 }, () => cluster.connect());
  try {
    const writers = clients.map((client, index) => new BackgroundWriter(client, `client-${index}`, 1));
    await Promise.all(writers.map((writer) => writer.progress(10)));
    for (let round = 0; round < 3; round += 1) {
      const leader = await cluster.leader();
      assert.equal(await leader.stop(), 0);
      await Promise.all(writers.map((writer) => writer.progress(10)));
      leader.start();
      await cluster.leader();
      await Promise.all(writers.map((writer) => writer.progress(10)));
    }
    await Promise.all(writers.map((writer) => writer.stop()));
    assert.deepEqual(
      writers.flatMap(({ failures }) => failures),
      [],
    );
    const content = await cluster.agreedContent();
    for (const writer of writers) writer.assertContained(content);
  } finally {
    await Promise.all(clients.map((client) => client.close()));
  }
});
