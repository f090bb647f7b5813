/** Runs the commands of the manual's other pages, on one member where that is enough. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { stripTypeScriptTypes } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { EtcdProcess } from '../compatibility/harness/etcd-process.ts';
import { blocksNotRun } from './harness/blocks-not-run.ts';
import { codeBlockWith } from './harness/code-blocks.ts';
import { missingCommand, quorate, runCommand, succeed } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePortRange, freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const missingJq = missingCommand('jq', 'jq');
const missingEtcd = missingCommand('etcd', 'etcd-server') || missingCommand('etcdctl', 'etcd-client');

/** Opens a page, and starts a cluster of one member for it. */
async function withMember(page: string) {
  await using parts = new AsyncDisposableStack();
  const directory = parts.use(await TemporaryDirectory.create());
  const base = await freePortRange(2);
  const guide = new Guide(page, directory.path, { 2379: base });
  await parts.use(guide.start(`quorate up --members 1 --base-port ${base}`)).prints(/Ready: /);
  guide.useEndpoint(`127.0.0.1:${base}`);
  return Object.assign(parts.move(), { guide });
}

test('concepts', async () => {
  await using member = await withMember('docs/getting-started/concepts.md');
  const { guide } = member;
  const [revisions, compaction, watch, lease, transaction] = guide.blocks(
    '# revision 2',
    '--rev 2',
    'quorate watch',
    '--ttl',
    'quorate txn',
  );
  assert.match(
    await guide.succeeds(revisions),
    /revision 2\n.*revision 3\n.*revision 4\n.*"createRevision": ?2,\s*"modRevision": ?4,\s*"version": ?2/s,
  );
  assert.match(await guide.succeeds(compaction), /^blue/);
  assert.match((await guide.run('quorate get color --rev 2')).stderr, /compacted/);
  assert.equal(await guide.succeeds(watch), '4\tput\tcolor\tgreen\n');
  await guide.succeeds(lease);
  await guide.succeeds(transaction);
  assert.equal(await guide.succeeds('quorate get color'), 'red');
});

test('a put that is sent twice with the session header takes effect once', { skip: missingJq }, async () => {
  await using member = await withMember('docs/reference/wire-api.md');
  assert.equal(await member.guide.succeeds(member.guide.block('sessions/open')), '2\n2\n');
});

test('let users log in', async () => {
  await using member = await withMember('docs/operating/security.md');
  const { guide } = member;
  const [enable, permit] = guide.blocks('auth enable', 'role add');
  await guide.succeeds(`{\n${enable}} <<< secret`);
  await guide.succeeds(`export QUORATE_PASSWORD=secret\n{\n${permit}} <<< other`);
  await guide.succeeds('quorate put billing/1 paid --user invoices:other');
  assert.match((await guide.run('quorate put config/prices 0 --user invoices:other')).stderr, /permission/);
});

test('set up TLS', { skip: missingCommand('openssl', 'openssl') }, async () => {
  await using directory = await TemporaryDirectory.create();
  await using members = new AsyncDisposableStack();
  const base = await freePortRange(6);
  const onLoopback = (text: string): string =>
    text.replaceAll(/10\.0\.0\.(\d):(2379|2380)/g, (_, host: string, port: string) => {
      return `127.0.0.1:${base + 2 * (Number(host) - 1) + (Number(port) - 2379)}`;
    });
  const guide = new Guide('docs/operating/security.md', directory.path);
  const [create, forBrowser, ofFirst] = guide.blocks('certs create', 'pkcs12', 'name: n1');
  await guide.succeeds(onLoopback(create));
  await guide.succeeds(`${forBrowser.trim()} -passout pass:secret`);

  // Two of three are a majority.
  for (const number of [1, 2]) {
    const configuration = ofFirst
      .replace('name: n1', `name: n${number}`)
      .replaceAll('[https://10.0.0.1', `[https://10.0.0.${number}`)
      .replaceAll('/etc/quorate/n1', `certs/n${number}`)
      .replaceAll('/etc/quorate', 'certs')
      .replace('/var/lib/quorate', `n${number}`);
    await writeFile(join(directory.path, `n${number}.yaml`), onLoopback(configuration));
    members.use(guide.start(`quorate serve --config-file n${number}.yaml`));
  }
  const access = '--cacert certs/ca.crt --cert certs/root.crt --key certs/root.key';
  await eventually('the cluster takes a write', () =>
    guide.succeeds(`quorate put a b --endpoints https://127.0.0.1:${base} ${access}`),
  );
});

