import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { createLogger, type RunningServer, startServer } from '@quorate/server';
import { parseConfiguration } from '@quorate/server/configuration';
import { type CommandResult, runCommand } from '../testing/run-command.ts';

async function freeUrl(): Promise<string> {
  const server = createServer();
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  const address = server.address();
  assert.ok(address !== null && typeof address === 'object');
  await new Promise((resolve) => {
    server.close(resolve);
  });
  return `http://127.0.0.1:${address.port}`;
}

/** Runs commands against members in this process. Each test continues with the cluster of the test before it. */
describe('quorate member', () => {
  let directory = '';
  const servers: RunningServer[] = [];

  async function startMember(name: string, flags: readonly string[]): Promise<RunningServer> {
    const { configuration } = parseConfiguration({
      flags: [
        ...[...flags, `--data-dir=${join(directory, name)}`],
        ...['--heartbeat-interval=50', '--election-timeout=500'],
      ],
      environment: {},
      readFile: () => assert.fail('no file is named'),
    });
    const stream = { isTTY: false, write: () => true };
    const logger = createLogger({ ...configuration, logLevel: 'error' }, stream);
    const server = await startServer(configuration, { logger, version: 'test' });
    servers.push(server);
    return server;
  }

  function run(...args: readonly string[]): Promise<CommandResult> {
    const environment = { QUORATE_ENDPOINTS: servers[0]?.clientUrls[0] ?? '' };
    return runCommand(['member', ...args], { directory, environment });
  }

  async function succeeds(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await run(...args);
    assert.equal(code, 0, stderr);
    return stdout;
  }

  async function fails(code: number, message: RegExp, ...args: readonly string[]): Promise<void> {
    const result = await run(...args);
    assert.equal(result.code, code, result.stderr);
    assert.match(result.stderr, message);
    assert.equal(result.stdout, '');
    assert.equal(result.stderr.trimEnd().split('\n').length, 1, result.stderr);
  }

  /** The name, state and peer URL of each member, from `member list`. */
  async function listed(): Promise<readonly string[]> {
    const [, ...rows] = (await succeeds('list')).trimEnd().split('\n');
    return rows.map((row) => row.split(/ {2,}/).slice(1, 4).join(' ').trim());
  }

  async function untilListed(row: string): Promise<void> {
    while (!(await listed()).includes(row)) await pause(20);
  }

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'quorate-member-command-'));
    await startMember('n1', [
      ...['--name=n1', '--listen-client-urls=http://127.0.0.1:0'],
      `--listen-peer-urls=${await freeUrl()}`,
    ]);
    await untilListed(`n1 voter ${servers[0]?.peerUrls[0]}`);
  });

  after(async () => {
    for (const server of servers.toReversed()) await server.close();
    await rm(directory, { recursive: true });
  });

  test('add names the certificates that a member with an https URL needs', async () => {
    const url = 'https://127.0.0.1:1';
    const text = await succeeds('add', 'secure', '--peer-url', url, '--client-url', url, '--learner');
    assert.match(text, /quorate certs create --member secure=https:\/\/127\.0\.0\.1:1\. Start it/);
    assert.match(
      text,
      / --cert-file=certs\/secure\.crt --key-file=certs\/secure\.key --peer-trusted-ca-file=/,
    );
    const [, id = ''] = /^secure \((\w+)\)/.exec(text) ?? [];
    await succeeds('remove', id);
  });

  test('add refuses what serve would refuse, and changes nothing', async () => {
    const before = await listed();
    const url = ['--peer-url', 'http://127.0.0.1:1'];
    for (const name of ['my node', 'a=b', '_a']) await fails(2, /is no member name/, 'add', name, ...url);
    await fails(2, /nonsense/, 'add', 'late', ...url, '--client-url', 'nonsense');
    assert.deepEqual(await listed(), before);
  });

  test('an empty name does not stand for a member that has not started', async () => {
    const url = ['--peer-url', 'http://127.0.0.1:1'];
    await fails(2, /the name is empty/, 'add', '', ...url);
    const [, id = ''] = /^late \((\w+)\)/.exec(await succeeds('add', 'late', ...url, '--learner')) ?? [];
    for (const args of [['remove'], ['promote'], ['transfer'], ['update', ...url]])
      await fails(2, /the member is empty\. Give its name or its id/, ...args, '');
    await succeeds('remove', id);
  });

  test('add prints the command that starts the new member', async () => {
    const peerUrl = await freeUrl();
    const clientUrl = await freeUrl();
    const urls = ['--peer-url', peerUrl, '--client-url', clientUrl];
    await fails(1, /there already is a member n1/, 'add', 'n1', ...urls);
    await fails(2, /127\.0\.0\.1:1 is not a peer URL/, 'add', 'n2', '--peer-url', '127.0.0.1:1');
    await fails(2, /--learner and --voter cannot be combined/, 'add', 'n2', ...urls, '--learner', '--voter');
    const text = await succeeds('add', 'n2', ...urls, '--learner');
    const [, id = '', command = ''] =
      /^n2 \(([0-9a-f]+)\) is added as a learner\. Start it on the host of http:\S+:\n\n {2}quorate serve (.+)\n$/.exec(
        text,
      ) ?? assert.fail(text);
    assert.ok((await succeeds('list')).includes(`${id} `));
    assert.ok((await listed()).includes(`not started ${peerUrl}`));
    await fails(1, /in sync with leader|caught up/, 'promote', id);
    await startMember('n2', command.split(' '));
    await untilListed(`n2 learner ${peerUrl}`);
  });

  test('promote makes a learner a voter, and refuses a voter', async () => {
    const [, second] = servers;
    let promoted = await run('promote', 'n2');
    // The leader refuses until it knows that the learner has caught up.
    while (promoted.code === 1) {
      assert.match(promoted.stderr, /in sync with leader|caught up/);
      await pause(20);
      promoted = await run('promote', 'n2');
    }
    assert.match(promoted.stdout, /^n2 \([0-9a-f]+\) is a voter now\n$/);
    assert.ok((await listed()).includes(`n2 voter ${second?.peerUrls[0]}`));
    await fails(1, /already is a voter/, 'promote', 'n2');
    await fails(1, /there is no member n9\. The members are n\d .*n\d /, 'promote', 'n9');
  });

  test('transfer makes the other member the leader', async () => {
    const [first, second] = servers;
    assert.match(await succeeds('transfer', 'n2'), /^n2 \([0-9a-f]+\) leads now\n$/);
    assert.equal(second?.status().role, 'leader');
    const { leader } = JSON.parse(await succeeds('transfer', 'n1', '--json')) as { leader: { name: string } };
    assert.equal(leader.name, 'n1');
    assert.equal(first?.status().role, 'leader');
  });

  test('update changes the peer URL of a member', async () => {
    const [, second] = servers;
    const peerUrl = second?.peerUrls[0] ?? '';
    const named = peerUrl.replace('127.0.0.1', 'localhost');
    await fails(
      1,
      /another member has the peer URL/,
      'update',
      'n2',
      '--peer-url',
      servers[0]?.peerUrls[0] ?? '',
    );
    assert.match(
      await succeeds('update', 'n2', '--peer-url', named),
      new RegExp(`^n2 \\([0-9a-f]+\\) now has the peer URL ${named}\n$`),
    );
    assert.ok((await listed()).includes(`n2 voter ${named}`));
  });

  test('remove removes a member, which then stops', async () => {
    const [, second] = servers;
    assert.match(await succeeds('remove', 'n2'), /^n2 \([0-9a-f]+\) is removed, 1 member is left\n$/);
    assert.match(String(await second?.failed), /removed/);
    assert.deepEqual(await listed(), [`n1 voter ${servers[0]?.peerUrls[0]}`]);
    await fails(1, /there is no member n2\. The members are n1 /, 'remove', 'n2');
  });
});
