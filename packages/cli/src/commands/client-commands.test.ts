import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type TestContext } from 'node:test';
import { CertificateAuthority } from '@quorate/certificates';
import { FakeCluster, serveByTls } from '@quorate/client/testing';
import { savedForms } from '@quorate/text/testing';
import { type CommandOptions, type CommandResult, runCommand } from '../testing/run-command.ts';

type Run = (args: readonly string[], options?: CommandOptions) => Promise<CommandResult>;

/** Starts a fake cluster, and returns it with a function that runs commands against it. */
async function start(context: TestContext, size = 1): Promise<{ cluster: FakeCluster; quorate: Run }> {
  const cluster = await FakeCluster.start(size);
  context.after(() => cluster[Symbol.asyncDispose]());
  const quorate: Run = (args, options = {}) => {
    const environment = { QUORATE_ENDPOINTS: cluster.endpoints.join(','), ...options.environment };
    return runCommand(args, { ...options, environment });
  };
  return { cluster, quorate };
}

test('put and get', async (context) => {
  const { quorate } = await start(context);
  const put = await quorate(['put', 'color', 'blue']);
  assert.deepEqual([put.code, put.stdout, put.stderr], [0, 'OK, revision 2\n', '']);
  const got = await quorate(['get', 'color']);
  assert.deepEqual(
    [got.code, got.stdout],
    [0, 'blue'],
    'the output is no terminal, so it gets the exact bytes',
  );
  const again = await quorate(['put', 'color', 'red', '--prev']);
  assert.equal(again.stdout, 'OK, revision 3\nbefore: blue\n');
  assert.equal((await quorate(['get', 'color', '--rev', '2'])).stdout, 'blue');
  assert.deepEqual(JSON.parse((await quorate(['put', 'x', 'y', '--json'])).stdout), { revision: 4 });
});

test('values from standard input and from files keep their exact bytes', async (context) => {
  const { quorate } = await start(context);
  const directory = await mkdtemp(join(tmpdir(), 'quorate-cli-'));
  context.after(() => rm(directory, { recursive: true }));
  const every = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  await writeFile(join(directory, 'value'), every);
  await quorate(['put', 'from-stdin'], { stdin: every });
  await quorate(['put', 'from-dash', '-'], { stdin: every });
  await quorate(['put', 'from-file', '--file', 'value'], { directory });
  for (const key of ['from-stdin', 'from-dash', 'from-file']) {
    assert.deepEqual(Uint8Array.from((await quorate(['get', key])).bytes), every, key);
  }
  assert.equal((await quorate(['put', 'dash', '--', '-x'])).code, 0);
  assert.equal((await quorate(['get', 'dash'])).stdout, '-x');
});

test('with --escaped, arguments can be any bytes', async (context) => {
  const { quorate } = await start(context);
  await quorate(['put', '--escaped', 'a\\x00\\xff', '\\xfe\\n']);
  assert.deepEqual([...(await quorate(['get', '--escaped', 'a\\x00\\xff'])).bytes], [0xfe, 0x0a]);
  assert.equal((await quorate(['get', '--all'])).stdout, 'a\\x00\\xff\t\\xfe\\n\n');
});

test('at a terminal, a value ends with a line end, and control characters are escaped', async (context) => {
  const { quorate } = await start(context);
  await quorate(['put', 'text', 'two\nlines']);
  await quorate(['put', 'bytes'], { stdin: Uint8Array.of(0x1b, 0x5b, 0xff) });
  const terminal = { isTerminal: true, environment: { NO_COLOR: '1' } };
  assert.equal((await quorate(['get', 'text'], terminal)).stdout, 'two\nlines\n');
  assert.equal((await quorate(['get', 'bytes'], terminal)).stdout, '\\x1b[\\xff\n');
  assert.deepEqual([...(await quorate(['get', 'bytes', '--raw'], terminal)).bytes], [0x1b, 0x5b, 0xff]);
});

