import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { cp, mkdir, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { after, before, test } from 'node:test';
import {
  commentedFolders,
  consoleFolders,
  listedLibraries,
  lockedLibraries,
} from './harness/bundled-libraries.ts';
import { type CommandResult, succeed } from './harness/command.ts';
import { deadLinks } from './harness/dead-links.ts';
import { freePortRange } from './harness/free-ports.ts';
import { type InstalledPackage, installInto, withDist } from './harness/installed-package.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { UpProcess } from './harness/up-process.ts';

const root = join(import.meta.dirname, '../..');

/** Mixes the package `quorate` with the packages `@quorate/*`, which are other copies of the same code. */
const program = `import { QuorateKeyv } from '@quorate/adapters/keyv';
import * as apart from '@quorate/client';
import { ServerError } from '@quorate/server';
import { ConfigurationError } from '@quorate/server/configuration';
import * as whole from 'quorate';
import { QuorateKeyv as OwnKeyv } from 'quorate/keyv';

await using client: whole.QuorateClient = new apart.QuorateClient({ endpoints: process.argv[2] ?? '', timeoutMs: 120_000 });
console.log((await client.get('color'))?.text());
await using member = await whole.openMember({ dataDir: 'embedded' });
const own: apart.QuorateClient = member.client;
await own.put('color', 'green', { timeoutMs: 120_000 });
console.log((await own.get('color'))?.text());
for (const store of [new QuorateKeyv({ client: own }), new OwnKeyv({ client })]) {
  await store.set('color', 'red', 60_000);
  console.log(await store.get('color'));
}
await own.transaction().if(apart.compare('color', 'value', '=', 'green')).then(apart.operation.put('color', 'pink')).commit();
console.log((await own.get('color'))?.text());
await own.get('').catch((error) => console.log(error instanceof apart.QuorateError));
await client.get('').catch((error) => console.log(error instanceof whole.QuorateError));
await whole.openMember({ dataDir: '' }).catch((error) => console.log(error instanceof ConfigurationError));
await whole.openMember({ dataDir: 'embedded' }).catch((error) => console.log(error instanceof ServerError));
`;

/** Runs a job, with BullMQ's types. `imports` binds `bullmq`, `quorate` and `adapter`. */
const queueProgram = (imports: string): string => `${imports}
void quorate.openMember({ dataDir: 'queues' }).then(async (member) => {
  const factory = adapter.quorateBackend({ client: member.client, timeoutMs: 120_000 });
  bullmq.setDefaultBackendFactory(factory);
  const { Queue, Worker } = bullmq.withBackend(factory);
  const queue = new Queue<{ to: string }>('mail', { connection: {} });
  const worker = new Worker<{ to: string }>('mail', null, { connection: {} });
  await queue.add('welcome', { to: 'ada' });
  console.log((await worker.getNextJob('token'))?.data.to);
  await Promise.all([queue.close(), worker.close()]);
  await member.close();
});
`;
const queueModules = Object.entries({ bullmq: 'bullmq', quorate: 'quorate', adapter: 'quorate/bullmq' });

const clusterTest = `import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyValue } from '@quorate/client';
import { openTestCluster, type TestCluster } from 'quorate/testing';

test('a member dies', async () => {
  await using cluster: TestCluster = await openTestCluster({ members: 3, seed: 7 });
  await cluster.client.put('color', 'blue');
  cluster.kill('n1');
  const found: KeyValue = await cluster.until(async () => cluster.member('n2').client.get('color'));
  assert.equal(found.text(), 'blue');
});
`;

/** What a careful project checks, including the types of the packages. */
const strictProject = {
  compilerOptions: {
    module: 'nodenext',
    target: 'es2024',
    lib: ['es2024', 'esnext.disposable'],
    strict: true,
    noEmit: true,
    typeRoots: [join(root, 'node_modules/@types')],
    types: ['node'],
  },
  files: ['cluster.test.mts', 'imports.mts'],
};

/** The types of the frameworks that the adapters serve have errors of their own. */
const lenientProject = {
  compilerOptions: { ...strictProject.compilerOptions, skipLibCheck: true },
  files: ['adapters.mts', 'program.mts', 'queue.mts'],
};

type Manifest = {
  readonly name: string;
  readonly private?: boolean;
  readonly exports: Readonly<Record<string, Readonly<Record<string, string>>>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
};

/** The packages that are published, by their folders. */
async function publicPackages(): Promise<ReadonlyMap<string, Manifest>> {
  const { workspaces } = await readJson<{ workspaces: readonly string[] }>('package.json');
  const packages = new Map<string, Manifest>();
  for (const path of [...workspaces, '.']) {
    const manifest = await readJson<Manifest>(`${path}/package.json`);
    if (manifest.private !== true) packages.set(path, manifest);
  }
  return packages;
}

/** What others can import. The other exports are for the sources of this repository. */
function publicExports({ exports }: Manifest): string[] {
  return Object.keys(exports).filter((name) => exports[name]?.['default'] !== undefined);
}

/** `pubsub` and `nestjs-throttler` are left out, so that their types are checked strictly: they need no framework. */
const isAdapter = (name: string): boolean =>
  /\/(?:bullmq|express-[a-z-]+|keyv|nestjs-throttler|node-cron|opentelemetry|pubsub|socket\.io|unstorage)$/.test(
    name,
  );

/** A program that imports all adapters, or all else that is published. */
function importEverything(packages: Iterable<Manifest>, adapters: boolean): string {
  const names = [...packages]
    .flatMap((manifest) => publicExports(manifest).map((path) => `${manifest.name}${path.slice(1)}`))
    .filter((name) => isAdapter(name) === adapters);
  const imports = names.map((name, index) => `import * as package${index} from '${name}';`);
  const counts = names.map((_, index) => `Object.keys(package${index}).length`);
  return `${imports.join('\n')}\nconsole.log([${counts.join(', ')}].every((count) => count > 0));\n`;
}

function run(directory: string, file: string, args: readonly string[]): Promise<CommandResult> {
  return succeed(file, args, { directory });
}

const directory = await TemporaryDirectory.create();
const packages = await publicPackages();
/** The packed files, by the folders of their packages. */
const packed = new Map<string, string>();

before(() =>
  withDist(async () => {
    const { stdout } = await succeed('npm', ['run', '--silent', 'release:pack'], { timeoutMs: 1_200_000 });
    const files = stdout.trim().split('\n');
    assert.equal(files.length, packages.size);
    for (const path of packages.keys()) {
      const file = files.shift() ?? '';
      packed.set(path, join(directory.path, basename(file)));
      await cp(file, join(directory.path, basename(file)));
    }
  }),
);
after(() => directory[Symbol.asyncDispose]());

/** Installs all packages in an empty project, with the frameworks that some of them serve. */
function install(): Promise<InstalledPackage> {
  const frameworks = [...packages.values()].flatMap(({ peerDependencies = {}, devDependencies = {} }) =>
    Object.entries(devDependencies)
      .filter(([name]) => Object.hasOwn(peerDependencies, name.replace(/^@types\//, '')))
      .map(([name, version]) => `${name}@${version}`),
  );
  return installInto(join(directory.path, 'project'), [...packed.values(), ...frameworks]);
}

test('built packages work together in a project that installs them', async () => {
  const { project, command } = await install();
  const port = await freePortRange(6);
  const endpoint = `127.0.0.1:${port}`;
  await using up = new UpProcess(join(project, 'data'), port, 3, [process.execPath, command]);
  await up.says(/Ready: /);

  const options = [`--endpoints=${endpoint}`, '--timeout=120s'];
  await run(project, process.execPath, [command, ...options, 'put', 'color', 'blue']);

  // The threads of the load and the parts of the report are in the bundle.
  const bench = ['bench', `--endpoints=${endpoint}`, '--keys=10', '--duration=100ms', '--html=report.html'];
  const measured = await run(project, process.execPath, [command, ...bench]);
  assert.match(measured.stdout, /OPS\/S/);

  await writeFile(join(project, 'program.mts'), program);
  const { stdout } = await run(project, process.execPath, ['program.mts', endpoint]);
  assert.equal(stdout, 'blue\ngreen\nred\nred\npink\ntrue\ntrue\ntrue\ntrue\n');
  assert.equal(await up.interrupt(), 0);

  await writeFile(join(project, 'imports.mts'), importEverything(packages.values(), false));
  await writeFile(join(project, 'adapters.mts'), importEverything(packages.values(), true));
  for (const file of ['imports.mts', 'adapters.mts']) {
    assert.equal((await run(project, process.execPath, [file])).stdout, 'true\n');
  }
  for (const [file, line] of [
    ['queue.mts', (name: string, from: string) => `import * as ${name} from '${from}';`],
    ['queue.cts', (name: string, from: string) => `const ${name} = require('${from}');`],
  ] as const) {
    await writeFile(join(project, file), queueProgram(queueModules.map((each) => line(...each)).join('\n')));
    assert.equal((await run(project, process.execPath, [file])).stdout, 'ada\n', file);
  }
  await writeFile(join(project, 'cluster.test.mts'), clusterTest);
  await run(project, process.execPath, ['--test', 'cluster.test.mts']);
  for (const checked of [strictProject, lenientProject]) {
    await writeFile(join(project, 'tsconfig.json'), JSON.stringify(checked));
    await run(project, join(root, 'node_modules/.bin/tsc'), ['-p', project]);
  }
});

async function readJson<Value>(path: string): Promise<Value> {
  return JSON.parse(await readFile(join(root, path), 'utf8')) as Value;
}

test('every published package has files and types where its manifest says', async () => {
  // These are a part of the manual.
  const exampleTests = globSync('examples/*/*.test.ts', { cwd: root }).sort();
  for (const [path, manifest] of packages) {
    const file = packed.get(path) ?? '';
    const names = (await run(root, 'tar', ['-tf', file])).stdout.replaceAll(/^package\//gm, '').split('\n');
    const { engines } = JSON.parse((await run(root, 'tar', ['-xOf', file, 'package/package.json'])).stdout);
    assert.equal(engines.node, path === '.' ? '>=20' : '^22.18.0 || >=24');
    assert.ok(names.includes('LICENSE') && names.includes('README.md'), `${path}: ${names.join()}`);
    const tests = names.filter((name) => /\.test\.|\/testing\//.test(name));
    assert.deepEqual(tests.sort(), path === '.' ? exampleTests : []);
    await run(root, join(root, 'node_modules/.bin/publint'), ['run', file, '--strict']);
    // All are ES modules, which CommonJS can load, too. So do not ask for a second build in its format.
    const options = ['--profile=esm-only', '--format=ascii'];
    // These are for the sources of this repository, and nobody else can import them.
    const visible = publicExports(manifest);
    const internal = Object.keys(manifest.exports).filter((name) => !visible.includes(name));
    if (internal.length > 0) options.push('--exclude-entrypoints', ...internal);
    await run(root, join(root, 'node_modules/.bin/attw'), [file, ...options]);
  }
});

/** Resolves to a folder with the files of the package that was packed from `path`. */
async function unpack(path: string): Promise<string> {
  const folder = join(directory.path, 'unpacked', basename(packed.get(path) ?? ''));
  await mkdir(folder, { recursive: true });
  await run(folder, 'tar', ['-xf', packed.get(path) ?? '', '--strip-components=1']);
  return folder;
}

test('no published page has a dead link', async () => {
  for (const path of packages.keys()) assert.deepEqual(deadLinks(await unpack(path)), [], path);
});

test('the CycloneDX files name the libraries that the bundles contain', async () => {
  const [whole, pages] = [await unpack('.'), await unpack('packages/console')];
  const listed = async (folder: string): Promise<readonly string[]> =>
    listedLibraries(await readFile(join(folder, 'dist/quorate.cdx.json'), 'utf8'));
  const ofConsole = consoleFolders(await readFile(join(pages, 'dist/files/licenses.txt'), 'utf8'));
  assert.deepEqual(await listed(pages), lockedLibraries(ofConsole));
  const ofWhole = [...commentedFolders(join(whole, 'dist')), ...ofConsole];
  assert.deepEqual(await listed(whole), lockedLibraries(ofWhole));
  for (const name of ['jose', 'yaml', 'asn1js', 'bcryptjs', 'preact', 'uplot']) {
    assert.ok(ofWhole.includes(`node_modules/${name}`), name);
  }
});

test('npm installs beside any version of a peer, and an adapter refuses one that is too old', async () => {
  const old = {
    bullmq: '5.58.0',
    'express-rate-limit': '5.5.1',
    'node-cron': '4.0.0-beta.1',
    'socket.io-adapter': '2.5.2',
  };
  const peers = new Set([...packages.values()].flatMap((each) => Object.keys(each.peerDependencies ?? {})));
  const versions = { ...Object.fromEntries([...peers].map((name) => [name, '0.0.1-alpha.0'])), ...old };
  const standIns: string[] = [];
  for (const [name, version] of Object.entries(versions)) {
    const folder = join(directory.path, 'stand-ins', name);
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'package.json'), JSON.stringify({ name, version }));
    await writeFile(join(folder, 'index.js'), '');
    standIns.push(folder);
  }
  const ours = ['.', ...['adapters', 'client', 'grpc', 'protocol'].map((name) => `packages/${name}`)];
  const { project } = await installInto(join(directory.path, 'old-peers'), [
    '--strict-peer-deps',
    '--install-links',
    '--omit=optional',
    ...standIns,
    ...ours.map((path) => packed.get(path) ?? ''),
  ]);
  const uses = `import { QuorateClient } from 'quorate';
    const client = new QuorateClient({ endpoints: '127.0.0.1:1' });
    for (const name of ['express-rate-limit', 'node-cron', 'socket.io']) {
      await import(process.argv[2] + '/' + name)
        .then((entry) => new (Object.values(entry)[0])({ client }))
        .catch(({ message }) => console.log(message));
    }
    process.on('warning', ({ message }) => console.log(message));
    (await import(process.argv[2] + '/bullmq')).quorateBackend({ client });
    await client.close();`;
  await writeFile(join(project, 'uses.mjs'), uses);
  for (const name of ['quorate', '@quorate/adapters']) {
    const { stdout } = await run(project, process.execPath, ['uses.mjs', name]);
    assert.match(stdout, /is made for bullmq 6, but 5\.58\.0 is installed/);
    assert.match(stdout, /needs express-rate-limit 6\.0\.0 or newer, but 5\.5\.1 is installed/);
    assert.match(stdout, /needs node-cron 4\.4\.1 or newer, but 4\.0\.0-beta\.1 is installed/);
    assert.match(stdout, /needs socket\.io-adapter 2\.5\.4 or newer/);
  }
});
