/** Installs the packed package `quorate` as its users do, outside of the checkout. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { cp, mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { succeed } from './harness/command.ts';
import { checkConsole, checkManual, FirstSteps, supportedRuntimes } from './harness/first-steps.ts';
import { Guide } from './harness/guide.ts';
import { type InstalledPackage, installPackage } from './harness/installed-package.ts';
import { runtime } from './harness/runtimes.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const root = join(import.meta.dirname, '../..');
const directory = await TemporaryDirectory.create();
const at = (...path: string[]): string => join(directory.path, ...path);
const steps = new FirstSteps(new Guide('README.md', directory.path).blocks('kill -9 PID', 'count-data'));
let packed: InstalledPackage;

// Every process here has a cache of its own user, and knows no cluster of the developer.
Object.assign(process.env, {
  XDG_CACHE_HOME: at('cache'),
  XDG_STATE_HOME: at('state'),
  QUORATE_ENDPOINTS: '',
});

before(async () => {
  packed = await installPackage(at('packed'));
});
after(() => directory[Symbol.asyncDispose]());

for (const name of supportedRuntimes) {
  test(`the README works on ${name}`, async () => {
    assert.doesNotMatch(await steps.followReadme(packed, name), /from npm/);
    assert.equal(await steps.runExample(packed, name), 'hello\n');
    await steps.shareStore(packed, name);
  });
}

test('the examples are whole, and one runs on node22 as their page says', async () => {
  const guide = new Guide('examples/README.md', packed.project);
  const path = `PATH='${dirname(await runtime('node22'))}':$PATH`;
  assert.match(await guide.succeeds(`${path}\n${guide.block('cp -R')}`), /pass [1-9]/);
  const sources = (cwd: string): string[] => globSync('**/*.ts', { cwd }).sort();
  assert.deepEqual(sources(join(packed.project, 'quorate-examples')), sources(join(root, 'examples')));
});

test('it has the manual', () => checkManual(packed.project));

test('the member has a console', () => checkConsole(packed));

test('the package is small, needs no other, and has no install script', async () => {
  const modules = join(packed.project, 'node_modules');
  const paths = await readdir(modules, { recursive: true });
  const sizes = await Promise.all(paths.map(async (path) => (await stat(join(modules, path))).blocks * 512));
  assert.ok(sizes.reduce((sum, size) => sum + size) <= 13_000_000);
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

test('without lmdb, or with an old one, its engine says what to install and leaves the directory alone', async () => {
  await using temporary = await TemporaryDirectory.create();
  const project = temporary.path;
  await cp(join(packed.project, 'node_modules/quorate'), join(project, 'node_modules/quorate'), {
    recursive: true,
  });
  await mkdir(join(project, 'stored/state'), { recursive: true });
  await writeFile(join(project, 'stored/state/data.mdb'), '');
  const program = `import { openMember } from 'quorate';
    for (const options of [{ dataDir: 'new', engine: 'lmdb' }, { dataDir: 'stored', engine: 'segments' }])
      for (const shared of [false, true])
        await openMember({ ...options, shared }).catch(({ code, message }) => console.log(code, message));`;
  await writeFile(join(project, 'program.mjs'), program);
  const assertRefused = async (reason: RegExp): Promise<void> => {
    const before = await readdir(project, { recursive: true });
    const { stdout } = await succeed(process.execPath, ['program.mjs'], { directory: project });
    assert.equal(stdout.match(/^engine-unavailable .*"npm install lmdb@latest"/gm)?.length, 4, stdout);
    assert.match(stdout, reason);
    assert.deepEqual(await readdir(project, { recursive: true }), before);
  };
  await assertRefused(/Cannot find module 'lmdb'/);
  const lmdb = join(project, 'node_modules/lmdb');
  await mkdir(join(lmdb, 'dist'), { recursive: true });
  await writeFile(join(lmdb, 'dist/index.cjs'), "throw new Error('it was loaded');");
  for (const [version, reason] of [
    ['2.8.5', /lmdb 2\.8\.5 is installed, but 3\.5\.9 or newer is needed/],
    ['3.5.6', /lmdb 3\.5\.6 is installed/],
    ['3.5.10', /it was loaded/],
  ] as const) {
    await writeFile(join(lmdb, 'package.json'), JSON.stringify({ version, exports: './dist/index.cjs' }));
    await assertRefused(reason);
  }
});
