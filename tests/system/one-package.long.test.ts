/** Installs the package `quorate` as its users do, outside of the checkout. */
import assert from 'node:assert/strict';
import { cp, mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { existsSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { runCommand, succeed } from './harness/command.ts';
import { deadLinks } from './harness/dead-links.ts';
import { eventually } from './harness/eventually.ts';
import { freePortRange, freePorts } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { type InstalledPackage, installInto, packPackage } from './harness/installed-package.ts';
import { type Runtime, runtime } from './harness/runtimes.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { UpProcess } from './harness/up-process.ts';

const root = join(import.meta.dirname, '../..');
const directory = await TemporaryDirectory.create();
const at = (...path: string[]): string => join(directory.path, ...path);
const readme = new Guide('README.md', directory.path);
const example = readme.block('member.client.put(');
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
  gitUrl = `git+${pathToFileURL(await cloneOfCheckout()).href}`;
  packed = await installInto(at('packed'), ['--omit=optional', file]);
});
after(() => directory[Symbol.asyncDispose]());

/** A repository with the files of the checkout as they are now, committed or not. */
async function cloneOfCheckout(): Promise<string> {
  const clone = at('clone');
  const { stdout } = await succeed('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard']);
  for (const name of stdout.split('\0').filter((each) => each !== '' && existsSync(join(root, each)))) {
    await cp(join(root, name), join(clone, name));
  }
  const author = ['-c', 'user.name=Test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  for (const args of [['init'], ['add', '--all'], [...author, 'commit', '--message=all']]) {
    await succeed('git', args, { directory: clone });
  }
  return clone;
}

/** Types what the README says after `quorate up`, with this Node.js first in PATH. Resolves to what `up` printed. */
async function followReadme({ project, command }: InstalledPackage, name: Runtime): Promise<string> {
  const node = await runtime(name);
  const here = join(project, name);
  await mkdir(here);
  await using up = new UpProcess(join(here, 'quorate-data'), await freePortRange(6), 3, [node, command]);
  const [, leader] = await up.says(/Ready: (m\d) leads/);
  const [, pid = ''] = await up.says(new RegExp(`^  ${leader} .* (\\d+)$`, 'm'));
  const script = readme
    .block('kill -9 PID')
    .replace('PID', pid)
    .replaceAll('npx quorate', '$& --timeout=120s');
  const environment = { PATH: [dirname(node), process.env['PATH']].join(delimiter) };
  const { stdout, stderr } = await succeed('bash', ['-ec', script], { directory: here, environment });
  assert.match(stdout, /hello$/);
  assert.doesNotMatch(stderr, /quorate:|Warning/);
  await up.says(new RegExp(`${leader} has ended: killed by SIGKILL`));
  assert.equal(await up.interrupt(), 0);
  return up.output;
}

async function runExample({ project }: InstalledPackage, name: Runtime): Promise<string> {
  const here = join(project, `${name}-example`);
  await mkdir(here);
  await writeFile(join(here, 'example.mjs'), example);
  return (await succeed(await runtime(name), ['example.mjs'], { directory: here })).stdout;
}

/** Every way to install gives the same list of libraries, and a manual whose links work. */
async function checkDocuments(project: string): Promise<void> {
  const read = (owner: string, path: string): Promise<string> =>
    readFile(join(owner, 'node_modules/quorate', path), 'utf8');
  assert.equal(
    await read(project, 'dist/quorate.cdx.json'),
    await read(packed.project, 'dist/quorate.cdx.json'),
  );
  assert.match(await read(project, 'README.md'), /\]\(docs\/getting-started\/install\.md\)/);
  assert.deepEqual(deadLinks(join(project, 'node_modules/quorate')), []);
}

for (const source of ['the packed file', 'a git URL']) {
  describe(`installed from ${source}`, () => {
    let installed: InstalledPackage;
    before(async () => {
      installed = source === 'a git URL' ? await installInto(at('git'), [gitUrl]) : packed;
    });

    for (const name of ['node22', 'node24.0', 'node26'] as const) {
      test(`the README works on ${name}`, async () => {
        assert.doesNotMatch(await followReadme(installed, name), /from npm/);
        assert.equal(await runExample(installed, name), 'hello\n');
      });
    }

    test('the command works on Node.js 20, and takes another from npm only once', async () => {
      const isFirst = !(await readdir(at('cache/quorate')).catch(() => [])).some((each) =>
        each.startsWith('node-'),
      );
      const output = await followReadme(installed, 'node20');
      const notices = output.match(
        /^quorate: Node\.js 20\S+ is not supported: taking node@26\S+ from npm, once/gm,
      );
      assert.equal(notices?.length ?? 0, isFirst ? 1 : 0);
    });

    test('it has the manual and the CycloneDX file', () => checkDocuments(installed.project));

    test('the member has a console', async () => {
      const port = await freePortRange(2);
      await using up = new UpProcess(join(installed.project, 'one'), port, 1, [
        process.execPath,
        installed.command,
      ]);
      await up.says(/Ready: /);
      assert.match(await (await fetch(`http://127.0.0.1:${port}/console/`)).text(), /console\.js/);
      assert.equal((await fetch(`http://127.0.0.1:${port}/console/console.js`)).status, 200);
    });
  });
}

