// Releases before 1.0 can only be upgraded with all members stopped. The members then raise the cluster version before they serve.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { openMember } from 'quorate';
import { quorate, quorateArguments } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import type { MemberProcess } from './harness/member-process.ts';
import { runMember } from './harness/new-member.ts';
import { rawGrpcCall } from './harness/raw-grpc.ts';
import { missingRelease, Release } from './harness/releases.ts';
import { TestCluster } from './harness/test-cluster.ts';

/** Their clusters have the versions 1, 3 and 5. */
const releases = { '0.1.0': '1acc47b', '0.2.0': '79b69e67', '0.4.0': 'a1962ada' };
const waiting = /serves only at cluster version 6 or higher.*m3 does not answer, so start or remove it/;

/** Writes a key with the release, and stops all members. They start with today's release from then on. */
async function writeWith(commit: string, cluster: TestCluster): Promise<void> {
  const old = await Release.of(commit);
  for (const member of cluster.members) member.command = old.command;
  await cluster.startAll();
  await eventually('all members have published themselves', async () => {
    assert((await cluster.client.members()).every(({ clientUrls }) => clientUrls.length > 0));
  });
  const environment = cluster.environment();
  for (const args of [
    ['put', 'old', 'value'],
    ...cluster.endpoints.map((each) => ['get', 'old', `--endpoints=${each}`]),
  ]) {
    const { code, stderr } = await old.quorate([...args, '--timeout=2m'], { environment });
    assert.equal(code, 0, stderr);
  }
  await Promise.all(cluster.members.map(async (member) => member.stop()));
  for (const member of cluster.members) member.command = [process.execPath, ...quorateArguments];
}

async function startWaiting(member: MemberProcess): Promise<void> {
  member.start();
  await eventually(`${member.name} says for whom it waits`, () => assert.match(member.output(), waiting));
}

async function checkServes(cluster: TestCluster, member: MemberProcess): Promise<void> {
  await cluster.onlyThrough(member, async (client) => {
    assert.equal((await client.get('old'))?.text(), 'value');
    assert.equal(await client.get('refused'), null);
    await client.put('new', 'value', { ttlSeconds: 3_600 });
    assert.equal((await client.clusterVersion()).version, 6);
  });
  assert.equal((await fetch(`${member.clientUrl}/readyz`)).status, 200);
  assert.deepEqual((await cluster.status(member)).errors, []);
}

test('members serve no front until a missing member has started, and say so', {
  skip: missingRelease(releases['0.2.0']),
}, async () => {
  await using cluster = await TestCluster.prepare({ secure: false });
  await writeWith(releases['0.2.0'], cluster);
  const [first, second, missing] = cluster.members;
  const [memcachedPort] = await freePorts(1);
  first.plan.args.push(`--memcached-url=memcached://127.0.0.1:${memcachedPort}`);
  await Promise.all([first, second].map(startWaiting));

  const post = (body) => ({ method: 'POST', body: JSON.stringify(body) });
  for (const [path, request] of [
    ['/readyz'],
    ['/health'],
    ['/kv/old'],
    ['/kv/refused', { method: 'PUT', body: 'value' }],
    ['/v3/kv/range', post({ key: btoa('old'), serializable: true })],
    ['/v3/kv/put', post({ key: btoa('refused') })],
    ['/v3/lease/grant', post({ TTL: 60 })],
    ['/v3/auth/role/add', post({ name: 'refused' })],
  ] as [string, RequestInit?][]) {
    const response = await fetch(first.clientUrl + path, request);
    assert.match(await response.text(), waiting, path);
    assert.equal(response.status, 503, path);
  }
  assert.equal((await fetch(`${first.clientUrl}/livez`)).status, 200);
  for (const path of [
    '/etcdserverpb.KV/Range',
    '/etcdserverpb.Watch/Watch',
    '/quorate.v1.Operations/Execute',
  ]) {
    const { status, message } = await rawGrpcCall(cluster, path, new Uint8Array());
    assert.match(message, waiting, path);
    assert.equal(status, '14', path);
  }
  for (const command of ['get old', 'set refused 0 60 1\r\n1', 'incr old 1']) {
    const socket = connect(memcachedPort, '127.0.0.1');
    socket.write(`${command}\r\n`);
    const [answer] = await once(socket, 'data');
    socket.destroy();
    assert.match(String(answer), /^SERVER_ERROR/, command);
  }
  for (const command of ['status', 'doctor']) {
    const { code, stdout, stderr } = await quorate([command], {
      environment: cluster.environment([first.endpoint]),
    });
    assert.match(stdout + stderr, waiting, command);
    assert.notEqual(code, 0, command);
  }
  const unsafe = await quorate(['member', 'safe-to-stop', 'm2', '--wait=0'], {
    environment: cluster.environment([first.endpoint]),
  });
  assert.match(unsafe.stdout + unsafe.stderr, /m1 waits for the raise of the cluster version/);

  missing.start();
  for (const member of cluster.members) await checkServes(cluster, member);
  const { stdout } = await quorate(['doctor'], { environment: cluster.environment() });
  assert.doesNotMatch(stdout, waiting);
});

test('members serve when a missing member is removed', {
  skip: missingRelease(releases['0.1.0']),
}, async () => {
  await using cluster = await TestCluster.prepare({ secure: false });
  await writeWith(releases['0.1.0'], cluster);
  const [first, second] = cluster.members;
  await using embedded = await openMember({
    name: second.name,
    dataDir: second.plan.dataDirectory,
    members: Object.fromEntries(cluster.members.map(({ name, peerUrl }) => [name, new URL(peerUrl).host])),
    electionTimeoutMs: 10_000,
  });
  await startWaiting(first);
  await eventually('the embedded member says for whom it waits', async () =>
    assert.rejects(embedded.client.put('refused', 'value', { timeoutMs: 1_000 }), {
      message: /member m2 is not ready: .*m3 does not answer, so start or remove it/,
      outcome: 'none',
    }),
  );

  await runMember(cluster, ['remove', 'm3'], [first.endpoint]);
  await embedded.ready;
  assert.equal((await embedded.client.get('old'))?.text(), 'value');
  await checkServes(cluster, first);
});

for (const name of ['0.1.0', '0.4.0']) {
  test(`the last member of a cluster of ${name} is recovered`, {
    skip: missingRelease(releases[name]),
  }, async () => {
    await using cluster = await TestCluster.prepare({ secure: false });
    await writeWith(releases[name], cluster);
    const [survivor] = cluster.members;
    const args = ['recover', '--force-new-cluster', '--yes', `--data-dir=${survivor.plan.dataDirectory}`];
    const { code, stderr } = await quorate(args);
    assert.equal(code, 0, stderr);
    survivor.start();
    await checkServes(cluster, survivor);
  });
}
