import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { youngMaxBytes } from './young-generation.ts';

/** Its objects survive, which makes V8 grow the young generation. */
const program = `
const { limitYoungGeneration, youngBytes } = await import('${import.meta.resolve('./young-generation.ts')}');
limitYoungGeneration([]);
const kept = [];
let highest = 0;
for (let turn = 0; turn < 600; turn += 1) {
  kept[turn % 200] = Array.from({ length: 20 }, () => new Array(1000).fill(turn));
  await new Promise(setImmediate);
  highest = Math.max(highest, youngBytes());
}
console.log(highest);`;

test('the young generation stops growing', () => {
  const flags = ['--max-semi-space-size=64', '--input-type=module', '--eval', program];
  const highest = Number(execFileSync(process.execPath, flags, { encoding: 'utf8' }));
  assert(highest > youngMaxBytes / 2 && highest <= youngMaxBytes, `${highest} bytes`);
});
