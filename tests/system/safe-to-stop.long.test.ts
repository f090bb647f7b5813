import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quorate } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { MemberProcess } from './harness/member-process.ts';
import { TestCluster } from './harness/test-cluster.ts';

/** Starts a stopped member again with further flags. */
function startWith(cluster: TestCluster, old: MemberProcess, flag: string): MemberProcess {
  const name = flag.slice(0, flag.indexOf('=') + 1);
  const args = [...old.plan.args.filter((each) => !each.startsWith(name)), flag];
  const member = new MemberProcess({ ...old.plan, args });
  cluster.replace(old, member);
  member.start();
  return member;
}

test('safe-to-stop waits for a voter that is down or out of service, and doctor fails for it', async () => {
  await using cluster = await TestCluster.start();
  const [first, , third] = cluster.members;
  const run = (...args: string[]) =>
    quorate([...args, '--timeout=2m'], { environment: cluster.environment() });
  const block = new Guide('docs/operating/members.md').block('safe-to-stop n1 --wait');
  const [, ...args] = block.replace('n1', first.name).trim().split(' ');
  assert.match(
    (await run(...args)).stdout,
    /^it is safe to stop m1: 2 of 3 voters stay in service \(m2, m3\)/,
  );
  const unknown = await run('member', 'safe-to-stop', 'm9');
  assert.deepEqual(
    [unknown.code, unknown.stderr],
    [1, 'quorate: there is no member m9. The members are m1, m2, m3.\n'],
  );

  await third.stop();
  assert.equal((await run('member', 'safe-to-stop', 'm3')).code, 0);
  // It answers its clients, but its peers call another port.
  const [port] = await freePorts(1);
  const deaf = startWith(cluster, third, `--listen-peer-urls=${third.plan.scheme}://127.0.0.1:${port}`);
  await cluster.status(deaf);
  const [refused, doctor] = await Promise.all([
    run('member', 'safe-to-stop', 'm1', '--wait=0', '--json'),
    run('doctor'),
  ]);
  assert.equal(refused.code, 4);
  assert.match(JSON.parse(refused.stdout).reason, /must stay in service, but m3 knows no leader/);
  assert.equal(doctor.code, 1);
  assert.match(doctor.stdout, /^service +m3 +FAILED +is out of service/m);

  await deaf.stop();
  const waiting = run('member', 'safe-to-stop', 'm1', '--wait=1h');
  cluster.replace(deaf, third);
  third.start();
  assert.equal((await waiting).code, 0);
});

test('safe-to-stop needs only one address, and refuses at once where it can never be safe', async () => {
  const [port] = await freePorts(1);
  const flags = [`--advertise-client-urls=http://127.0.0.1:${port}`];
  await using cluster = await TestCluster.start({ flags, secure: false });
  const environment = cluster.environment([cluster.member(0).endpoint]);
  const run = (...args: string[]) => quorate(['member', ...args, '--timeout=2m'], { environment });
  assert.equal((await run('safe-to-stop', 'm2')).code, 0);
  await cluster.member(2).stop();
  await cluster.leader();
  const refused = await run('safe-to-stop', 'm2', '--wait=0');
  assert.equal(refused.code, 4);
  assert.match(refused.stderr, /m3 does not answer the other members/);
  await eventually('m3 is removed', async () => assert.equal((await run('remove', 'm3')).code, 0));
  const never = await run('safe-to-stop', 'm2');
  assert.equal(never.code, 1);
  assert.match(never.stderr, /a cluster of 2 voters has no majority without it/);
});
