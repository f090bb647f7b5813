import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type TestContext } from 'node:test';
import { type CommandResult, runCommand } from '../testing/run-command.ts';

async function runIn(context: TestContext): Promise<(...args: string[]) => Promise<CommandResult>> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-certs-'));
  context.after(() => rm(directory, { recursive: true }));
  return (...args) => runCommand(['certs', ...args], { directory });
}

const table = /^NAME +KIND +EXPIRES +CERTIFICATE$/m;

test('"certs create" makes a first set, and more with the same authority later', async (context) => {
  const run = await runIn(context);
  const first = await run('create', '--member=n1=https://127.0.0.1:2380', '--client', 'root');
  assert.deepEqual([first.code, first.stderr], [0, '']);
  assert.match(first.stdout, table);
  assert.match(first.stdout, /^n1 +member +\d{4}-\d\d-\d\d, in 36\d days +certs\/n1\.crt$/m);
  const more = await run('create', '--member=n2=https://127.0.0.1:2382,n2.test', '--days=10', '--json');
  const [entry] = (
    JSON.parse(more.stdout) as { certificates: { hosts: string[]; certificateFile: string }[] }
  ).certificates;
  assert.ok(entry !== undefined && entry.hosts.includes('DNS:n2.test'));
  assert.ok(entry.hosts.includes('URI:https://127.0.0.1:2382'));
  const list = await run('list');
  assert.deepEqual(list.stdout.match(/^\w+ +(authority|member|client)/gm)?.length, 4);
  assert.match(list.stdout, /^n2 .* in (9|10) days/m);
});

test('"certs create" replaces nothing by itself', async (context) => {
  const run = await runIn(context);
  await run('create', '--client', 'root');
  const again = await run('create', '--client', 'root');
  assert.equal(again.code, 1);
  assert.match(again.stderr, /^quorate: .*root\.key exists\. To extend a certificate, renew it.*\n$/);
  assert.equal((await run('create', '--client', 'root', '--overwrite')).code, 0);
});

test('"certs renew" extends the certificates of members and clients, and the authority on request', async (context) => {
  const run = await runIn(context);
  await run('create', '--client', 'root', '--client', 'alice+x', '--days', '5');
  const authority = async (): Promise<string> => /^ca .*$/m.exec((await run('list')).stdout)?.[0] ?? '';
  const before = await authority();
  assert.match((await run('renew')).stdout, /^alice\+x .* in 36\d days.*\nroot .* in 36\d days/m);
  assert.equal(await authority(), before);
  assert.match((await run('renew', 'ca', '--days', '50')).stdout, /^ca .* in (49|50) days/m);
  assert.match((await run('renew', 'root')).stdout, /^root .* in (49|50) days/m);
});

test('mistakes in "certs create" are reported in one line', async (context) => {
  const run = await runIn(context);
  const mistakes: [string[], number, RegExp][] = [
    [['create'], 2, /no member or client given/],
    [['create', '--member', 'n1'], 2, /--member must be NAME=URL, not "n1"/],
    [['create', '--member', 'n1=http://a:1'], 1, /not an https URL with a port: "http:\/\/a:1"/],
    [['renew', 'ca', '--days', '4000000'], 2, /--days must be a whole number from 1 to 36500/],
    [['list', '--dir', 'nowhere'], 1, /cannot read .*nowhere: no such file or directory/],
  ];
  for (const [args, code, message] of mistakes) {
    const result = await run(...args);
    assert.equal(result.code, code);
    assert.match(result.stderr, message);
    assert.equal(result.stderr.split('\n').length, 2);
  }
});
