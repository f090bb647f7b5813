import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { createInterface } from 'node:readline';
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

/** The arguments of Node.js for a program that has the module as `tuning`. */
function programWith(code) {
  const module = JSON.stringify(new URL('heap-tuning.ts', import.meta.url).href);
  const program = `const tuning = await import(${module}); ${code}`;
  return ['--conditions=quorate-source', '--input-type=module', '--eval', program];
}

test('V8 knows every flag', () => {
  // It only prints a line about one that it does not know.
  const flags = programWith(
    'tuning.optimizeEarly(); tuning.letHeapGrow(0); tuning.keepCodeThroughPauses(Infinity);',
  );
  const { status, stderr } = spawnSync(process.execPath, flags, { encoding: 'utf8' });
  assert.deepEqual({ status, stderr }, { status: 0, stderr: '' });
});

/** Resolves to the delay that V8 announces before it shrinks a heap with this limit. Its own delay is set to 1 ms. */
async function shrinkDelayMs(heapMiB, memoryMiB = 4096) {
  // The import or the first collection starts V8's timer. The second collection sets a new deadline, which the timer prints.
  const program = programWith(`
    tuning.collectStartGarbage();
    tuning.keepCodeThroughPauses(${memoryMiB * 1024 * 1024});
    tuning.collectStartGarbage();
    console.log('tuned');
    process.stdin.resume();`);
  const delays = ['--memory-reducer-delay-ms=1', '--gc-memory-reducer-start-delay-ms=1'];
  const flags = [`--max-old-space-size=${heapMiB}`, '--trace-memory-reducer', ...delays];
  using child = spawn(process.execPath, [...flags, ...program], {
    stdio: ['pipe', 'pipe', 'inherit'],
    timeout: 60_000,
  });
  let isTuned = false;
  for await (const line of createInterface({ input: child.stdout })) {
    if (line === 'tuned') isTuned = true;
    if (isTuned && line.includes('started GC')) return 0;
    const waiting = /waiting for (\d+) ms/.exec(line);
    if (isTuned && waiting !== null) return Number(waiting[1]);
  }
  assert.fail('the program has ended without a line about shrinking');
}

const skip = process.platform === 'win32' && 'V8 does not flush its trace there';

test('V8 postpones the shrinking of a quiet heap, unless memory is short', { skip }, async () => {
  const [roomy, short] = await Promise.all([shrinkDelayMs(2048), shrinkDelayMs(256)]);
  assert.deepEqual({ roomy: roomy > 30_000, short: short > 1 }, { roomy: true, short: false });
});

test('memory is short below a small limit of the process, however large the heap may grow', {
  skip,
}, async () => {
  assert.equal((await shrinkDelayMs(2048, 384)) > 1, false);
});
