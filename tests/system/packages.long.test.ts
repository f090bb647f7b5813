import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import manifest from '../../package.json' with { type: 'json' };
import {
  commentedFolders,
  consoleFolders,
  listedLibraries,
  lockedLibraries,
} from './harness/bundled-libraries.ts';
import { type CommandResult, succeed } from './harness/command.ts';
import { deadLinks } from './harness/dead-links.ts';
import { freePortRange } from './harness/free-ports.ts';
import { type InstalledPackage, installInto, packPackage } from './harness/installed-package.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { UpProcess } from './harness/up-process.ts';

const root = join(import.meta.dirname, '../..');

/** Mixes two copies of the package, as when a dependency of the program brings its own. */
const program = `import * as apart from 'quorate-copy';
import { ConfigurationError, ServerError } from 'quorate-copy';
import { QuorateKeyv } from 'quorate-copy/keyv';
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
import type { KeyValue } from 'quorate';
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

/** `pubsub` and `nestjs-throttler` are left out, so that their types are checked strictly: they need no framework. */
const isAdapter = (name: string): boolean =>
  /\/(?:bullmq|express-[a-z-]+|keyv|nestjs-throttler|node-cron|opentelemetry|pubsub|socket\.io|unstorage)$/.test(
    name,
  );

/** A program that imports all adapters, or all else that is published. */
function importEverything(adapters: boolean): string {
  const names = Object.keys(manifest.exports)
    .filter((path) => path !== './package.json')
    .map((path) => `quorate${path.slice(1)}`)
    .filter((name) => isAdapter(name) === adapters);
  const imports = names.map((name, index) => `import * as package${index} from '${name}';`);
  const counts = names.map((_, index) => `Object.keys(package${index}).length`);
  return `${imports.join('\n')}\nconsole.log([${counts.join(', ')}].every((count) => count > 0));\n`;
}

function run(directory: string, file: string, args: readonly string[]): Promise<CommandResult> {
  return succeed(file, args, { directory });
}

const directory = await TemporaryDirectory.create();
let packed = '';

before(async () => {
  packed = await packPackage(directory.path);
});
after(() => directory[Symbol.asyncDispose]());

/** Installs the package twice in an empty project, with the frameworks that it serves. */
async function install(): Promise<InstalledPackage> {
  const { devDependencies } = JSON.parse(
    await readFile(join(root, 'packages/adapters/package.json'), 'utf8'),
  );
  const frameworks = Object.entries<string>(devDependencies)
    .filter(([name]) => Object.hasOwn(manifest.peerDependencies, name.replace(/^@types\//, '')))
    .map(([name, version]) => `${name}@${version}`);
  return installInto(join(directory.path, 'project'), [packed, `quorate-copy@file:${packed}`, ...frameworks]);
}

test('the package works in a project that installs it, also beside a second copy', async () => {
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

  await writeFile(join(project, 'imports.mts'), importEverything(false));
  await writeFile(join(project, 'adapters.mts'), importEverything(true));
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

test('the package has files and types where its manifest says', async () => {
  const names = (await run(root, 'tar', ['-tf', packed])).stdout.replaceAll(/^package\//gm, '').split('\n');
  assert.ok(names.includes('LICENSE') && names.includes('README.md'), names.join());
  // These are a part of the manual.
  const exampleTests = globSync('examples/*/*.test.ts', { cwd: root }).sort();
  assert.deepEqual(names.filter((name) => /\.test\.|\/testing\//.test(name)).sort(), exampleTests);
  await run(root, join(root, 'node_modules/.bin/publint'), ['run', packed, '--strict']);
  // All entries are ES modules, which CommonJS can load, too. So do not ask for a second build in its format.
  await run(root, join(root, 'node_modules/.bin/attw'), [packed, '--profile=esm-only', '--format=ascii']);
});

/** Resolves to a folder with the files of the package. */
async function unpack(): Promise<string> {
  const folder = join(directory.path, 'unpacked');
  await mkdir(folder, { recursive: true });
  await run(folder, 'tar', ['-xf', packed, '--strip-components=1']);
  return folder;
}

test('no published page has a dead link', async () => {
  assert.deepEqual(deadLinks(await unpack()), []);
});

test('the CycloneDX file names the libraries that the bundle contains', async () => {
  const dist = join(await unpack(), 'dist');
  const ofConsole = consoleFolders(
    await readFile(join(root, 'packages/console/dist/files/licenses.txt'), 'utf8'),
  );
  const ofWhole = [...commentedFolders(dist), ...ofConsole];
  assert.deepEqual(
    listedLibraries(await readFile(join(dist, 'quorate.cdx.json'), 'utf8')),
    lockedLibraries(ofWhole),
  );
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
  const peers = Object.keys(manifest.peerDependencies);
  const versions = { ...Object.fromEntries(peers.map((name) => [name, '0.0.1-alpha.0'])), ...old };
  const standIns: string[] = [];
  for (const [name, version] of Object.entries(versions)) {
    const folder = join(directory.path, 'stand-ins', name);
    await mkdir(folder, { recursive: true });
    await writeFile(join(folder, 'package.json'), JSON.stringify({ name, version }));
    await writeFile(join(folder, 'index.js'), '');
    standIns.push(folder);
  }
  const { project } = await installInto(join(directory.path, 'old-peers'), [
    '--strict-peer-deps',
    '--install-links',
    '--omit=optional',
    ...standIns,
    packed,
  ]);
  const uses = `import { QuorateClient } from 'quorate';
    const client = new QuorateClient({ endpoints: '127.0.0.1:1' });
    for (const name of ['express-rate-limit', 'node-cron', 'socket.io']) {
      await import('quorate/' + name)
        .then((entry) => new (Object.values(entry)[0])({ client }))
        .catch(({ message }) => console.log(message));
    }
    process.on('warning', ({ message }) => console.log(message));
    (await import('quorate/bullmq')).quorateBackend({ client });
    await client.close();`;
  await writeFile(join(project, 'uses.mjs'), uses);
  const { stdout } = await run(project, process.execPath, ['uses.mjs']);
  assert.match(stdout, /is made for bullmq 6, but 5\.58\.0 is installed/);
  assert.match(stdout, /needs express-rate-limit 6\.0\.0 or newer, but 5\.5\.1 is installed/);
  assert.match(stdout, /needs node-cron 4\.4\.1 or newer, but 4\.0\.0-beta\.1 is installed/);
  assert.match(stdout, /needs socket\.io-adapter 2\.5\.4 or newer/);
});