test('get prints several keys', async (context) => {
  const { quorate } = await start(context);
  for (const [key, value] of [
    ['a/1', 'x'],
    ['a/2', 'y\tz'],
    ['b', 'w'],
  ] as const) {
    await quorate(['put', key, value]);
  }
  const lines = async (...args: string[]): Promise<string> => (await quorate(['get', ...args])).stdout;
  assert.equal(await lines('a/', '--prefix'), 'a/1\tx\na/2\ty\\tz\n');
  assert.equal(await lines('a/2', 'c', '--keys-only'), 'a/2\nb\n');
  assert.equal(await lines('a/2', '--from-key', '--keys-only'), 'a/2\nb\n');
  assert.equal(await lines('--all', '--limit', '1', '--keys-only'), 'a/1\n');
  assert.equal(await lines('--all', '--count-only'), '3\n');
  assert.equal(await lines('--all', '--sort', 'key:desc', '--keys-only'), 'b\na/2\na/1\n');
  assert.equal(await lines('--all', '--sort', 'value', '--keys-only'), 'b\na/1\na/2\n');
  assert.equal(await lines('a/', '--prefix', '--raw'), 'a/1\nx\na/2\ny\tz\n');
  assert.equal(await lines('none/', '--prefix'), '');
});

test('--json prints keys and values as base64, and also as text if they are UTF-8', async (context) => {
  const { quorate } = await start(context);
  await quorate(['put', 'a', '--escaped', '\\xff']);
  const { stdout } = await quorate(['get', '--all', '--json']);
  assert.deepEqual(JSON.parse(stdout), {
    revision: 2,
    count: 1,
    kvs: [
      {
        ...{ key: 'YQ==', keyText: 'a', value: '/w==', valueText: null },
        ...{ createRevision: 2, modRevision: 2, version: 1, lease: '0' },
      },
    ],
  });
  const missing = await quorate(['get', 'b', '--json']);
  assert.deepEqual([missing.code, JSON.parse(missing.stdout)], [3, { revision: 2, count: 0, kvs: [] }]);
});

test('get exits with 3 if the key does not exist', async (context) => {
  const { quorate } = await start(context);
  const { code, stdout, stderr } = await quorate(['get', 'nothing']);
  assert.deepEqual([code, stdout, stderr], [3, '', 'quorate: there is no key nothing\n']);
});

test('del', async (context) => {
  const { quorate } = await start(context);
  for (const key of ['a', 'ab', 'b']) await quorate(['put', key, key.toUpperCase()]);
  assert.equal((await quorate(['del', 'nothing'])).stdout, '0 keys deleted\n');
  assert.equal((await quorate(['del', 'a', '--prefix', '--prev'])).stdout, '2 keys deleted\na\tA\nab\tAB\n');
  assert.deepEqual(JSON.parse((await quorate(['del', 'b', '--json'])).stdout), { revision: 6, deleted: 1 });
});

test('compact', async (context) => {
  const { quorate } = await start(context);
  for (const value of ['old', 'new']) await quorate(['put', 'a', value]);
  assert.equal((await quorate(['compact', '3'])).stdout, 'compacted revision 3\n');
  const old = await quorate(['get', 'a', '--rev', '2']);
  assert.match(old.stderr, /^quorate: revision 2 has been compacted\. /);
  const again = await quorate(['compact', '3']);
  assert.deepEqual([again.code, again.stderr.split('.')[0]], [1, 'quorate: revision 3 has been compacted']);
});

test('command names of other systems are aliases, or give a hint', async (context) => {
  const { quorate } = await start(context);
  assert.equal((await quorate(['set', 'a', 'b'])).stdout, 'OK, revision 2\n');
  assert.equal((await quorate(['rm', 'a'])).stdout, '1 key deleted\n');
  for (const [name, hint] of [
    ['ls', /^quorate: unknown command 'ls'\. Write "get --all --keys-only"/],
    ['health', /Write "status"/],
    ['move-leader', /Write "member transfer MEMBER"/],
  ] as const) {
    const { code, stderr } = await quorate([name, 'x']);
    assert.equal(code, 2);
    assert.match(stderr, hint);
  }
});

test('only --all selects every key', async (context) => {
  const { cluster, quorate } = await start(context);
  await quorate(['put', 'a', '1']);
  for (const args of [
    ['del'],
    ['del', '', '--prefix'],
    ['del', '', '--from-key'],
    ['del', 'a', 'b', '--prefix'],
  ]) {
    assert.equal((await quorate(args)).code, 2, args.join(' '));
  }
  assert.deepEqual(cluster.calls(), ['0:Put']);
  assert.equal((await quorate(['del', '--all'])).stdout, '1 key deleted\n');
});