test('the package is small, needs no other, and has no install script', async () => {
  const modules = join(packed.project, 'node_modules');
  const paths = await readdir(modules, { recursive: true });
  const sizes = await Promise.all(paths.map(async (path) => (await stat(join(modules, path))).blocks * 512));
  assert.ok(sizes.reduce((sum, size) => sum + size) <= 12_000_000);
  const lock = JSON.parse(await readFile(join(modules, '.package-lock.json'), 'utf8'));
  assert.deepEqual(Object.keys(lock.packages), ['node_modules/quorate']);
  const { scripts } = JSON.parse(await readFile(join(modules, 'quorate/package.json'), 'utf8'));
  assert.equal(scripts, undefined);
});

test('its types need no package but those of Node.js', async () => {
  const imports = "export * as main from 'quorate';\nexport * as testing from 'quorate/testing';\n";
  await writeFile(join(packed.project, 'imports.mts'), imports);
  const compilerOptions = {
    module: 'nodenext',
    lib: ['es2024', 'esnext.disposable'],
    strict: true,
    noEmit: true,
    typeRoots: [join(root, 'node_modules/@types')],
    types: ['node'],
  };
  const project = join(packed.project, 'tsconfig.json');
  await writeFile(project, JSON.stringify({ compilerOptions, files: ['imports.mts'] }));
  await succeed(join(root, 'node_modules/.bin/tsc'), ['-p', project]);
});

test('npm install -g and npx give the command', async () => {
  const options = { directory: directory.path };
  await succeed('npm', ['install', '-g', `--prefix=${at('global')}`, '--prefer-offline', file], options);
  assert.match((await succeed(at('global/bin/quorate'), ['--version'], options)).stdout, /^\d+\.\d+\.\d+\n$/);
  const npx = [
    '--yes',
    `--cache=${at('npx')}`,
    '--omit=optional',
    `--package=${file}`,
    'quorate',
    '--version',
  ];
  assert.match((await succeed('npx', npx, options)).stdout, /^\d+\.\d+\.\d+\n$/);
});

test('npm install -g of a git URL gives the command', async () => {
  const options = { directory: directory.path, timeoutMs: 1_200_000 };
  await succeed('npm', ['install', '-g', `--prefix=${at('from-git')}`, '--prefer-offline', gitUrl], options);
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
  assert.equal(await runExample({ project, command }, 'node26'), 'hello\n');
  await checkDocuments(project);
});

test('a member whose package is removed still has its metrics, and says why it has no console', async () => {
  const { project, command } = await installInto(at('removed'), ['--omit=optional', file]);
  const port = await freePortRange(2);
  await using up = new UpProcess(join(project, 'one'), port, 1, [process.execPath, command]);
  await up.says(/Ready: /);
  await rm(join(project, 'node_modules'), { recursive: true });
  assert.match(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text(), /^etcd_server_has_leader 1$/m);
  assert.match(await (await fetch(`http://127.0.0.1:${port}/console/`)).text(), /restart this member/);
});

test('openMember works on Bun', async () => {
  assert.equal(await runExample(packed, 'bun'), 'hello\n');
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

for (const format of ['esm', 'cjs']) {
  test(`a program that esbuild has bundled as ${format} runs without node_modules`, async () => {
    const { project } = await installInto(at(`esbuild-${format}`), [file, 'esbuild@0.28.2']);
    await writeFile(join(project, 'program.mjs'), bundledProgram);
    const name = format === 'esm' ? 'bundle.mjs' : 'bundle.cjs';
    const flags = [
      '--bundle',
      '--platform=node',
      `--format=${format}`,
      `--outfile=${name}`,
      '--log-level=warning',
    ];
    const built = await succeed('npx', ['esbuild', 'program.mjs', ...flags], { directory: project });
    assert.equal(built.stderr, '');
    await cp(join(project, name), at(format, name));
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
  });
}
