/** The ways to install and run the package `quorate`, other than the usual one of one-package.long.test.ts. */
import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer } from 'node:http';
import { basename, delimiter, dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import rootManifest from '../../package.json' with { type: 'json' };
import { packStaged } from '../../release/stage.ts';
import { RunningCommand } from '../compatibility/harness/running-command.ts';
import { cloneOfCheckout } from './harness/clone.ts';
import { runCommand, succeed } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { checkConsole, checkManual, FirstSteps, supportedRuntimes } from './harness/first-steps.ts';
import { freePortRange, freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { type InstalledPackage, installInto, packPackage } from './harness/installed-package.ts';
import { runtime } from './harness/runtimes.ts';
import { checkTwoCounters } from './harness/shared-counter.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { UpProcess } from './harness/up-process.ts';

const root = join(import.meta.dirname, '../..');
const directory = await TemporaryDirectory.create();
const at = (...path: string[]): string => join(directory.path, ...path);
const steps = new FirstSteps(new Guide('README.md', directory.path).blocks('kill -9 PID', 'count-data'));
const readmeCommands = new Guide('README.md').block('npm pack');
const [gitCommand, pnpmSettings] = new Guide('docs/getting-started/install.md').blocks(
  'git+file',
  'allowBuilds',
);
const { lmdb } = rootManifest.devDependencies;
let file: string;
let gitUrl: string;
let packed: InstalledPackage;

// Every process here has a cache of its own user, and knows no cluster of the developer.
Object.assign(process.env, {
  XDG_CACHE_HOME: at('cache'),
  XDG_STATE_HOME: at('state'),
  QUORATE_ENDPOINTS: '',
});

before(async () => {
  file = await packPackage(directory.path);
  gitUrl = `git+${pathToFileURL(await cloneOfCheckout(at('clone'))).href}`;
  packed = await installInto(at('packed'), [file]);
});
after(() => directory[Symbol.asyncDispose]());

/** Every way to install gives the same list of libraries, and a manual whose links work. */
async function checkDocuments(project: string): Promise<void> {
  const libraries = (owner: string): Promise<string> =>
    readFile(join(owner, 'node_modules/quorate/dist/quorate.cdx.json'), 'utf8');
  assert.equal(await libraries(project), await libraries(packed.project));
  await checkManual(project);
}

/** Runs the commands of a page in a new project with `files`. `tool` is the package manager, such as `npm@12.2.3`. */
async function installAsWritten(
  tool: string,
  commands: string,
  files: Readonly<Record<string, string>> = {},
): Promise<InstalledPackage> {
  const project = await mkdtemp(at('project-'));
  await installInto(at(tool), [tool]);
  for (const [name, text] of Object.entries({ 'package.json': '{ "private": true }', ...files }))
    await writeFile(join(project, name), text);
  const script = commands
    .replaceAll('/path/to/clone', at('clone'))
    .replaceAll('VERSION', rootManifest.version);
  const environment = {
    PATH: [at(tool, 'node_modules/.bin'), dirname(process.execPath), process.env['PATH']].join(delimiter),
  };
  await succeed('bash', ['-ec', script], { directory: project, environment, timeoutMs: 1_200_000 });
  return { project, command: join(project, 'node_modules/quorate/bin/quorate.js') };
}

const [oldestNpm, newestNpm] = ['npm@10.9.11', 'npm@12.2.3'];

for (const npm of [oldestNpm, newestNpm]) {
  test(`the README's commands install the package with ${npm}`, async () => {
    // The file that another npm has packed must not hide a failure.
    await rm(at('clone', basename(file)), { force: true });
    const installed = await installAsWritten(npm, readmeCommands);
    assert.equal(await steps.runExample(installed, 'node26'), 'hello\n');
    await checkDocuments(installed.project);
  });
}

describe('installed from a git URL', () => {
  let installed: InstalledPackage;
  before(async () => {
    installed = await installAsWritten(newestNpm, gitCommand);
  });

  for (const name of supportedRuntimes) {
    test(`the README works on ${name}`, async () => {
      assert.doesNotMatch(await steps.followReadme(installed, name), /from npm/);
      assert.equal(await steps.runExample(installed, name), 'hello\n');
    });
  }

  test('the command works on Node.js 20, and takes another from npm only once for all installations', async () => {
    const notice = /^quorate: Node\.js 20\S+ is not supported: taking node@26\S+ from npm, once/gm;
    assert.equal((await steps.followReadme(packed, 'node20')).match(notice)?.length, 1);
    assert.equal((await steps.followReadme(installed, 'node20')).match(notice), null);
  });

  test('it has the manual and the CycloneDX file', () => checkDocuments(installed.project));

  test('the member has a console', () => checkConsole(installed));
});

test('npm install -g and npx give the command', async () => {
  const options = { directory: directory.path };
  await succeed('npm', ['install', '-g', `--prefix=${at('global')}`, '--prefer-offline', file], options);
  assert.match((await succeed(at('global/bin/quorate'), ['--version'], options)).stdout, /^\d+\.\d+\.\d+\n$/);
  const npx = ['--yes', `--cache=${at('npx')}`, `--package=${file}`, 'quorate', '--version'];
  assert.match((await succeed('npx', npx, options)).stdout, /^\d+\.\d+\.\d+\n$/);

  // No project has the package here, so a hint to run `npx quorate` would fetch an unrelated one.
  const [cached = ''] = await readdir(at('npx/_npx'));
  const command = at('npx/_npx', cached, 'node_modules/quorate/bin/quorate.js');
  const asUnderNpx = ['env', 'npm_command=exec', process.execPath, command] as const;
  await using up = new UpProcess(at('npx-data'), await freePortRange(2), 1, asUnderNpx);
  assert.equal((await up.says(/^ *(.*) put greeting hello$/m))[1], 'quorate');
});

test('npm install -g of a git URL gives the command', async () => {
  const options = { directory: directory.path, timeoutMs: 1_200_000 };
  const flags = ['-g', `--prefix=${at('from-git')}`, '--prefer-offline', '--allow-git=root'];
  await succeed('npm', ['install', ...flags, gitUrl], options);
  assert.match(
    (await succeed(at('from-git/bin/quorate'), ['--version'], options)).stdout,
    /^\d+\.\d+\.\d+\n$/,
  );
});

test('Yarn 1 installs a git URL', async () => {
  const tool = await installInto(at('yarn'), ['--ignore-scripts', 'yarn@1.22.22']);
  const project = at('with-yarn');
  await mkdir(project);
  await writeFile(join(project, 'package.json'), '{ "private": true }');
  const environment = {
    YARN_REGISTRY: (await succeed('npm', ['config', 'get', 'registry'])).stdout.trim(),
    YARN_CACHE_FOLDER: at('yarn/cache'),
    YARN_DISABLE_SELF_UPDATE_CHECK: 'true',
  };
  const options = { directory: project, environment, timeoutMs: 1_200_000 };
  await succeed(join(tool.project, 'node_modules/.bin/yarn'), ['add', '--non-interactive', gitUrl], options);
  const command = join(project, 'node_modules/.bin/quorate');
  assert.match((await succeed(command, ['--version'], options)).stdout, /^\d+\.\d+\.\d+\n$/);
  assert.equal(await steps.runExample({ project, command }, 'node26'), 'hello\n');
  await checkDocuments(project);
});

/** Writes the files of each engine, of a saved and a continuous backup, and of a restore. */
const enginesProgram = `import { existsSync, readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { openMember, restoreMember } from 'quorate';

const patient = { timeoutMs: 120_000 };
const hasSnapshot = (folder) => existsSync(folder) && /snapshots.\\w/.test(readdirSync(folder, { recursive: true }).join());
for (const engine of ['sqlite', 'segments', 'lmdb', 'memory']) {
  {
    const backupUrl = pathToFileURL(engine + '-backup').href;
    await using member = await openMember({ dataDir: engine, engine, backupUrl, shared: true, thread: engine === 'sqlite' });
    await member.client.put('engine', engine, patient);
    await member.saveBackup(engine + '.snapshot');
    while (!hasSnapshot(engine + '-backup')) await sleep(50);
  }
  const restored = { dataDir: engine + '-restored', engine };
  await restoreMember(restored, { file: engine + '.snapshot', bumpRevision: 1_000 });
  await using member = await openMember(restored);
  console.log((await member.client.get('engine', patient)).text());
}
`;

test('pnpm installs the package without any setting', async () => {
  const installed = await installAsWritten('pnpm@12.26.0', `pnpm add '${file}'`, {
    'pnpm-workspace.yaml': `storeDir: ${at('pnpm-store')}\nupdateNotifier: false\n`,
  });
  assert.equal(await steps.runExample(installed, 'node26'), 'hello\n');
});

test('pnpm installs the package and a working lmdb with the settings of the page', async () => {
  const page = await readFile(join(root, 'docs/getting-started/install.md'), 'utf8');
  const [add = ''] = /pnpm add [^`]+/.exec(page) ?? [];
  const { project } = await installAsWritten(
    'pnpm@12.26.0',
    `cp '${file}' .\n${add}\npnpm add lmdb@${lmdb}`,
    {
      'pnpm-workspace.yaml': `${pnpmSettings}storeDir: ${at('pnpm-store')}\nupdateNotifier: false\n`,
      'program.mjs': enginesProgram,
    },
  );
  const { stdout } = await succeed(process.execPath, ['program.mjs'], { directory: project });
  assert.equal(stdout, 'sqlite\nsegments\nlmdb\nmemory\n');
});

test("the library and the command work under Yarn 4's Plug'n'Play, where threads run only Yarn's preloads", async () => {
  const tool = await installInto(at('yarn-4'), ['--ignore-scripts', '@yarnpkg/cli-dist@4.19.0']);
  const project = at('with yarn 4');
  await mkdir(project);
  const files = {
    'package.json': JSON.stringify({ private: true, dependencies: { quorate: `file:${file}`, lmdb } }),
    'yarn.lock': '',
    'program.mjs': enginesProgram,
    'preload.mjs': "process.getBuiltinModule('node:fs').appendFileSync('preloads', 'ran\\n');",
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(project, name), text);
  const registry = (await succeed('npm', ['config', 'get', 'registry'])).stdout.trim();
  const environment = {
    YARN_NPM_REGISTRY_SERVER: registry,
    YARN_UNSAFE_HTTP_WHITELIST: new URL(registry).hostname,
    YARN_GLOBAL_FOLDER: at('yarn-4/global'),
    YARN_ENABLE_TELEMETRY: '0',
    YARN_ENABLE_IMMUTABLE_INSTALLS: '0',
  };
  const script = join(tool.project, 'node_modules/@yarnpkg/cli-dist/bin/yarn.js');
  const yarn = async (...args: string[]): Promise<string> =>
    (await succeed(process.execPath, [script, ...args], { directory: project, environment })).stdout;
  await yarn('install');
  assert.ok(existsSync(join(project, '.pnp.cjs')));

  await yarn('quorate', 'secret', 'create', 'cluster.secret');
  await yarn('quorate', 'certs', 'create', '--client', 'alice');
  Object.assign(environment, { NODE_OPTIONS: '--import ./preload.mjs' });
  assert.equal(await yarn('node', 'program.mjs'), 'sqlite\nsegments\nlmdb\nmemory\n');
  // Once in Yarn itself, and once in the program.
  assert.equal(await readFile(join(project, 'preloads'), 'utf8'), 'ran\nran\n');
});

test('a member whose package is removed still has its metrics, and says why it has no console', async () => {
  const { project, command } = await installInto(at('removed'), [file]);
  const port = await freePortRange(2);
  await using up = new UpProcess(join(project, 'one'), port, 1, [process.execPath, command]);
  await up.says(/Ready: /);
  await rm(join(project, 'node_modules'), { recursive: true });
  assert.match(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text(), /^etcd_server_has_leader 1$/m);
  assert.match(await (await fetch(`http://127.0.0.1:${port}/console/`)).text(), /restart this member/);
});

test('openMember works on Bun', async () => {
  assert.equal(await steps.runExample(packed, 'bun'), 'hello\n');
  await steps.shareStore(packed, 'bun');
});

/** Makes the engine start its threads for checkpoints and for reads, and prints their exit codes. */
const threadsProgram = `import { openMember } from 'quorate';
import threads from 'node:worker_threads';

const patient = { timeoutMs: 120_000 };
const ends = [];
// Deno has no event for a new thread.
threads.Worker = class extends threads.Worker {
  constructor(...args) {
    super(...args);
    ends.push(new Promise((resolve) => this.once('exit', resolve)));
  }
};
const member = await openMember({ dataDir: 'data' });
for (let batch = 0; batch < 40; batch += 1) {
  const entries = Array.from({ length: 100 }, (_, index) => [batch + '/' + index, 'x'.repeat(5_000)]);
  await member.client.putMany(entries, patient);
}
await member.client.rangePage({ prefix: '' }, { limit: 4_000, ...patient });
await member.close();
console.log((await Promise.all(ends)).join());
`;

test("the engine's threads end without an error on Deno", async () => {
  const here = join(packed.project, 'deno');
  await mkdir(here);
  await writeFile(join(here, 'program.mjs'), threadsProgram);
  const options = { directory: here, environment: { DENO_NO_UPDATE_CHECK: '1', NO_COLOR: '1' } };
  const { stdout, stderr } = await succeed(await runtime('deno'), ['run', '-A', 'program.mjs'], options);
  assert.deepEqual({ stdout, stderr }, { stdout: '0,0\n', stderr: '' });
});

const bcryptProgram = `import { openMember } from 'quorate';

const settings = { 'password-hash': 'bcrypt', 'bcrypt-cost': 4 };
const member = await openMember({ dataDir: process.argv[2], settings });
await member.client.users.add('ada', { password: 'a long password', timeoutMs: 120_000 });
console.log('added');
await member.close();
`;

test('threads start under --experimental-permission on Node.js 22, also from NODE_OPTIONS', async () => {
  const here = join(packed.project, 'permission');
  await mkdir(here);
  await writeFile(join(here, 'program.mjs'), bcryptProgram);
  const flags = ['--experimental-permission', '--allow-fs-read=*', '--allow-fs-write=*', '--allow-worker'];
  for (const [args, environment] of [
    [[...flags, 'program.mjs', 'first'], {}],
    [['program.mjs', 'second'], { NODE_OPTIONS: flags.join(' ') }],
  ] as const) {
    const { stdout } = await succeed(await runtime('node22'), args, { directory: here, environment });
    assert.equal(stdout, 'added\n');
  }
});

describe('on Node.js 20', () => {
  test('the library fails at import with one sentence', async () => {
    for (const name of ['quorate', 'quorate/testing', 'quorate/keyv']) {
      const args = ['--eval', `import('${name}').catch(({ message }) => console.log(message))`];
      const { stdout } = await succeed(await runtime('node20'), args, { directory: packed.project });
      assert.match(stdout, /^Quorate needs Node\.js 22.*, but this is Node\.js 20\.\d+\.\d+\.\n$/);
    }
  });

  test('a variable forbids the download, and a download that fails leaves nothing', async () => {
    const [port] = await freePorts(1);
    const version = async (environment: Record<string, string>) =>
      runCommand(await runtime('node20'), [packed.command, '--version'], {
        environment: { XDG_CACHE_HOME: at('empty'), ...environment },
      });
    const forbidden = await version({ QUORATE_NO_NODE_DOWNLOAD: '1' });
    assert.equal(forbidden.code, 1);
    assert.match(
      forbidden.stderr,
      /^quorate: Node\.js 20.* QUORATE_NO_NODE_DOWNLOAD forbids .* Install Node\.js 22/,
    );
    assert.ok(!existsSync(at('empty')));
    const failed = await version({
      npm_config_registry: `http://127.0.0.1:${port}`,
      npm_config_cache: at('no-packages'),
      npm_config_fetch_retries: '0',
    });
    assert.equal(failed.code, 1);
    assert.match(failed.stderr, /could not be taken from npm: .*ECONNREFUSED.*Install Node\.js 22/s);
    assert.deepEqual(await readdir(at('empty/quorate')), []);
  });

  test('members end when the process that the user started is killed', async () => {
    const port = await freePortRange(2);
    await using up = new UpProcess(at('killed'), port, 1, [await runtime('node20'), packed.command]);
    await up.says(/Ready: /);
    await up.interrupt('SIGKILL');
    await eventually('the member stops', async () => {
      assert.match(await readFile(at('killed/m1.log'), 'utf8'), /m1: stopped/);
    });
  });
});

/** Writes so much that a thread copies SQLite's log, and prints what a bundler could break. */
const bundledProgram = `import { openMember } from 'quorate';

async function main(engine) {
  let threads = 0;
  process.on('worker', (worker) => worker.once('message', () => (threads += 1)));
  // On a busy machine, any request can be slow.
  const warn = (fields, message) => /^slow request/.test(message) || console.log('logged', fields, message);
  const quiet = () => undefined;
  const logger = { trace: quiet, debug: quiet, info: quiet, warn, error: warn, child: () => logger };
  const member = await openMember({ dataDir: engine, engine, logger, listenClientUrls: [process.argv[3]] });
  const value = Buffer.alloc(100_000);
  do await member.client.put('large', value, { timeoutMs: 120_000 });
  while (engine === 'sqlite' && threads === 0);
  console.log((await fetch(process.argv[3] + '/console/console.js')).status);
  await member.close();
}
main(process.argv[2]).catch(({ message }) => console.log(message));
`;

const bundledCounter = `import { setTimeout as sleep } from 'node:timers/promises';
import { openMember } from 'quorate';

openMember({ dataDir: 'shared', shared: true }).then(async ({ client }) => {
  for (;; await sleep(100)) console.log('visit', await client.increment('visits', 1, { timeoutMs: 120_000 }));
});
`;

const threadedProgram = `import { openMember } from 'quorate';

openMember({ dataDir: 'threaded', shared: true, thread: true }).then(async (member) => {
  console.log(String(await member.client.increment('runs', 1, { timeoutMs: 120_000 })));
  await member.close();
}, ({ message }) => console.log(message));
`;

const threadedHost = `import { openMember } from 'quorate';

const { client } = await openMember({ dataDir: process.argv[2], shared: true, thread: true });
await client.put('greeting', 'hello', { timeoutMs: 120_000 });
console.log('ready');
process.stdin.resume();
`;

test('a package with a scoped name works under the alias quorate, with a thread and the command', async () => {
  const name = '@example/store';
  await mkdir(at('unpacked'));
  await succeed('tar', ['-xf', file, '--strip-components=1'], { directory: at('unpacked') });
  const scoped = packStaged(at('unpacked'), at('scoped'), name);
  const manifest = JSON.parse((await succeed('tar', ['-xOf', scoped, 'package/package.json'])).stdout);
  assert.equal(manifest.name, name);

  // An alias needs a registry. This one has only the scoped package.
  const [port] = await freePorts(1);
  const url = `http://127.0.0.1:${port}`;
  const versions = { [manifest.version]: { ...manifest, dist: { tarball: `${url}/store.tgz` } } };
  const bodies = new Map<string, string | Uint8Array>([
    [`/${name}`, JSON.stringify({ name, versions, 'dist-tags': { latest: manifest.version } })],
    ['/store.tgz', await readFile(scoped)],
  ]);
  await using registry = createServer((request, response) => {
    const body = bodies.get(decodeURIComponent(request.url ?? ''));
    response.writeHead(body === undefined ? 404 : 200).end(body);
  });
  await once(registry.listen(port, '127.0.0.1'), 'listening');
  const flags = [`--registry=${url}`, '--noproxy=127.0.0.1', `--cache=${at('alias-cache')}`];
  const { project } = await installInto(at('alias'), [...flags, `quorate@npm:${name}`]);

  const dataDir = at('alias-data');
  await writeFile(join(project, 'host.mjs'), threadedHost);
  await using host = new RunningCommand(process.execPath, [join(project, 'host.mjs'), dataDir]);
  await host.prints(/^ready$/m);
  const get = ['--no-install', 'quorate', 'get', 'greeting', `--data-dir=${dataDir}`, '--timeout=120s'];
  assert.equal((await succeed('npx', [...flags, ...get], { directory: project })).stdout, 'hello');
});

for (const format of ['esm', 'cjs']) {
  test(`a program that esbuild has bundled as ${format} runs without node_modules`, async () => {
    const { project } = await installInto(at(`esbuild-${format}`), [file, `lmdb@${lmdb}`, 'esbuild@0.28.2']);
    const bundle = async (stem: string, program: string): Promise<string> => {
      await writeFile(join(project, 'program.mjs'), program);
      const outfile = `${stem}.${format === 'esm' ? 'mjs' : 'cjs'}`;
      const flags = [
        '--bundle',
        '--platform=node',
        `--format=${format}`,
        `--outfile=${outfile}`,
        '--log-level=warning',
      ];
      const built = await succeed('npx', ['esbuild', 'program.mjs', ...flags], { directory: project });
      assert.equal(built.stderr, '');
      await cp(join(project, outfile), at(format, outfile));
      return outfile;
    };
    const name = await bundle('bundle', bundledProgram);
    const run = async (place: string, engine: string): Promise<string> => {
      const url = `http://127.0.0.1:${(await freePorts(1)).join()}`;
      return (await succeed(process.execPath, [name, engine, url], { directory: place })).stdout;
    };
    assert.equal(await run(at(format), 'sqlite'), '200\n');
    assert.match(
      await run(at(format), 'lmdb'),
      /^the engine lmdb cannot be loaded: install the package lmdb/,
    );
    assert.equal(await run(project, 'lmdb'), '200\n');
    await checkTwoCounters(at(format), [process.execPath, await bundle('counter', bundledCounter)]);
    const threaded = await bundle('threaded', threadedProgram);
    const { stdout } = await succeed(process.execPath, [threaded], { directory: at(format) });
    assert.match(stdout, /^thread: .* keep the package quorate external/);
    await writeFile(join(project, 'preload.mjs'), "console.log('preloaded');");
    const installed = await succeed(process.execPath, ['--import', './preload.mjs', 'program.mjs'], {
      directory: project,
    });
    assert.equal(installed.stdout, 'preloaded\n1\n');
  });
}

const nextRoute = `import { openMember } from 'quorate';

// The build runs such a route, and saves its answer.
export const dynamic = 'force-static';

export async function GET() {
  for (const thread of [false, true]) {
    await using member = await openMember({ dataDir: 'data', shared: true, thread });
    const runs = await member.client.increment('runs', 1, { timeoutMs: 120_000 });
    if (thread) return Response.json(runs);
  }
}
`;

test("Next.js bundles the library, and its standalone output has the file of the member's thread", async () => {
  const packages = [file, 'next@16.5.3', 'react@19.3.1', 'react-dom@19.3.1'];
  const { project } = await installInto(at('next'), packages);
  await mkdir(join(project, 'app/runs'), { recursive: true });
  await writeFile(join(project, 'app/runs/route.js'), nextRoute);
  await writeFile(
    join(project, 'next.config.mjs'),
    "export default { output: 'standalone', staticPageGenerationTimeout: 600 };",
  );
  await succeed(process.execPath, ['node_modules/next/dist/bin/next', 'build'], {
    directory: project,
    environment: { NEXT_TELEMETRY_DISABLED: '1' },
    timeoutMs: 1_200_000,
  });
  assert.equal(await readFile(join(project, '.next/server/app/runs.body'), 'utf8'), '2');
  assert.ok(existsSync(join(project, '.next/standalone/node_modules/quorate/dist/member-thread.js')));
});