test('certificates for the members on Kubernetes', async () => {
  await using directory = await TemporaryDirectory.create();
  const guide = new Guide('deploy/kubernetes/README.md', directory.path);
  await guide.succeeds(guide.block('certs create'));
  await guide.succeeds('cd certificates && ls ca.crt ca.key quorate-{0,4}.{crt,key} root.{crt,key}');
});

test('a cache for the clients of memcached', async (context) => {
  await using directory = await TemporaryDirectory.create();
  const base = await freePortRange(3);
  const guide = new Guide('docs/guides/memcached.md', directory.path, { 11211: base + 2 });
  const [up = '', get = '', watch = '', permit = ''] = guide
    .blocks('quorate up', 'quorate get', 'quorate watch', 'grant-permission')
    .map((command) => command.replace('npx ', ''));
  await using cluster = guide.start(`${up.trim()} --members 1 --base-port ${base}`);
  await cluster.prints(/Ready: /);
  guide.useEndpoint(`127.0.0.1:${base}`);
  await guide.succeeds('quorate put memcached/greeting hello && quorate role add web');
  assert.equal(await guide.succeeds(get), 'hello');
  await using changes = guide.start(`${watch.trim()} --rev 1`);
  await changes.prints(/memcached\/greeting\thello/);
  await guide.succeeds(permit);

  const hasPip = (await runCommand('bash', ['-c', 'python3 -m pip --version'])).code === 0;
  await context.test(
    'in Python',
    { skip: !hasPip && 'pip is not installed (Debian package python3-pip)' },
    async () => {
      await guide.succeeds('python3 -m pip install --quiet --target . pymemcache==4.0.0');
      await writeFile(join(directory.path, 'cache.py'), guide.block('pymemcache'));
      assert.equal(
        await guide.succeeds('quorate del memcached/greeting >&2 && python3 cache.py'),
        "b'hello'\n",
      );
    },
  );
});

test("a command called etcd starts a member, which serves memcached's protocol", async () => {
  await using directory = await TemporaryDirectory.create();
  const [client = 0, peer = 0, cache = 0] = await freePorts(3);
  const options = new Guide('docs/guides/memcached.md', directory.path, { 11211: cache }).block(
    'memcached-url',
  );
  await writeFile(join(directory.path, 'options.yaml'), options);
  const guide = new Guide('docs/reference/etcd-flags.md', directory.path);
  await writeFile(join(directory.path, 'etcd'), guide.block('#!/bin/sh'), { mode: 0o755 });
  assert.match(await guide.succeeds('./etcd --version'), /^etcd Version: 3\./);
  const urls = `-listen-client-urls http://127.0.0.1:${client} -listen-peer-urls http://127.0.0.1:${peer}`;
  await using member = guide.start(`./etcd -config-file options.yaml ${urls}`);
  await member.prints(/ready to serve client requests/);
  const ask = `exec 3<>/dev/tcp/127.0.0.1/${cache}; printf 'set a 0 0 1\\r\\nb\\r\\n' >&3; head -n 1 <&3`;
  await eventually('an item is stored', async () => assert.equal(await guide.succeeds(ask), 'STORED\r\n'));
});

