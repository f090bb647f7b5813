/** Installs the packed package `quorate` as its users do, outside of the checkout. */
import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { readdir, readFile, stat, writeFile } from 'node:fs/promises';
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
