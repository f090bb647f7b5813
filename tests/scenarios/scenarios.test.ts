import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { modes, scenarios } from './scenarios.ts';
import { parseSelection } from './selection.ts';

const read = (path: string): string => readFileSync(join(import.meta.dirname, '../..', path), 'utf8');

test('each test of a scenario exists once in its file', () => {
  for (const { file, name } of scenarios.flatMap(({ tests }) => tests))
    assert.equal(read(file).split(`test('${name}',`).length, 2, `${file} has no single test "${name}"`);
});

test('the page lists the same scenarios', () => {
  const rows = read('docs/getting-started/scenarios.md').matchAll(/^\| (\d+) \| `(.*?)`/gm);
  assert.deepEqual(
    Array.from(rows, ([, number, name]) => [Number(number), name]),
    scenarios.map(({ number, name }) => [number, name]),
  );
});

test('arguments select scenarios by name or number, and modes', () => {
  assert.deepEqual(parseSelection([]), { scenarios, modes: ['pipelined'] });
  assert.deepEqual(parseSelection(['3', 'leader', '1', '--replication', 'all']), {
    scenarios: [scenarios[2], scenarios[0]],
    modes,
  });
  assert.equal(parseSelection(['--help']), 'help');
});

test('a wrong argument is named', () => {
  assert.throws(
    () => parseSelection(['12']),
    /no scenario "12": use a number from 1 to 11, or one of leader,/,
  );
  assert.throws(() => parseSelection(['--replication=fast']), /no mode "fast"/);
  assert.throws(() => parseSelection(['--mode']), /--mode/);
});
