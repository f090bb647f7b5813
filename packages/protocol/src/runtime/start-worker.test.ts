import assert from 'node:assert/strict';
import { test } from 'node:test';
import { threadFlags } from './start-worker.ts';

test("a thread gets the flags that find the member's code, and no preloads", () => {
  const words =
    '--import ./agent.js -r dotenv --require=a --loader b --experimental_loader=c -C a --conditions b --conditions=c_d --watch --max-old-space-size=99 --tls-min-v1.3';
  const expected = ['--conditions=a', '--conditions=b', '--conditions=c_d', '--tls-min-v1.3'];
  assert.deepEqual(threadFlags('', words.split(' '), {}), expected);
  assert.deepEqual(threadFlags(words, [], {}), expected);
});

test('the permission model and the flags for warnings are passed on, unless only the essential ones are wanted', () => {
  const words = ['--permission', '--allow-fs-read', '/my data', '--allow-natives-syntax', '-C', 'a'];
  const nodeOptions = '--no_warnings  --disable-warning DEP0040';
  assert.deepEqual(threadFlags(nodeOptions, words, {}), [
    '--no-warnings',
    '--disable-warning=DEP0040',
    '--permission',
    '--allow-fs-read=/my data',
    '--conditions=a',
  ]);
  assert.deepEqual(threadFlags(nodeOptions, words, { hasOnlyEssentialFlags: true }), ['--conditions=a']);
});

test("the older name of the permission model's flag is passed on as the current one", () => {
  const expected = ['--permission', '--allow-worker'];
  for (const flag of ['--experimental-permission', '--experimental_permission']) {
    assert.deepEqual(threadFlags('', [flag, '--allow-worker'], {}), expected);
    assert.deepEqual(threadFlags(flag, ['--allow-worker'], {}), expected);
    assert.deepEqual(threadFlags(`${flag} --allow-worker`, [], { hasOnlyEssentialFlags: true }), []);
  }
});

test("a thread that loads files keeps the preloads of Yarn's Plug'n'Play, and only those", () => {
  const nodeOptions = String.raw`--require "C:\\my \"app\"\\.pnp.cjs" --experimental-loader file:///app/.pnp.loader.mjs -r ./my.pnp.cjs --import "a -C b"`;
  assert.deepEqual(threadFlags(nodeOptions, ['-r', './.pnp.cjs', '-r', './.pnp.cjs/agent.js'], {}), [
    String.raw`--require=C:\my "app"\.pnp.cjs`,
    '--experimental-loader=file:///app/.pnp.loader.mjs',
    '--require=./.pnp.cjs',
  ]);
  assert.deepEqual(threadFlags(nodeOptions, [], { eval: true }), []);
});

test("a thread gets Node.js's flags for profiles, but not those of V8 with similar names, which it would refuse", () => {
  const flags = ['--cpu-prof', '--heap-prof-dir=/p', '--cpu-profiler-sampling-interval=100'];
  assert.deepEqual(threadFlags('', flags, {}), ['--cpu-prof', '--heap-prof-dir=/p']);
});