test('txn', async (context) => {
  const { quorate } = await start(context);
  const stdin = 'if\n missing lock\nthen\n put lock mine\nelse\n get lock\n del other\n';
  const first = await quorate(['txn'], { stdin });
  assert.deepEqual([first.code, first.stdout], [0, 'all conditions are true: then\nput\n']);
  const second = await quorate(['txn'], { stdin });
  const verdict = 'a condition is false: else\n';
  assert.equal(second.stdout, `${verdict}get: 1 key\n  lock\tmine\ndel: 0 keys deleted\n`);
  const json = await quorate(['txn', '--json'], { stdin: '{"then":[{"get":{"key":"lock"}},{"txn":{}}]}' });
  const [got, nested] = JSON.parse(json.stdout).results;
  assert.equal(got.get.kvs[0].value, 'bWluZQ==');
  assert.deepEqual(nested, { txn: { succeeded: true, results: [] } });
  assert.equal((await quorate(['txn'], { stdin: '# nothing\n' })).code, 2);
});

test('status and member list', async (context) => {
  const { cluster, quorate } = await start(context, 3);
  cluster.elect(1, 7);
  cluster.member(0).release = null;
  const status = await quorate(['status']);
  assert.equal(status.code, 0);
  const rows = status.stdout.split('\n').map((line) => line.split(/ {2,}/));
  assert.deepEqual(rows[0]?.slice(0, 6), ['NAME', 'ID', 'ENDPOINT', 'VERSION', 'ROLE', 'TERM']);
  assert.deepEqual(rows[2]?.slice(0, 6), ['member-2', '2', cluster.endpoints[1], '0.1.0', 'leader', '7']);
  assert.equal(rows[1]?.[3], 'etcd 3.7.0', 'a server that is not Quorate');
  const json = await quorate(['status', '--json']);
  const [first, second] = JSON.parse(json.stdout).members;
  assert.deepEqual([first.release, second.release, second.version], [null, '0.1.0', '3.7.0']);
  const list = await quorate(['member', 'list', '--json']);
  assert.deepEqual(JSON.parse(list.stdout).members[2], {
    id: '3',
    name: 'member-3',
    peerUrls: [],
    clientUrls: [`http://${cluster.endpoints[2]}`],
    isLearner: false,
  });
});

test('status shows members that are down, and fails if no member leads', async (context) => {
  const { cluster, quorate } = await start(context, 3);
  await cluster.member(0).stop();
  const { code, stdout, stderr } = await quorate([
    'status',
    '--endpoints',
    cluster.endpoints.slice(1).join(),
  ]);
  assert.equal(code, 4);
  assert.match(stdout, /^member-1 .* unreachable$/m);
  assert.match(stdout, /^member-1: .* connection refused$/m);
  assert.match(stderr, /^quorate: no member leads\. .*a majority may be running.*\n$/);
});

test('status asks no member without TLS if it was told to use TLS', async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-cli-'));
  context.after(() => rm(directory, { recursive: true }));
  const authority = CertificateAuthority.create();
  await writeFile(join(directory, 'ca.crt'), authority.certificate);
  const identity = authority.issueMember({ name: 'n1', peerUrl: 'https://127.0.0.1:2380' });
  const { endpoint, member } = await serveByTls(context, identity);
  const { cluster, quorate } = await start(context);
  const clientUrls = [`http://${cluster.endpoints[0]}`];
  member.members = [
    { id: 1n, name: 'n1', clientUrls },
    { id: 2n, name: 'n2', clientUrls },
  ];
  const { stdout } = await quorate(['status', '--cacert=ca.crt', '-e', endpoint], { directory });
  assert.match(stdout, /^n1 .* leader /m, 'it answers at the given endpoint');
  assert.match(stdout, /^n2: it advertises only http:.*, and is not asked without TLS$/m);
  assert.deepEqual(cluster.calls(), []);
});

