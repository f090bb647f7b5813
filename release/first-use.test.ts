import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { build } from 'rolldown';
import { oneByteText } from './bundle-options.ts';
import { firstUse } from './first-use.ts';

async function bundle(code: string): Promise<string> {
  const entry = {
    name: 'entry',
    resolveId: (id: string) => (id === 'entry' ? id : null),
    load: (id: string) => (id === 'entry' ? code : null),
  };
  const { output } = await build({ input: 'entry', plugins: [entry, firstUse, oneByteText], write: false });
  return output[0].code;
}

test('a rarely used module is loaded when its export is read', async () => {
  const code = await bundle(`import { connect } from 'node:tls'; globalThis.use = () => connect();`);
  const loaded: string[] = [];
  const getBuiltinModule = (name: string): object => {
    loaded.push(name);
    return { connect: () => 'connected' };
  };
  const context = { process: { getBuiltinModule }, use: () => '' };
  runInNewContext(code, context);
  assert.deepEqual(loaded, []);
  assert.equal(context.use(), 'connected');
  assert.deepEqual(loaded, ['node:tls']);
});

test('a bundle has only ASCII, and its texts stay the same', async () => {
  const code = await bundle('globalThis.texts = ["a…", `\\\\–${/[µ–]/u.test("–")}`, "😀"].join()');
  assert.match(code, /^\p{ASCII}*$/u);
  assert.equal(runInNewContext(`${code}; texts`), 'a…,\\–true,😀');
});
