import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { openMember } from 'quorate';
import { type CommandOptions, type CommandResult, runCommand } from '../testing/run-command.ts';

const directory = await mkdtemp(join(tmpdir(), 'quorate-commands-'));
const member = await openMember({
  dataDir: join(directory, 'data'),
  listenClientUrls: ['http://127.0.0.1:0'],
});
const { client } = member;
after(async () => {
  await member.close();
  await rm(directory, { recursive: true });
});
await member.ready;
const environment = {
  QUORATE_ENDPOINTS: (await client.members())[0].clientUrls.join(),
  PATH: process.env['PATH'] ?? '',
};

function quorate(line: string | string[], options: CommandOptions = {}): Promise<CommandResult> {
  const words = typeof line === 'string' ? line.split(' ') : line;
  return runCommand(['--timeout', '2m', ...words], { environment, directory, ...options });
}

/** Runs the undo command that another command has printed, as a shell would split it. */
async function runPrintedUndo(printed: string): Promise<void> {
  const [, line = ''] = /^ {2}quorate (undo .*)$/m.exec(printed) ?? assert.fail(printed);
  const words = execFileSync('sh', ['-c', `printf '%s\\n' ${line}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n');
  const options = {
    isTerminal: true,
    stdin: 'yes\n',
    environment: { ...environment, XDG_STATE_HOME: directory },
  };
  const { code, stderr } = await runCommand(words, options);
  assert.equal(code, 0, stderr);
}

test('del of a range never asks, and at a terminal shows what it has deleted and how to undo that', async () => {
  for (const prefix of ['d/', "d it's $HOME\\\n-", 'd\u00e4']) {
    const keys = Array.from({ length: 12 }, (_, n) => `${prefix}${String.fromCharCode(97 + n)}`);
    await client.putMany(keys.map((key) => [key, 'v']));
    const { stdout, stderr } = await quorate('del d e', { isTerminal: true });
    assert.equal(stdout, '12 keys deleted\n');
    assert.match(
      stderr,
      /are a range.*\nDeleted:\n {2}d.*a\n(?:.*\n){8} {2}\.\.\. 2 more \.\.\.\n {2}d.*l\n/,
    );
    await client.put('d', 'later');
    await runPrintedUndo(stderr);
    assert.equal((await quorate('del d e')).stdout, '13 keys deleted\n');
  }
  await client.putMany(['d1', 'd2'].map((key) => [key, '']));
  for (const { stdout, stderr } of [
    await quorate('del d1 d2 --yes', { isTerminal: true }),
    await quorate('del d2 d3'),
  ])
    assert.deepEqual([stdout, stderr], ['1 key deleted\n', '']);
});

test('commands take a lease id in both printed forms', async () => {
  await quorate('lease grant 1h --id 32695410dcc0ca06');
  await quorate('put leased v --lease 32695410dcc0ca06');
  const { lease, leaseId } = JSON.parse((await quorate('get leased --json')).stdout).kvs[0];
  for (const id of [lease, leaseId]) {
    assert.match((await quorate(`lease timetolive ${id}`)).stdout, /TTL\(3600s\)/);
    const json = JSON.stringify({
      if: [{ key: 'leased', compare: 'lease', is: '=', to: id }],
      else: [{ get: { key: 'a' } }],
    });
    for (const stdin of [json, `if\nlease leased = ${id}\nthen\nget a`])
      assert.equal(JSON.parse((await quorate('txn --json', { stdin })).stdout).succeeded, true);
  }
  assert.match((await quorate('export leased')).stderr, /Included: 1 key of granted leases/);
});

test('import restores an export byte for byte, and writes nothing of a wrong file', async () => {
  const values = [
    Buffer.of(255, 0),
    '\ufeffü\r\n\ufffd',
    '',
    ...Array.from({ length: 200 }, (_, n) => `${n}`),
  ];
  await client.putMany(
    values.map((value, n) => [`e/${n}`, value]),
    { chunked: true },
  );
  const { stdout: exported } = await quorate('export e/');
  assert(exported.startsWith('{"key":"e/0","value":{"base64":"/wA="}}\n'));
  await client.deleteRange({ prefix: 'e/' });
  for (const line of [
    '{',
    'null',
    '{"key":"e/0","value":""}',
    '{"key":"a","value":1}',
    '{"key":"a","value":{"base64":"!"}}',
    '{"key":"YQ==","value":"","version":1}',
  ])
    assert.match((await quorate('import', { stdin: exported + line })).stderr, /^quorate: line 204/);
  await client.put('e/2', 'newer');
  await writeFile(join(directory, 'e.jsonl'), exported);
  await runPrintedUndo((await quorate('import e.jsonl', { isTerminal: true })).stderr);
  assert.equal((await quorate('import e.jsonl')).stdout, '202 keys created, 1 overwritten, 0 unchanged\n');
  assert.equal((await quorate('import e.jsonl')).stdout, '0 keys created, 0 overwritten, 203 unchanged\n');
  assert.equal((await quorate('export e/ --prefix')).stdout, exported);
  assert.deepEqual(Buffer.from((await client.get('e/1'))!.value), Buffer.from(values[1]));
});

test('watch runs a command for each change, until it fails', async () => {
  const { revision } = await client.put('w', 'a $b');
  await client.put('w', 'x'.repeat(300_000));
  await client.delete('w');
  await client.put('-w', 'dash');
  const watch = `watch w --rev ${revision} --count 3 --`.split(' ');
  const script = 'echo "$QUORATE_WATCH_EVENT_TYPE $QUORATE_WATCH_KEY [$QUORATE_WATCH_VALUE]" $(wc -c) >&2';
  assert.equal(
    (await quorate([...watch, 'sh', '-c', script])).stderr,
    'put w [a $b] 4\nput w [] 300000\ndelete w [] 0\n',
  );
  assert.equal((await quorate([...watch, 'env', 'true'])).code, 0);
  assert.equal((await quorate([...watch, 'sh', '-c', 'exit 7'])).code, 7);
  assert.match((await quorate([...watch, './missing'])).stderr, /cannot run/);
  assert.match((await quorate('shell', { stdin: `${watch.join(' ')} echo ran\n` })).stdout, /\nran\n$/);
  assert.match((await quorate(`watch --rev ${revision} --count 1 -- -w`)).stdout, /-w\tdash/);
});

test('watch runs what is valid as the end of a range only if it is the path of a program', async () => {
  const { revision } = await client.putMany([
    ['/b', 'v'],
    ['f', 'v'],
  ]);
  const watch = `watch --rev ${revision} --count 1`;
  for (const keys of ['-- f', '-- ez false', 'ez false --', '--prefix -- f']) {
    const { code, stdout } = await quorate(`${watch} ${keys}`);
    assert.deepEqual([code, stdout.endsWith('\tv\n')], [0, true], keys);
  }
  assert.equal((await quorate(`${watch} /b -- /bin/echo`)).stdout.endsWith('\tv\n\n'), true);
  for (const keys of ['ez -- false', '/a -- /bin', '/a -- /no/such/file']) {
    const { code, stdout, stderr } = await quorate(`${watch} ${keys}`);
    assert.deepEqual([code, stdout], [2, ''], keys);
    assert.match(stderr, /Write "watch KEY -- env COMMAND" to run it, or "watch KEY END" for the range/);
  }
  for (const keys of ['f --prefix', 'f --from-key', '--all', 'f g'])
    assert.equal((await quorate(`${watch} ${keys} -- echo`)).stdout.endsWith('\tv\n\n'), true, keys);
});

test('options of etcdctl get a hint, and help reaches subcommands', async () => {
  for (const line of ['get a -w json', 'get a -wjson', '--write-out=json get a', 'member list -w json'])
    assert.match((await quorate(line)).stderr, /Write --json/);
  assert.match((await quorate('get a --print-value-only')).stderr, /prints only the value/);
  assert.match((await runCommand(['help', 'certs', 'create'])).stdout, /^Usage: quorate certs create/);
});
