// Two timelines with one cluster id, directories from an earlier time, and the ways back after a disaster.
import assert from 'node:assert/strict';
import { cp, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { createSecretFile, secretClientTls } from '@quorate/certificates/secret';
import { quorate } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { MemberProcess } from './harness/member-process.ts';
import { TestCluster, type TestClusterOptions } from './harness/test-cluster.ts';

const plain = { secure: false, electionTimeoutMs: 2_000 } satisfies TestClusterOptions;
const dataOf = ({ plan }: MemberProcess): string => plan.dataDirectory;
const stopAll = async (cluster: TestCluster) => Promise.all(cluster.members.map(async (each) => each.stop()));

async function identityOf(member: MemberProcess) {
  return JSON.parse(await readFile(join(dataOf(member), 'identity.json'), 'utf8'));
}

/** A new client each time, because a client stays with its timeline. */
async function put(cluster: TestCluster, ...keys: string[]): Promise<void> {
  await using client = cluster.connect();
  for (const key of keys) await client.put(key, 'x');
}

async function keysAt(cluster: TestCluster, member: MemberProcess): Promise<string[]> {
  return eventually(`${member.name} serves`, async () =>
    cluster.onlyThrough(member, async (client) =>
      Array.fromAsync(client.range({ prefix: '' }), (entry) => entry.keyText()),
    ),
  );
}

async function start(cluster: TestCluster, members = cluster.members): Promise<void> {
  for (const member of members) member.start();
  for (const member of members) await keysAt(cluster, member);
}

async function unmount(cluster: TestCluster): Promise<void> {
  await stopAll(cluster);
  for (const member of cluster.members) await rename(dataOf(member), `${dataOf(member)}.volume`);
}

async function mount(member: MemberProcess): Promise<void> {
  await member.stop();
  await rm(dataOf(member), { recursive: true, force: true });
  await rename(`${dataOf(member)}.volume`, dataOf(member));
}

async function succeed(args: readonly string[], environment = {}): Promise<void> {
  const { code, stderr } = await quorate(args, { environment });
  assert.equal(code, 0, stderr);
}

/** Saves a snapshot with the key `kept`, and loses all members. Returns the function that restores one. */
async function loseCluster(cluster: TestCluster): Promise<(member: MemberProcess) => Promise<void>> {
  const file = join(cluster.directory, 'saved.snapshot');
  await put(cluster, 'kept');
  await succeed(['snapshot', 'save', file], cluster.environment());
  await stopAll(cluster);
  for (const member of cluster.members) await rm(dataOf(member), { recursive: true });
  return async ({ plan }) => {
    const flags = plan.args.filter((flag) =>
      /^--(name|data-dir|initial-cluster|initial-advertise-peer-urls)=/.test(flag),
    );
    await succeed(['snapshot', 'restore', file, ...flags]);
  };
}

describe('a volume that returns', () => {
  test('to an empty twin of its cluster stops its member, which shows both sides, and all data stays', async () => {
    await using cluster = await TestCluster.start(plain);
    const [first, second, third] = [cluster.member(0), cluster.member(1), cluster.member(2)];
    await put(cluster, 'real/1', 'real/2');
    await cluster.catchUp();
    const { history } = await identityOf(first);
    await unmount(cluster);
    await start(cluster);
    await put(cluster, 'twin');
    const twin = (await identityOf(first)).history;

    await mount(first);
    first.start();
    assert.notEqual(await first.ended(), 0);
    assert.match(
      first.lastOutput(),
      new RegExp(`m1 has history ${history.id}, 2 keys, revision 3, first write`),
    );
    assert.match(first.lastOutput(), new RegExp(`m[23] has history ${twin.id}, 1 key, .*force-new-cluster`));
    assert.deepEqual(await keysAt(cluster, second), ['twin']);

    await mount(second);
    await start(cluster, [first, second]);
    assert.deepEqual(await keysAt(cluster, first), ['real/1', 'real/2']);
    assert.notEqual(await third.ended(), 0);
    assert.deepEqual((await identityOf(third)).history, twin);
  });

  test('to a second restore of its snapshot stops its member', async () => {
    await using cluster = await TestCluster.start(plain);
    const restore = await loseCluster(cluster);
    for (const key of ['first', 'second']) {
      if (key === 'second') await unmount(cluster);
      for (const member of cluster.members) await restore(member);
      await start(cluster);
      await put(cluster, key);
    }
    await mount(cluster.member(2));
    cluster.member(2).start();
    assert.notEqual(await cluster.member(2).ended(), 0);
    assert.match(cluster.member(2).lastOutput(), /two different histories/);
    assert.deepEqual(await keysAt(cluster, cluster.member(0)), ['kept', 'second']);
  });
});

test('a cluster that is restored on one host is joined by the others', async () => {
  await using cluster = await TestCluster.start({ ...plain, flags: ['--engine=memory'] });
  await cluster.catchUp();
  // A member serves reads while it writes the id to its disk.
  await eventually('the id is recorded', async () => assert((await identityOf(cluster.member(1))).history));
  const before = await identityOf(cluster.member(1));
  const restore = await loseCluster(cluster);
  const [restored, others] = [cluster.member(0), cluster.members.slice(1)];
  await restore(restored);
  restored.start();
  await cluster.onlyThrough(restored, async (client) =>
    eventually('it listens', async () => client.status(restored.endpoint)),
  );
  await start(cluster, others);
  await restored.stop();
  await put(cluster, 'later');
  for (const member of others) assert.deepEqual(await keysAt(cluster, member), ['kept', 'later']);
  const [own, joined] = [await identityOf(restored), await identityOf(cluster.member(1))];
  assert.deepEqual([joined.history, joined.origin], [own.history, own.origin]);
  assert.equal(joined.memberId, before.memberId);
  assert.notEqual(joined.history.id, before.history.id);
});

for (const role of ['follower', 'leader']) {
  test(`a ${role} whose disk was set back stops, and never runs with that data again`, async () => {
    await using cluster = await TestCluster.start(plain);
    await put(cluster, 'before');
    const [member] = role === 'leader' ? [await cluster.leader()] : await cluster.followers();
    assert(member !== undefined);
    await cluster.catchUp();
    // A copy from before the member's publication would count as a new directory, which is refused in other words.
    await eventually('the identity is complete', async () => {
      const { unpublished, history } = await identityOf(member);
      assert(unpublished === undefined && history !== undefined);
    });
    member.pause();
    await cp(dataOf(member), `${dataOf(member)}.volume`, { recursive: true });
    member.resume();
    // Without one follower, each write needs this member's disk. So a peer learns that the member has had the entries.
    const spare = (await cluster.followers()).find((each) => each !== member);
    spare?.pause();
    await cluster.onlyThrough(member, async (client) => {
      for (const key of ['1', '2', '3']) await client.put(key, 'x');
    });
    spare?.resume();
    await mount(member);
    member.start();
    assert.notEqual(await member.ended(), 0);
    assert.match(member.lastOutput(), /the disk was set back.*quorate member remove/);

    // Its peers forget what they knew of it.
    await stopAll(cluster);
    member.start();
    assert.notEqual(await member.ended(), 0);
    assert.match(member.lastOutput(), /the disk was set back/);
  });
}

test('a cluster whose hosts all have new addresses comes back from one directory', async () => {
  await using cluster = await TestCluster.start(plain);
  await put(cluster, 'kept');
  await cluster.catchUp();
  const { history } = await identityOf(cluster.member(0));
  await stopAll(cluster);
  const ports = await freePorts(3);
  const moved = (text: string): string =>
    cluster.members.reduce((all, { plan }, at) => all.replaceAll(`:${plan.peerPort}`, `:${ports[at]}`), text);
  const secret = join(cluster.directory, 'cluster.secret');
  const secrets = await createSecretFile(secret);
  const members = cluster.members.map(({ plan }) => {
    const args = plan.args.map((flag) => moved(flag).replaceAll('http://', 'https://'));
    return new MemberProcess({ ...plan, args: [...args, `--cluster-secret-file=${secret}`] });
  });
  const own = [`--data-dir=${dataOf(cluster.member(0))}`, `--peer-url=https://127.0.0.1:${ports[0]}`];
  await succeed(['recover', '--force-new-cluster', '--yes', ...own]);
  for (const member of members.slice(1)) await rm(dataOf(member), { recursive: true });
  for (const member of members) {
    cluster.own(member);
    member.start();
  }
  for (const { endpoint } of members) {
    await using client = cluster.connect({
      endpoints: [endpoint],
      tls: secretClientTls('app', () => secrets),
    });
    await eventually(`${endpoint} serves`, async () => assert.equal((await client.get('kept'))?.text(), 'x'));
  }
  const ids = await Promise.all(members.map(async (member) => (await identityOf(member)).history.id));
  assert.equal(new Set([history.id, ...ids]).size, 2);
});