test('status shows members that have not published their client URLs', async (context) => {
  const { cluster, quorate } = await start(context, 3);
  const [, ...others] = cluster.member(0).members;
  for (const member of cluster.members) member.members = [{ id: 1n, name: '', clientUrls: [] }, ...others];
  const roles = async (endpoints: readonly string[]): Promise<(string | undefined)[][]> => {
    const { stdout } = await quorate(['status', '--json', '--endpoints', endpoints.join()]);
    const { members } = JSON.parse(stdout) as { members: Record<string, string>[] };
    return members.map(({ id, role, error }) => [id, role ?? error?.split(':')[0]]);
  };
  const rest = [
    ['2', 'follower'],
    ['3', 'follower'],
  ];
  assert.deepEqual(
    await roles(cluster.endpoints),
    [['1', 'leader'], ...rest],
    'found where it was looked for',
  );
  const unknown = 'the cluster does not know its client URLs';
  assert.deepEqual(await roles(cluster.endpoints.slice(1)), [['1', unknown], ...rest]);
  await cluster.member(0).stop();
  assert.deepEqual(await roles(cluster.endpoints), [['1', unknown], ...rest]);
  const { stdout } = await quorate(['status']);
  assert.match(stdout, /^1 +1 +unreachable$/m);
});

test('status does not call members without client URLs unreachable, and believes a follower that one leads', async (context) => {
  const { cluster, quorate } = await start(context, 3);
  const members = cluster.member(0).members.map((member) => ({ ...member, clientUrls: [] }));
  for (const member of cluster.members) member.members = members;
  const { code, stdout } = await quorate(['status', '--endpoints', cluster.endpoints.slice(1, 2).join()]);
  assert.match(stdout, /^member-1 +1 +leader, not asked\nmember-2 .* follower .*\nmember-3 +3 +not asked$/m);
  assert.equal(code, 0);
});

test('status believes the only member with a client URL that another one leads', async (context) => {
  const { cluster, quorate } = await start(context, 3);
  const members = cluster
    .member(0)
    .members.map((each, at) => (at === 1 ? each : { ...each, clientUrls: [] }));
  for (const member of cluster.members) member.members = members;
  const { code, stdout } = await quorate(['status', '--endpoints', cluster.endpoints.slice(1, 2).join()]);
  assert.match(stdout, /^member-1 +1 +leader, not asked$/m);
  assert.equal(code, 0);
});

test('status calls an initial member unreachable if it has never started and the others have client URLs', async (context) => {
  const { cluster, quorate } = await start(context, 3);
  const members = cluster
    .member(0)
    .members.map((each, at) => (at === 2 ? { ...each, clientUrls: [] } : each));
  for (const member of cluster.members) member.members = members;
  const { stdout } = await quorate(['status', '--endpoints', cluster.endpoints.slice(0, 2).join()]);
  assert.match(stdout, /^member-3 +3 +unreachable$/m);
});

test('each kind of failure has its exit code and prints one line', async (context) => {
  const { cluster, quorate } = await start(context);
  const [member] = cluster.members;
  assert.ok(member !== undefined);
  const failing = async (...args: string[]): Promise<[number, string]> => {
    const { code, stdout, stderr } = await quorate(args);
    assert.equal(stdout, '');
    assert.match(stderr, /^quorate: [^\n]+\n$/);
    return [code, stderr];
  };
  assert.match((await failing('put', '', 'x')).join(), /^1,quorate: key is not provided/);
  assert.match(
    (await failing('get', 'a', '--rev', '99')).join(),
    /^1,quorate: revision 99 does not exist yet/,
  );
  // The size limit is the cluster's.
  assert.equal((await quorate(['put', 'a', 'x'.repeat(3_000_000)])).code, 0);
  member.always = { kind: 'status', code: 3, details: 'etcdserver: request is too large', outcome: 'none' };
  assert.match((await failing('put', 'a', 'x'.repeat(3_000_000))).join(), /^1,.*too large/);
  member.always = { kind: 'status', code: 14, details: 'etcdserver: no leader', outcome: 'none' };
  assert.match((await failing('put', 'a', 'b')).join(), /^4,quorate: no leader\. A majority/);
  member.always = { kind: 'hang' };
  assert.match((await failing('get', 'a', '--timeout', '50ms')).join(), /^4,.*no (answer|connection)/);
  member.always = { kind: 'disconnect', when: 'after' };
  assert.match((await failing('put', 'a', 'b')).join(), /^5,.*may or may not/);
  await member.stop();
  assert.match((await failing('get', 'a')).join(), /^4,.*not available: connection refused/);
});

