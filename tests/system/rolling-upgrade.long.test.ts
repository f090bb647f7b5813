import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { cp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { clusterVersionMax } from '@quorate/kv';
import { quorate, quorateArguments } from './harness/command.ts';
import { eventually, rejectsWithCode } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import type { MemberProcess } from './harness/member-process.ts';
import { addMember } from './harness/new-member.ts';
import { rawGrpcCall } from './harness/raw-grpc.ts';
import { UpgradeLoad } from './harness/release-load.ts';
import { missingRelease, Release, releasesOf1x, rollingReleases } from './harness/releases.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { TestCluster } from './harness/test-cluster.ts';

type Command = MemberProcess['command'];

const serving: Command = [process.execPath, ...quorateArguments];
const embedding: Command = [
  process.execPath,
  '--conditions=quorate-source',
  fileURLToPath(new URL('./harness/release-embedder.ts', import.meta.url)),
];
const isShort = process.env['QUORATE_TEST_SHORT'] !== undefined;
const engines = ['lmdb', 'sqlite', 'memory'];
const hold = '--hold-cluster-version';
/** The commit of 2.0.0, which runs beside both 1.x and today's release. */
const bridge = '163389ee';
const root = { name: 'root', password: 'secret' };

for (const { commit, version } of rollingReleases) {
  test(`a cluster of ${commit} is upgraded under load`, { skip: missingRelease(commit) }, async (context) => {
    const old = await Release.of(commit);
    // The cluster uses TLS, users, sessions and nilext writes.
    await using cluster = await TestCluster.prepare({
      secure: true,
      flags: [
        '--replication=nilext',
        '--snapshot-count=50',
        '--snapshot-catchup-entries=100',
        '--corruption-check-interval=200',
      ],
      flagsOf: (index) => [`--engine=${engines[index]}`],
    });
    for (const member of cluster.members) member.command = old.command;
    await cluster.startAll();

    await using load = new UpgradeLoad(cluster);
    await upgradeMembers(cluster, load, old, version);
    // Until a new cluster version is begun, there is nothing to raise, and so no reason to refuse the latest release.
    const learner = version < clusterVersionMax ? await raiseWithLearner(cluster, old) : null;
    await load.progress();
    context.diagnostic(`${await load.finish()} writes`);
    assert.deepEqual(await cluster.client.alarms(), []);
    for (const member of cluster.members)
      assert.doesNotMatch(member.output(), /CORRUPT|STALE|differ between/);

    await replace(cluster, cluster.member(0), serving);
    await useSessionsAndUsers(cluster);
    if (learner === null) return;
    await refuseMembers(cluster, learner, old, version);
    await refuseData(cluster, old, version);
  });
}

for (const { commit } of rollingReleases) {
  test(`a cluster of ${commit} that is held at version 6 is upgraded under load`, {
    skip: missingRelease(commit),
  }, async () => {
    const old = await Release.of(commit);
    await using cluster = await TestCluster.prepare({ secure: false, flags: [hold] });
    await startWith(cluster, old.command);
    await rollThrough(cluster, [serving, old.command, serving]);
    assert.equal(await cluster.client.raiseClusterVersion(), clusterVersionMax);
  });
}

for (const { commit } of releasesOf1x) {
  const skip = missingRelease(commit) || missingRelease(bridge);

  // With the hold, a new cluster of 1.x stays at version 1.
  for (const [version, flags] of [
    [1, [hold]],
    [6, []],
  ] as const) {
    test(`a cluster of ${commit} at version ${version} refuses a single upgrade, and takes one with all members stopped`, {
      skip,
    }, async () => {
      const old = await Release.of(commit);
      await using cluster = await TestCluster.prepare({ secure: false, flags });
      await startWith(cluster, old.command);
      assert.equal((await cluster.client.clusterVersion()).version, version);
      await cluster.client.put('before', 'value', { ttlSeconds: 3_600 });
      await refuseSingleUpgrade(cluster, old);

      await Promise.all(cluster.members.map(async (member) => member.stop()));
      await startWith(cluster, serving);
      assert.equal((await cluster.client.clusterVersion()).version, 6);
      for (const member of cluster.members)
        for (const key of ['before', 'meanwhile'])
          assert.equal(await cluster.readLocally(member, key), 'value');
      const put = await old.quorate(['put', 'after', 'value', '--timeout=2m'], {
        environment: cluster.environment(),
      });
      assert.equal(put.code, 0, put.stderr);
    });
  }

  test(`a held cluster of ${commit} is upgraded through 2.0.0, under load`, { skip }, async () => {
    const [old, between] = [await Release.of(commit), await Release.of(bridge)];
    await using cluster = await TestCluster.prepare({ secure: false, flags: [hold] });
    await startWith(cluster, old.command);
    await rollThrough(cluster, [between.command, serving]);
  });
}

// Members keep their log for the backup, so these clusters do not need the snapshots that those above exchange.
for (const { commit } of rollingReleases) {
  test(`the continuous backup of ${commit} goes on through an upgrade`, {
    skip: missingRelease(commit),
  }, async () => {
    const old = await Release.of(commit);
    await using bucket = await TemporaryDirectory.create();
    const url = pathToFileURL(bucket.path).href;
    await using cluster = await TestCluster.prepare({ flags: [`--backup-url=${url}`] });
    for (const member of cluster.members) member.command = old.command;
    await cluster.startAll();
    await eventually('the old release has uploaded a snapshot', () =>
      assert(globSync(`${bucket.path}/**/*.snapshot`).length > 0),
    );
    await using load = new UpgradeLoad(cluster);
    // A leader uploads when it stops, so the two releases continue each other's segments.
    const steps = [
      [0, serving],
      [1, serving],
      [0, old.command],
      [0, serving],
      [2, serving],
    ] as const;
    for (const [index, command] of steps) {
      await lead(cluster, cluster.member(index));
      await load.progress();
      await replace(cluster, cluster.member(index), command);
    }
    const raised = await quorate(['cluster-version', 'raise', '--timeout=2m'], {
      environment: cluster.environment(),
    });
    assert.equal(raised.code, 0, raised.stderr);
    await load.progress();
    await load.finish();
    await checkBackup(cluster, url);
    assert.deepEqual(await cluster.client.alarms(), []);
  });
}

async function startWith(cluster: TestCluster, command: Command): Promise<void> {
  for (const member of cluster.members) member.command = command;
  await cluster.startAll();
  await cluster.catchUp();
}

/** Gives each member of a held cluster each of the commands in turn, under load. */
async function rollThrough(cluster: TestCluster, commands: readonly Command[]): Promise<void> {
  await using load = new UpgradeLoad(cluster);
  for (const command of commands) {
    for (const member of cluster.members) {
      await load.progress();
      await replace(cluster, member, command);
      assert.equal((await cluster.client.clusterVersion()).version, 6);
    }
  }
  await load.progress();
  await load.finish();
}

/** Today's release and the old members refuse each other. Those serve on, and the upgraded member can go back. */
async function refuseSingleUpgrade(cluster: TestCluster, old: Release): Promise<void> {
  const [upgraded, kept] = cluster.members;
  await upgraded.stop();
  upgraded.command = serving;
  upgraded.start();
  await eventually('both sides say why', () => {
    assert.match(
      upgraded.output(),
      /m2 at .* before 2\.0\.0.*upgrade all members to 2\.0\.0 first, or stop all members and upgrade them together/,
    );
    assert.match(kept.output(), /m1 at .* refuses the connection: .*upgrade this member/);
  });
  await eventually('the old members serve', async () =>
    cluster.onlyThrough(kept, async (client) => client.put('meanwhile', 'value')),
  );
  assert.equal((await fetch(`${upgraded.clientUrl}/readyz`)).status, 503);
  await replace(cluster, upgraded, old.command);
}

/** Upgrades each member, and takes members back for a while. Snapshots travel between the releases in both directions. */
async function upgradeMembers(
  cluster: TestCluster,
  load: UpgradeLoad,
  old: Release,
  version: number,
): Promise<void> {
  const [first, second, third] = [cluster.member(0), cluster.member(1), cluster.member(2)];
  const replaceLeader = async (member: MemberProcess, command: Command): Promise<void> => {
    await lead(cluster, member);
    await replace(cluster, member, command);
    await load.progress(
      first.command === embedding ? ['command', 'put', 'set', 'ttl', 'embedded'] : undefined,
    );
  };
  await load.progress();
  await replaceLeader(first, embedding);
  await replaceBySnapshot(cluster, second, serving, third);
  await load.progress();
  await replaceBySnapshot(cluster, third, old.command, second);
  await load.progress();
  await replaceLeader(third, serving);
  // All have been upgraded, and the way back is still open.
  assert.equal((await cluster.client.clusterVersion()).version, version);
  for (const member of isShort ? [second] : [second, third, first]) {
    const { command } = member;
    await replaceLeader(member, old.command);
    await replaceLeader(member, command);
  }
}

async function lead(cluster: TestCluster, member: MemberProcess): Promise<void> {
  const { memberId } = await cluster.status(member);
  await eventually(`${member.name} leads`, async () => {
    const leader = await cluster.leader();
    if (leader !== member) await cluster.client.moveLeader(leader.endpoint, memberId);
    assert.equal((await cluster.leader()).name, member.name);
  });
}

/** Stops a member, runs `meanwhile`, and starts it with a command. No member may have ended by itself. */
async function replace(
  cluster: TestCluster,
  member: MemberProcess,
  command: Command,
  meanwhile = async (): Promise<void> => undefined,
): Promise<void> {
  for (const each of cluster.members) assert(each.isRunning, `${each.name} has ended:\n${each.lastOutput()}`);
  assert.equal(await member.stop(), 0, member.lastOutput());
  await meanwhile();
  member.command = command;
  await cluster.startAll();
  await cluster.catchUp();
}

/** Like `replace`, but the member misses so much that it needs a snapshot of `source`. */
async function replaceBySnapshot(
  cluster: TestCluster,
  member: MemberProcess,
  command: Command,
  source: MemberProcess,
): Promise<void> {
  const fetched = new RegExp(`has fetched the snapshot of entry \\d+ from ${source.name}`);
  // Members compact their logs in the background, so one absence may be too short.
  for (let attempt = 1; !fetched.test(member.output()); attempt += 1) {
    assert(attempt <= 10, `${member.name} fetches no snapshot from ${source.name}`);
    await lead(cluster, source);
    await replace(cluster, member, command, async () => {
      for (let write = 0; write < 160 * attempt; write += 1)
        await cluster.client.put('filler', String(write));
    });
  }
}

async function newLearner(cluster: TestCluster, name: string, command: Command): Promise<MemberProcess> {
  const [clientPort = 0, peerPort = 0] = await freePorts(2);
  const flags = cluster.member(0).plan.args.filter((flag) => flag.startsWith('--replication'));
  const { endpoints } = cluster;
  const learner = await addMember(cluster, { name, clientPort, peerPort, endpoints, learner: true, flags });
  learner.command = command;
  return learner;
}

/** An old learner prevents the raise until it is upgraded. Returns it stopped, with its directory from before that. */
async function raiseWithLearner(cluster: TestCluster, old: Release): Promise<MemberProcess> {
  const raise = async () =>
    quorate(['cluster-version', 'raise', '--timeout=2m'], { environment: cluster.environment() });
  const learner = await newLearner(cluster, 'learner', old.command);
  const { dataDirectory } = learner.plan;
  const start = async (): Promise<void> => {
    learner.start();
    await cluster.client.put('started', String(learner.pid));
    await eventually('the learner follows', async () => {
      assert.equal(await cluster.readLocally(learner, 'started'), String(learner.pid));
    });
  };
  await start();
  // Until then the leader knows it only by its id.
  await eventually('the learner has published its name', async () => {
    assert((await cluster.client.members()).some(({ name }) => name === learner.name));
  });
  const refusal = await raise();
  assert.equal(refusal.code, 1);
  assert.match(refusal.stderr, /learner runs release \d+\.\d+\.\d+, so upgrade it/);
  assert.equal(await learner.stop(), 0);
  await cp(dataDirectory, `${dataDirectory}.before`, { recursive: true });

  learner.command = serving;
  await start();
  const { code, stderr } = await raise();
  assert.equal(code, 0, stderr);
  assert.equal(await learner.stop(), 0);
  await rm(dataDirectory, { recursive: true });
  await rename(`${dataDirectory}.before`, dataDirectory);
  return learner;
}

/** The backup is whole on both sides of the raise, and a member that is restored from it has every write. */
async function checkBackup(cluster: TestCluster, url: string): Promise<void> {
  const keysOf = async ({ client }: TestCluster): Promise<Set<string>> =>
    new Set(await Array.fromAsync(client.range({ prefix: 'load/' }), (entry) => entry.keyText()));
  const keys = await keysOf(cluster);
  const { revision } = await cluster.client.put('backed-up', 'value');
  await using restored = await TestCluster.prepare({ members: 1 });
  const { name, peerUrl, plan } = restored.member(0);
  const own = [`--name=${name}`, `--data-dir=${plan.dataDirectory}`, `--initial-cluster=${name}=${peerUrl}`];
  await eventually('the backup has the last write', async () => {
    const { code, stderr } = await quorate(['backup', 'restore', url, `--revision=${revision}`, ...own]);
    assert.equal(code, 0, stderr);
  });
  restored.member(0).start();
  await restored.leader();
  assert.deepEqual([...keys.difference(await keysOf(restored))], []);
  const verified = await quorate(['backup', 'verify', url]);
  assert.equal(verified.code, 0, verified.stdout + verified.stderr);
}

async function useSessionsAndUsers(cluster: TestCluster): Promise<void> {
  const { client } = cluster;
  assert.equal((await rawGrpcCall(cluster, '/quorate.v1.Sessions/Open', new Uint8Array())).status, '0');
  if (!(await client.authentication.status()).isEnabled) {
    await client.users.add(root.name, { password: root.password });
    await client.users.grantRole(root.name, 'root');
    await client.authentication.enable();
  }
  await using admin = cluster.connect({ user: root });
  await admin.put('secret', 'only for root');
  await admin.users.add('guest', { password: 'guest' });
  await using guest = cluster.connect({ user: { name: 'guest', password: 'guest' } });
  await rejectsWithCode(guest.get('secret'), 'permission-denied');
}

/** The old release comes back as a learner with its data from before the raise, and then joins as a new member. */
async function refuseMembers(
  cluster: TestCluster,
  learner: MemberProcess,
  old: Release,
  version: number,
): Promise<void> {
  const reason = `its cluster has version ${clusterVersionMax}, and this release understands up to ${version}; upgrade this member`;
  const refuse = async (member: MemberProcess): Promise<void> => {
    const before = member.output().length;
    member.command = old.command;
    member.start();
    await eventually(`${member.name} says why it is refused`, () => {
      assert.match(member.output().slice(before), new RegExp(reason));
    });
    await using client = cluster.connect({ endpoints: member.endpoint, timeoutMs: 1_000 });
    const [read] = await Promise.allSettled([client.get('secret', { serializable: true })]);
    assert(read.status === 'rejected' || read.value === null, `${member.name} serves the secret`);
    await member.kill();
  };
  await refuse(learner);
  assert.match(cluster.members.map((member) => member.output()).join(), /too old for this cluster/);
  await rm(learner.plan.dataDirectory, { recursive: true });
  await refuse(learner);
}

/** The old release refuses a backup, and the directory of each engine. */
async function refuseData(cluster: TestCluster, old: Release, version: number): Promise<void> {
  const file = join(cluster.directory, 'backup');
  const environment = { ...cluster.environment(), QUORATE_USER: root.name, QUORATE_PASSWORD: root.password };
  const saved = await quorate(['snapshot', 'save', file, '--timeout=2m'], { environment });
  assert.equal(saved.code, 0, saved.stderr);
  await Promise.all(cluster.members.map((member) => member.kill()));
  for (const args of [
    ['status', file],
    ['restore', file, `--data-dir=${file}.restored`],
  ]) {
    const { code, stderr } = await old.quorate(['snapshot', ...args]);
    assert.equal(code, 1);
    assert.match(stderr, new RegExp(`has format ${clusterVersionMax}, this release knows up to ${version}`));
  }
  assert(!existsSync(join(`${file}.restored`, 'identity.json')));
  for (const member of cluster.members) {
    member.command = old.command;
    member.start();
    await eventually(`${member.name} has ended`, () => assert(!member.isRunning));
    assert.equal(await member.ended(), 1);
    assert.match(member.lastOutput(), new RegExp(`format version ${clusterVersionMax}`));
  }
}
