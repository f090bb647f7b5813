import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import test from 'node:test';
import { passedOn } from '@quorate/storage';
import { tuneHeapForRequests } from './heap-tuning.ts';

tuneHeapForRequests();

const answerBytes = 1024 * 1024;

test('data that was passed on takes little memory', () => {
  const before = process.memoryUsage().arrayBuffers;
  let highest = 0;
  for (let answers = 0; answers < 60; answers += 1) {
    const answer = new Uint8Array(answerBytes);
    passedOn(answer.length);
    highest = Math.max(highest, process.memoryUsage().arrayBuffers - before);
  }
  assert.ok(highest < 24 * answerBytes, `${highest} bytes`);
});

test('other code in the process does not get the function for it', () => {
  passedOn(8 * answerBytes);
  assert.equal(Reflect.has(globalThis, 'gc'), false);
});

test('V8 knows every flag', () => {
  // It only prints a line about one that it does not know.
  const module = JSON.stringify(new URL('heap-tuning.ts', import.meta.url).href);
  const code = `const { optimizeEarly, letHeapGrow } = await import(${module}); optimizeEarly(); letHeapGrow();`;
  const flags = ['--conditions=quorate-source', '--input-type=module', '--eval', code];
  const { status, stderr } = spawnSync(process.execPath, flags, { encoding: 'utf8' });
  assert.deepEqual({ status, stderr }, { status: 0, stderr: '' });
});
