import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { youngMaxBytes } from './young-generation.ts';

/** Its objects survive, which makes V8 grow the young generation. */
const program = `
const { limitYoungGeneration, youngBytes } = await import('${import.meta.resolve('./young-generation.ts')}');
limitYoungGeneration([], Number(process.argv[1]));
const kept = [];
let highest = 0;
for (let turn = 0; turn < 600; turn += 1) {
  kept[turn % 200] = Array.from({ length: 20 }, () => new Array(1000).fill(turn));
  await new Promise(setImmediate);
  highest = Math.max(highest, youngBytes());
}
console.log(highest);`;

const mib = 1024 * 1024;

for (const [memoryBytes, minBytes, maxBytes] of [
  [4096 * mib, youngMaxBytes / 2, youngMaxBytes],
  [256 * mib, 4 * mib, youngMaxBytes / 2],
]) {
  test(`the young generation stops growing, with ${memoryBytes / mib} MiB of memory`, () => {
    const flags = ['--max-semi-space-size=64', '--input-type=module', '--eval', program, String(memoryBytes)];
    const highest = Number(execFileSync(process.execPath, flags, { encoding: 'utf8' }));
    assert(highest > minBytes && highest <= maxBytes, `${highest} bytes`);
  });
}
