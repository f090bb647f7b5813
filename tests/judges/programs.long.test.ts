/** Runs the guide's settings for Traefik, CoreDNS and SeaweedFS. Each program listens only on loopback, and reports to nobody. */
import assert from 'node:assert/strict';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { delimiter, join } from 'node:path';
import { after, before, test } from 'node:test';
import type { RunningCommand } from '../compatibility/harness/running-command.ts';
import { eventually } from '../system/harness/eventually.ts';
import { freePorts } from '../system/harness/free-ports.ts';
import { Guide } from '../system/harness/guide.ts';
import { ProgramsCluster } from './programs-cluster.ts';

const guide = new Guide('docs/guides/etcd-programs.md');

/** `.ci/run` installs the programs into the first two of these. */
const directories = [
  ...['etcd-programs', 'seaweedfs'].map((name) =>
    join(import.meta.dirname, '../../node_modules/.cache', name, 'bin'),
  ),
  ...(process.env['PATH'] ?? '').split(delimiter),
];
const find = (name: string): string | undefined =>
  directories.map((directory) => join(directory, name)).find(existsSync);
const missing = (name: string): string | false => find(name) === undefined && `${name} is not installed`;

let cluster: ProgramsCluster;
before(async () => {
  cluster = await ProgramsCluster.start();
});
after(() => cluster[Symbol.asyncDispose]());

/** Waits until `probe` passes. A failure shows the program's output. */
async function serves(program: RunningCommand, probe: () => Promise<void>): Promise<void> {
  await eventually('the program serves', probe).catch((cause: unknown) => {
    throw new Error(`The program's output ends with:\n${program.output.slice(-4_000)}`, { cause });
  });
}

async function textAt(url: string, init?: RequestInit): Promise<string> {
  const response = await fetch(url, init);
  const text = await response.text();
  assert.ok(response.ok, `${url}: ${response.status} ${text}`);
  return text;
}

test('Traefik follows its routes, also after a change of its password', {
  skip: missing('traefik'),
}, async () => {
  const [backendPort = 0, oldPort = 0, newPort = 0] = await freePorts(3);
  await using backend = createServer((request, response) => response.end(request.url));
  await once(backend.listen(backendPort, '127.0.0.1'), 'listening');
  await using running = new AsyncDisposableStack();
  await using root = cluster.connect();

  /** Starts an instance. The result changes the route, and waits until the instance has followed. */
  const start = async (user: string, port: number): Promise<(path: string) => Promise<void>> => {
    const own = `global: { checkNewVersion: false, sendAnonymousUsage: false }\nentryPoints: { web: { address: "127.0.0.1:${port}" } }\n`;
    await writeFile(
      join(cluster.directory, `${user}.yml`),
      own + (await cluster.settings(guide.block('rootKey'), user)),
    );
    const program = running.use(cluster.guide.start(`${find('traefik')} --configFile=${user}.yml`));
    await serves(program, async () => assert.equal(await textAt(`http://127.0.0.1:${port}/shop`), '/shop'));
    return async (path) => {
      await root.put('traefik/http/routers/shop/rule', `PathPrefix(\`/shop\`) || Path(\`${path}\`)`);
      await serves(program, async () => assert.equal(await textAt(`http://127.0.0.1:${port}${path}`), path));
    };
  };

  await cluster.admit('traefik');
  await cluster.run(guide.block('quorate put traefik').replace('10.0.0.7:8080', `127.0.0.1:${backendPort}`));
  let follows = await start('traefik', oldPort);
  await cluster.changePassword('traefik', async (user) => {
    await follows('/before');
    follows = await start(user, newPort);
  });
  await follows('/after');
});

