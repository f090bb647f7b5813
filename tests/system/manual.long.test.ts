/** Runs the commands of the manual's other pages, on one member where that is enough. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { EtcdProcess } from '../compatibility/harness/etcd-process.ts';
import { missingCommand } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePortRange, freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const missingJq = missingCommand('jq', 'jq');
const missingEtcd = missingCommand('etcd', 'etcd-server') || missingCommand('etcdctl', 'etcd-client');

/** Opens a page, and starts a cluster of one member for it. */
async function withMember(page: string, up = 'quorate up') {
  await using parts = new AsyncDisposableStack();
  const directory = parts.use(await TemporaryDirectory.create());
  const base = await freePortRange(3);
  const guide = await Guide.open(page, directory.path, { 2379: base });
  await parts.use(guide.start(`${up} --members 1 --base-port ${base}`)).prints(/Ready: /);
  guide.useEndpoint(`127.0.0.1:${base}`);
  return Object.assign(parts.move(), { guide });
}

test('concepts', async () => {
  await using member = await withMember('docs/concepts.md');
  const { guide } = member;
  const [revisions, compaction, watch, lease, transaction, ...others] = guide.commands;
  assert.deepEqual(others, []);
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
  await using member = await withMember('docs/wire-api.md');
  assert.equal(await member.guide.succeeds(member.guide.commands[0]), '2\n2\n');
});

test('let users log in', async () => {
  await using member = await withMember('docs/security.md');
  const { guide } = member;
  const [, , enable, permit] = guide.commands;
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
  const guide = await Guide.open('docs/security.md', directory.path, {});
  const [create = '', forBrowser = ''] = guide.commands;
  await guide.succeeds(onLoopback(create));
  await guide.succeeds(`${forBrowser.trim()} -passout pass:secret`);

  const page = await readFile(join(import.meta.dirname, '../../docs/security.md'), 'utf8');
  const ofFirst = /```yaml\n(.*?)```/s.exec(page)?.[1] ?? '';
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
  const guide = await Guide.open('deploy/kubernetes/README.md', directory.path, {});
  await guide.succeeds(guide.commands[0]);
  await guide.succeeds('cd certificates && ls ca.crt ca.key quorate-{0,4}.{crt,key} root.{crt,key}');
});

test('items of memcached are ordinary keys', async () => {
  await using member = await withMember('docs/memcached.md', 'quorate up --memcached');
  const { guide } = member;
  const [up, get, , permit] = guide.commands;
  assert.equal(up, 'quorate up --memcached\n');
  await guide.succeeds('quorate put memcached/greeting hello && quorate role add web');
  assert.equal(await guide.succeeds(get), 'hello');
  await guide.succeeds(permit);
});

test('move the data of Kubernetes from etcd', { skip: missingEtcd }, async () => {
  await using directory = await TemporaryDirectory.create();
  await using etcd = await EtcdProcess.start();
  const [client = 0, peer = 0] = await freePorts(2);
  const ports = { 2379: Number(etcd.endpoint.split(':')[1]), 12379: client, 12380: peer };
  const guide = await Guide.open('docs/kubernetes.md', directory.path, ports);
  const [certificate, serve, mirror, save] = guide.commands;
  await guide.succeeds(`quorate certs create --member n1=https://127.0.0.1:${peer}\n${certificate}`);
  await guide.succeeds(
    `for kind in events masterleases pods; do etcdctl --endpoints ${etcd.endpoint} put /registry/$kind/a x; done`,
  );

  await using _copy = guide.start(serve);
  guide.useEndpoint(`127.0.0.1:${client}`);
  await eventually('the member serves', () => guide.succeeds('quorate get --all'));
  await using _mirror = guide.start(mirror);
  await eventually('all is copied', () => guide.succeeds('quorate get /registry/pods/a'));
  assert.match(await guide.succeeds(save), /kubernetes\.snapshot/);
  assert.equal(await guide.succeeds('quorate get --all --keys-only'), '/registry/pods/a\n');
});
