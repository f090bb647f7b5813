import assert from 'node:assert/strict';
import { cp, rename, rm } from 'node:fs/promises';
import { test } from 'node:test';
import { runCommand as quorate } from '@quorate/cli/testing';
import { missingCommand, runCommand } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { TestCluster } from './harness/test-cluster.ts';

const cause = /the member m3 has acknowledged writes that this cluster lacks/;
const guide = /troubleshooting\.md#the-alarm-stale/;

async function stopAll({ members }: TestCluster): Promise<void> {
  await Promise.all(members.map(async (member) => member.stop()));
}

/** Starts m1 and m2 on old copies and turns logins on. Then m3 returns with a write that they lack. */
async function raiseStale(cluster: TestCluster): Promise<void> {
  const { client } = cluster;
  const copies = cluster.members.slice(0, 2);
  const directories = copies.map(({ plan }) => plan.dataDirectory);
  await client.put('old', 'x');
  await cluster.catchUp();
  await stopAll(cluster);
  for (const directory of directories) await cp(directory, `${directory}.old`, { recursive: true });
  await cluster.startAll();
  await client.put('real', 'x');
  await cluster.catchUp();
  await stopAll(cluster);
  for (const directory of directories) {
    await rm(directory, { recursive: true });
    await rename(`${directory}.old`, directory);
  }
  for (const member of copies) member.start();
  await cluster.leader();
  await using fresh = cluster.connect();
  await fresh.users.add('root', { password: 'secret' });
  await fresh.users.grantRole('root', 'root');
  await fresh.authentication.enable();
  cluster.member(2).start();
}

test('every command explains the alarm STALE, and root clears it after a restart of all members', async () => {
  await using cluster = await TestCluster.start({ secure: false, electionTimeoutMs: 3_000 });
  const [first, second] = [cluster.member(0), cluster.member(1)];
  const run = async (command: string, expectedCode: number): Promise<string> => {
    const environment = { ...cluster.environment(), QUORATE_USER: 'root:secret' };
    const { code, stdout, stderr } = await quorate(command.split(' '), { environment });
    assert.equal(code, expectedCode, stdout + stderr);
    return stdout + stderr;
  };
  const page = async (path: string, { clientUrl } = first) => (await fetch(clientUrl + path)).text();
  await raiseStale(cluster);
  await eventually('the alarm is raised', async () => assert.match(await page('/health'), /ALARM STALE/));
  assert.match(await page('/readyz'), /data_corruption failed: alarm activated: STALE/);
  const metrics = await page('/metrics');
  assert.match(metrics, /^quorate_alarms\{alarm="STALE"\} 1$/m);
  assert.match(metrics, /^quorate_check_failing\{check="alarms"\} 1$/m);
  assert.match(metrics, /^quorate_check_failing\{check="data"\} 0$/m);

  await stopAll(cluster);
  for (const member of [first, second]) member.start();
  await eventually('both have a leader and the alarm', async () => {
    for (const member of [first, second]) {
      assert.match(await page('/metrics', member), /^etcd_server_has_leader 1$/m);
      assert.match(await page('/health', member), /ALARM STALE/);
    }
  });
  for (const [command, code] of Object.entries({ 'alarm list': 0, doctor: 1, status: 4 })) {
    const output = await run(`${command} --timeout=2m`, code);
    assert.equal(output.split(cause).length - 1, 1, output);
    assert.match(output, guide);
    assert.doesNotMatch(output, /firewall|repairs itself/);
  }
  assert.match(await run('member safe-to-stop m3 --wait=0 --timeout=2m', 4), /m1 has the alarm STALE/);
  await eventually('a read is refused', async () =>
    assert.match(await run('get old --timeout=2s', 1), guide),
  );
  assert.match(await run('member list --timeout=2m', 0), /m3/);
  if (!missingCommand('etcdctl', 'etcd-client')) {
    const flags = [`--endpoints=${first.clientUrl}`, '--user=root:secret', '--command-timeout=2m'];
    const { stdout, stderr } = await runCommand('etcdctl', [...flags, 'alarm', 'list']);
    assert.match(stdout, /alarm:(100|STALE)/, stderr);
  }
  assert.equal(await run('alarm disarm --timeout=2m', 0), '1 alarm cleared\n');
  await eventually('the cluster serves', async () => run('get old', 0));

  // The decision stands, and the member with the other data still takes no part.
  cluster.member(2).start();
  await eventually('doctor names the other history', async () => {
    const output = await run('doctor', 1);
    assert.match(output, /m1, peers: m3 has the data of another history/);
    assert.doesNotMatch(output, /firewall|Check the network|alarm STALE/);
  });
});