test('operate a cluster', async () => {
  await using directory = await TemporaryDirectory.create();
  const base = await freePortRange(14);
  const peerUrl = (number: number): string => `http://127.0.0.1:${base + 5 + number}`;
  const here = (text: string): string =>
    text
      .replaceAll(/https:\/\/10\.0\.0\.(\d):2380/g, (_, number: string) => peerUrl(Number(number)))
      .replaceAll('/var/lib/quorate/', '');
  const guide = new Guide('docs/operating/troubleshooting.md', directory.path);
  const [inspect, recover] = guide.blocks('quorate inspect position', 'quorate recover');
  const replace = new Guide('docs/operating/members.md').block('member remove');
  const makeRoom = new Guide('docs/operating/space.md').block('quorate del');
  const backUp = new Guide('docs/operating/backup.md').block('snapshot save');
  const restore = new Guide('docs/operating/restore.md').block('snapshot restore');
  {
    await using cluster = guide.start(`quorate up --members 1 --base-port ${base}`);
    await cluster.prints(/Ready: /);
    guide.useEndpoint(`127.0.0.1:${base}`);
    await guide.succeeds('quorate put color blue && quorate put what/is/too/much/1 x');
    await guide.succeeds(`${makeRoom}${backUp}`);
  }

  await using members = new AsyncDisposableStack();
  const cluster = here(/--initial-cluster \S+/.exec(restore)?.[0] ?? '');
  const serve = (number: number) => {
    const urls = `--listen-peer-urls ${peerUrl(number)} --listen-client-urls http://127.0.0.1:${base + 9 + number}`;
    return members.use(
      guide.start(`quorate serve --name n${number} --data-dir n${number} ${cluster} ${urls}`),
    );
  };
  const hasTheBackup = async (): Promise<void> =>
    eventually('the data is there', async () =>
      assert.equal(await guide.succeeds('quorate get --all'), 'color\tblue\n'),
    );
  // n3 is the host that is gone, so a majority is restored.
  for (const name of ['n1', 'n2']) await guide.succeeds(here(restore).replaceAll(/n1(?!=)/g, name));
  const running = [serve(1), serve(2)];
  guide.useEndpoint(`127.0.0.1:${base + 11}`);
  await hasTheBackup();

  const listed = JSON.parse(await guide.succeeds('quorate member list --json')) as {
    members: { id: string; peerUrls: string[] }[];
  };
  const gone = listed.members.find(({ peerUrls }) => peerUrls.includes(peerUrl(3)));
  assert.match(
    await guide.succeeds(`exec 2>&1\n${here(replace).replace('ID', `${gone?.id}`)}`),
    /quorate serve .*n4/s,
  );

  for (const member of running) await member[Symbol.asyncDispose]();
  assert.match(await guide.succeeds(here(inspect)), /^\d{6}\.\d{12} +n2 /m);
  await guide.succeeds(`${here(recover).trim()} --yes`);
  serve(2);
  await hasTheBackup();
});

test('move the data of Kubernetes from etcd', { skip: missingEtcd }, async () => {
  await using directory = await TemporaryDirectory.create();
  await using etcd = await EtcdProcess.start();
  const guide = new Guide('docs/operating/kubernetes-datastore.md', directory.path, {
    2379: Number(etcd.endpoint.split(':')[1]),
    10000: 1,
  });
  const [certificate, migrate] = guide.blocks('certs create', 'quorate migrate');
  await guide.succeeds(`quorate certs create --member n1=https://127.0.0.1:2380\n${certificate}`);
  await guide.succeeds(`etcdctl --endpoints ${etcd.endpoint} put /registry/pods/a x`);
  assert.match(
    await guide.succeeds(migrate),
    /revision 2, 1 key[^]*quorate serve .* --quota-backend-bytes 8GiB\n/,
  );
});

test('the blocks that are not run can be parsed, and name commands, flags and scripts that exist', async () => {
  const { scripts } = JSON.parse(await readFile(join(import.meta.dirname, '../../package.json'), 'utf8'));
  const helps = new Map<string, string>();
  for (const [page, text] of blocksNotRun) {
    const { language, code } = codeBlockWith(page, text);
    if (language === 'ts') stripTypeScriptTypes(code);
    if (language !== 'sh') continue;
    await succeed('bash', ['-n'], { stdin: code });
    for (const [, script = ''] of code.matchAll(/npm run (\S+)/g))
      assert.ok(script in scripts, `${page}: no script ${script}`);
    for (const [line, command = '', rest = ''] of code.matchAll(/(?:^| )quorate ([a-z]+)([^#\n]*)/gm)) {
      const help = helps.get(command) ?? (await quorate(['help', command])).stdout;
      helps.set(command, help);
      assert.ok(help.startsWith(`Usage: quorate ${command}`), `${page}: no command in ${line}`);
      for (const [flag] of rest.matchAll(/--[\w-]+/g))
        assert.ok(help.includes(`${flag} `), `${page}: no ${flag} in ${line}`);
    }
  }
});
