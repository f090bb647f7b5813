import assert from 'node:assert/strict';
import test from 'node:test';
import { QuorateClient } from '@quorate/client';
import { FakeCluster } from '@quorate/client/testing';
import { type CommandResult, runCommand } from '../testing/run-command.ts';

/** Runs a command, and interrupts it when it prints that it waits. */
async function interruptWaiting(cluster: FakeCluster, ...args: string[]): Promise<CommandResult> {
  const interrupt = new AbortController();
  return runCommand(['--endpoints', cluster.endpoints.join(), ...args], {
    signal: interrupt.signal,
    onErrorOutput: (text) => {
      if (text.startsWith('waiting')) interrupt.abort();
    },
  });
}

test('lock prints the holder while it waits, and fails if it is interrupted', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = new QuorateClient({ endpoints: cluster.endpoints });
  await using lock = await client.lock('nightly', { holder: 'process 7 on db1' });
  const key = Buffer.from(lock.key).toString();
  const { code, stdout, stderr } = await interruptWaiting(cluster, 'lock', 'nightly', 'echo', 'mine');
  assert.deepEqual([code, stdout], [1, '']);
  const wait = 'waiting for the lock nightly';
  assert.equal(stderr, `${wait}: process 7 on db1 holds it (${key})\nquorate: interrupted while ${wait}\n`);
});

test('elect prints the leader while it waits, even one with the same proposal', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = new QuorateClient({ endpoints: cluster.endpoints });
  await using leadership = await client.campaign('e', 'me');
  const key = Buffer.from(leadership.key).toString();
  const { code, stdout, stderr } = await interruptWaiting(cluster, 'elect', 'e', 'me');
  assert.deepEqual([code, stdout], [1, '']);
  assert.match(stderr, new RegExp(`^waiting for the leadership of e: me holds it \\(${key}\\)\n`));
});

test('lock acquires a free lock without a message, and its name can be any bytes', async () => {
  await using cluster = await FakeCluster.start(1);
  const script = 'echo $QUORATE_LOCK_KEY';
  const args = [
    'lock',
    '--escaped',
    '\\xff',
    '--endpoints',
    cluster.endpoints.join(),
    '--',
    'sh',
    '-c',
    script,
  ];
  const { code, stdout, stderr } = await runCommand(args);
  assert.deepEqual([code, stderr], [0, '']);
  assert.match(stdout, /^\\xff\/[0-9a-f]+\n$/);
});

test('lock --wait exits with 4 although its key may be left', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = new QuorateClient({ endpoints: cluster.endpoints });
  await client.lock('nightly');
  const member = cluster.member(0);
  member.faultyMethods = new Set(['LeaseRevoke']);
  member.always = { kind: 'status', code: 7, details: 'etcdserver: permission denied' };
  // On a busy machine the wait can end before there is a key.
  for (let waitMs = 50; (await client.count({ prefix: 'nightly/' })) === 1; waitMs *= 2) {
    const flags = ['--wait', `${waitMs}ms`, '--endpoints', cluster.endpoints.join()];
    const { code, stdout } = await runCommand(['lock', ...flags, 'nightly', 'echo', 'mine']);
    assert.deepEqual([code, stdout], [4, '']);
  }
});

test('lock --wait 0 tries once, and says that another owner has the lock', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = new QuorateClient({ endpoints: cluster.endpoints });
  const flags = ['--wait', '0', '--endpoints', cluster.endpoints.join()];
  const attempt = async (): Promise<unknown> => {
    const { code, stdout, stderr } = await runCommand(['lock', ...flags, 'nightly', 'echo', 'mine']);
    return [code, stdout, stderr];
  };
  assert.deepEqual(await attempt(), [0, 'mine\n', '']);
  await using _lock = await client.lock('nightly');
  const message = 'quorate: another owner has the lock nightly. Try again later, or give a longer --wait.\n';
  assert.deepEqual(await attempt(), [4, '', message]);
});

test('lock gives its command every word, or refuses the line and names --', async () => {
  await using cluster = await FakeCluster.start(1);
  const endpoints = cluster.endpoints.join();
  const environment = { QUORATE_ENDPOINTS: endpoints };
  const ways = [
    (line: string) => runCommand(line.split(' '), { environment }),
    (line: string) => runCommand(['shell'], { environment, stdin: `${line}\n` }),
  ];
  const options = [
    '--timeout 20m',
    '--ttl=1m',
    `-e ${endpoints}`,
    '--help',
    '-h',
    '--json',
    '-psecret',
    '-- file',
  ];
  for (const run of ways) {
    for (const option of options) {
      for (const start of ['lock job echo', `lock --ttl=1m -e${endpoints} job --wait 5m --escaped echo a`]) {
        const { code, stdout, stderr } = await run(`${start} ${option}`);
        assert.deepEqual([code, stdout], [2, ''], `${start} ${option}`);
        assert.match(stderr, /Write -- before the command/);
        assert.doesNotMatch(stderr, /secret/);
      }
      assert.equal((await run(`lock job --wait 5m -- echo a ${option}`)).stdout, `a ${option}\n`);
    }
    assert.equal((await run(`lock -e ${endpoints} job --wait 5m echo a -9 -`)).stdout, 'a -9 -\n');
    assert.match((await run('lock job --tll 1m -- echo')).stderr, /unknown option '--tll'/);
    assert.match((await run('lock job --help')).stdout, /^Usage: quorate lock/);
  }
});