test('a mistake on the command line exits with 2 and prints one line', async (context) => {
  const { quorate } = await start(context);
  for (const [args, pattern] of [
    [['fetch', 'a'], /unknown command 'fetch'/],
    [['pt', 'a'], /unknown command 'pt'. Did you mean put\?/],
    [['get', 'a', '--endponts=x'], /unknown option '--endponts=x'. Did you mean --endpoints\?/],
    [['get', 'a', '--endpoints', 'nonsense'], /not an endpoint: "nonsense"/],
    [['get', 'a', '--endpoints', 'ftp://h:1'], /neither an http nor an https endpoint/],
    [['get', 'a', '--timeout', 'soon'], /"soon" is not a duration/],
    [['get', 'a', '--limit', '-1'], /--limit must be a whole number/],
    [['get', 'a', '--sort', 'size'], /cannot sort by "size"/],
    [['put'], /missing required argument 'key'/],
    [['put', 'a', 'b', '--file', 'c'], /a value or --file, not both/],
    [['inspect', 'wal', '/no/such/directory'], /there is no directory/],
    [['--endpoints', 'nonsense', 'get', 'a'], /not an endpoint: "nonsense"/],
    [['up', '--members', '2'], /--members must be 1, 3 or 5/],
    [['serve', '--nmae=m1'], /--nmae.*--name/],
  ] as const) {
    const { code, stdout, stderr } = await quorate(args);
    assert.deepEqual([code, stdout], [2, ''], args.join(' '));
    assert.match(stderr, pattern);
    assert.equal(stderr.split('\n').length, 2, stderr);
  }
  const file = await quorate(['put', 'a', '--file', 'no-such-file']);
  assert.deepEqual(
    [file.code, file.stderr],
    [1, 'quorate: cannot read no-such-file: no such file or directory\n'],
  );
  const noLog = await quorate(['inspect', 'wal', '.']);
  assert.match(noLog.stderr, /there is no write-ahead log in/);
  assert.equal(noLog.code, 1);
  const terminal = await quorate(['put', 'a'], { isTerminal: true, environment: { NO_COLOR: '1' } });
  assert.match(terminal.stderr, /no value given/);
});

test('help and version exit with 0', async () => {
  const help = await runCommand(['--help']);
  assert.equal(help.code, 0);
  assert.match(help.stdout, /Exit codes:\n {2}0 {2}the command succeeded/);
  assert.equal((await runCommand(['help', 'get'])).code, 0);
  assert.match((await runCommand(['serve', '--help'])).stdout, /--initial-cluster NAME=URL/);
  assert.match((await runCommand(['--version'])).stdout, /^\d+\.\d+\.\d+\n$/);
  const nothing = await runCommand([]);
  assert.equal(nothing.code, 2);
  assert.match(nothing.stderr, /^Usage: quorate/);
});

test('transactions and scripts mean the same however an editor saves them, and values stay bytes', async (context) => {
  const { quorate } = await start(context);
  const inputs = [
    ['txn', '# A comment.\nput a 1\nput b Größe\n'],
    ['txn', '{ "then":\n[{ "put": { "key": "b", "value": "Größe" } }] }\n'],
    ['shell', '# A comment.\nput a 1\nput b Größe\n'],
  ] as const;
  for (const [command, text] of inputs) {
    for (const [form, stdin] of savedForms(text)) {
      await quorate(['put', 'b'], { stdin });
      assert.equal((await quorate(['get', 'b'])).stdout, stdin.toString(), form);
      assert.equal((await quorate([command], { stdin })).stderr, '', form);
      assert.equal((await quorate(['get', 'b'])).stdout, 'Größe', `${command}, ${form}`);
    }
  }
  const latin = await quorate(['txn'], { stdin: Buffer.from('put a 1\nput b Größe', 'latin1') });
  assert.match(latin.stderr, /standard input has bytes that are not UTF-8/);
});
