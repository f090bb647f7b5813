// Cluster version 8 changes what a full store takes, and limits leases. Until the raise, members answer as 2.0.0 does.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compare, operation, type QuorateClient, QuorateError } from '@quorate/client';
import { clusterVersionMax } from '@quorate/kv';
import { quorateArguments } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import type { MemberProcess } from './harness/member-process.ts';
import { missingRelease, Release } from './harness/releases.ts';
import { TestCluster } from './harness/test-cluster.ts';

type Command = MemberProcess['command'];

/** The commit of 2.0.0. */
const commit = '163389ee';
const skip = missingRelease(commit);
const today: Command = [process.execPath, ...quorateArguments];
const day = { ttlSeconds: 86_400 };
/** A sixteenth of a quota of 1 MiB has room for one lease less than this. */
const leasesBeyondLimit = 1_025;

/** A cluster of 2.0.0 that has yet to be started. Its members compare their stores often. */
async function prepareOld(old: Command, members: number, quota: string): Promise<TestCluster> {
  const flags = [`--quota-backend-bytes=${quota}`, '--corruption-check-interval=200'];
  const cluster = await TestCluster.prepare({ secure: false, members, flags });
  for (const member of cluster.members) member.command = old;
  return cluster;
}

/** Restarts the members one at a time with a command. */
async function roll(
  cluster: TestCluster,
  members: readonly MemberProcess[],
  command: Command,
): Promise<void> {
  for (const member of members) {
    assert.equal(await member.stop(), 0, member.lastOutput());
    member.command = command;
    await cluster.startAll();
    await cluster.catchUp();
  }
}

async function outcomeOf(call: Promise<unknown>): Promise<string> {
  try {
    await call;
    return 'ok';
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    return error.code;
  }
}

/** What a full store answers to the writes of a program such as Patroni, and to others. Leaves no key behind. */
async function answersOf(client: QuorateClient) {
  const { id: lease } = await client.createLease({ ttlSeconds: 300 });
  const create = (key: string) =>
    client
      .transaction()
      .if(compare(key, 'createRevision', '=', 0))
      .then(operation.put(key, 'db1', { lease }))
      .commit();
  const answers = {
    fixedName: await outcomeOf(create('service/leader')),
    address: await outcomeOf(client.put('service/members/db1', 'db1:5432', { lease })),
    namedAfterLease: await outcomeOf(create(`locks/${lease.toString(16)}`)),
    longLease: await outcomeOf(client.createLease(day)),
    overwrite: await outcomeOf(client.put('counter', '1')),
    newKey: await outcomeOf(client.put('new', 'value')),
  };
  await client.revokeLease(lease);
  return answers;
}

async function assertAnswers(cluster: TestCluster, expected: object): Promise<void> {
  for (const member of cluster.members)
    assert.deepEqual(await cluster.onlyThrough(member, answersOf), expected, member.name);
}

async function assertSameStores(cluster: TestCluster): Promise<void> {
  await cluster.catchUp();
  const { revision } = await cluster.status(cluster.member(0));
  const hashes = await Promise.all(
    cluster.endpoints.map(async (endpoint) => (await cluster.client.hashKv(endpoint, revision)).hash),
  );
  assert.equal(new Set(hashes).size, 1);
  for (const member of cluster.members) assert.doesNotMatch(member.output(), /CORRUPT|differ between/);
}

test('a full store answers as 2.0.0 does until the raise, and then takes locks with fixed names', {
  skip,
}, async () => {
  const { command: old } = await Release.of(commit);
  await using cluster = await prepareOld(old, 3, '4MiB');
  await cluster.startAll();
  const { client, members } = cluster;
  await client.put('counter', '0');
  const fill = async (): Promise<void> => {
    for (let count = 0; ; count += 1) await client.put(`cache/${count}`, 'x'.repeat(20_000));
  };
  await assert.rejects(fill(), { code: 'database-full' });
  await eventually('the alarm is raised', async () => assert.notEqual((await client.alarms()).length, 0));
  const full = 'database-full';
  const before = {
    fixedName: full,
    address: full,
    namedAfterLease: 'ok',
    longLease: 'ok',
    overwrite: 'ok',
    newKey: full,
  };
  await assertAnswers(cluster, before);

  for (const [restarted, command] of [
    [members.slice(0, 2), today],
    [members.slice(2), today],
    [members.slice(0, 1), old],
    [members.slice(0, 1), today],
  ] as const) {
    await roll(cluster, restarted, command);
    assert.equal((await client.clusterVersion()).version, 7);
    await assertAnswers(cluster, before);
    await assertSameStores(cluster);
  }

  assert.equal(await client.raiseClusterVersion(), clusterVersionMax);
  await cluster.catchUp();
  await assertAnswers(cluster, { ...before, fixedName: 'ok', address: 'ok' });
  await assertSameStores(cluster);
});

test('leases from before the raise survive a rollback to 2.0.0, and count for nobody', { skip }, async () => {
  const { command: old } = await Release.of(commit);
  await using cluster = await prepareOld(old, 1, '1MiB');
  await cluster.startAll();
  const { client, members } = cluster;
  const grant = async (count: number): Promise<bigint[]> =>
    Promise.all(Array.from({ length: count }, async () => (await client.createLease(day)).id));
  await roll(cluster, members, today);
  const granted = [...(await grant(leasesBeyondLimit)), ...(await grant(1))];
  await client.put('cached', 'value', { lease: granted[0] });

  await roll(cluster, members, old);
  assert.deepEqual(new Set(await client.leases()), new Set(granted));
  assert.equal((await client.get('cached'))?.lease, granted[0]);

  await roll(cluster, members, today);
  assert.equal(await client.raiseClusterVersion(), clusterVersionMax);
  const [counted] = await grant(leasesBeyondLimit);
  await client.revokeLease(granted[1]);
  await assert.rejects(client.createLease(day), { code: 'too-many-leases' });
  await client.revokeLease(counted);
  await client.createLease(day);
});