test('CoreDNS answers with its records, also after a change of its password', {
  skip: missing('coredns'),
}, async () => {
  await using running = new AsyncDisposableStack();
  await using root = cluster.connect();

  /** Starts an instance. The result adds a record, which the instance must then know. */
  const start = async (user: string): Promise<(name: string) => Promise<void>> => {
    // `freePorts` holds the UDP port of 127.0.0.1, so this is another loopback address.
    const [port = 0] = await freePorts(1);
    const settings = await cluster.settings(guide.block('credentials'), user);
    await writeFile(
      join(cluster.directory, `${user}.conf`),
      settings.replace(' {\n', `:${port} {\n  bind 127.0.0.2\n  errors\n`),
    );
    const program = running.use(cluster.guide.start(`${find('coredns')} -conf ${user}.conf`));
    const resolver = new Resolver();
    resolver.setServers([`127.0.0.2:${port}`]);
    await serves(program, async () =>
      assert.deepEqual(await resolver.resolve4('shop.example.internal'), ['10.0.0.7']),
    );
    return async (name) => {
      await root.put(`/skydns/internal/example/${name}`, '{"host":"10.0.0.8"}');
      assert.deepEqual(await resolver.resolve4(`${name}.example.internal`), ['10.0.0.8']);
    };
  };

  await cluster.admit('coredns');
  await cluster.run(guide.block('quorate put /skydns'));
  let knows = await start('coredns');
  await cluster.changePassword('coredns', async (user) => {
    await knows('before');
    knows = await start(user);
  });
  await knows('after');
});

test('SeaweedFS keeps its files, also after a change of its password', {
  skip: missing('weed'),
}, async () => {
  await using running = new AsyncDisposableStack();

  /** Starts a server of SeaweedFS in a new directory, which gets these files. */
  const weed = async (
    name: string,
    kind: string,
    flags: string,
    files: Readonly<Record<string, string>> = {},
  ) => {
    const [port = 0, grpcPort = 0] = await freePorts(2);
    const directory = join(cluster.directory, name);
    await mkdir(directory);
    for (const [file, text] of Object.entries(files)) await writeFile(join(directory, file), text);
    // SeaweedFS has no flag that moves this socket.
    running.defer(() => rm(`/tmp/seaweedfs-${kind}-grpc-${grpcPort}.sock`, { force: true }));
    const addresses = `-ip=127.0.0.1 -ip.bind=127.0.0.1 -port=${port} -port.grpc=${grpcPort}`;
    const program = running.use(
      new Guide('', directory).start(`${find('weed')} -logtostderr ${kind} ${addresses} ${flags}`),
    );
    return { program, url: `http://127.0.0.1:${port}`, address: `127.0.0.1:${port}.${grpcPort}` };
  };
  const master = await weed('master', 'master', '-mdir=. -peers=none -telemetry=false');

  /** Starts a filer, and returns its URL. It keeps small files with their metadata, so it needs no volume server. */
  const start = async (user: string): Promise<string> => {
    const flags = `-master=${master.address} -saveToFilerLimit=1024 -localSocket=filer.sock`;
    const { program, url } = await weed(user, 'filer', flags, {
      'filer.toml': await cluster.settings(guide.block('key_prefix'), user),
    });
    await serves(program, async () => void (await textAt(`${url}/`)));
    return url;
  };

  await cluster.admit('seaweedfs');
  let url = await start('seaweedfs');
  await cluster.changePassword('seaweedfs', async (user) => {
    await textAt(`${url}/notes/before`, { method: 'PUT', body: 'one' });
    url = await start(user);
  });
  await textAt(`${url}/notes/after`, { method: 'PUT', body: 'two' });
  assert.deepEqual([await textAt(`${url}/notes/before`), await textAt(`${url}/notes/after`)], ['one', 'two']);

  await using root = cluster.connect();
  const names = async (): Promise<string[]> =>
    (await root.rangePage({ prefix: 'seaweedfs./notes' })).items.map((entry) => entry.keyText());
  assert.deepEqual(await names(), ['seaweedfs./notes\0after', 'seaweedfs./notes\0before']);
  await textAt(`${url}/notes?recursive=true`, { method: 'DELETE' });
  assert.deepEqual(await names(), []);
});
