import assert from 'node:assert/strict';
import { existsSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { costlyFiles } from './costly-files.ts';
import { rollingUpgradeFile } from './extra-topics.ts';
import { groupsOf } from './groups.ts';
import { slowFiles } from './slow-files.ts';
import { filesOf, suites, tidyFile } from './suites.ts';

const root = join(import.meta.dirname, '../..');
const filesBySuite = ['quick', 'system', 'secure', 'long', 'properties', 'extra'].map((name) =>
  filesOf(suites[name], root),
);

test('the suites of CI run every test file once, and the properties and the rolling upgrade twice', () => {
  const all = globSync('{packages,tests,benchmarks,release,deploy}/**/*.test.ts', {
    cwd: root,
    exclude: ['**/node_modules', '**/dist'],
  }).map((file) => file.replaceAll('\\', '/'));
  const expected = [...all, rollingUpgradeFile, ...all.filter((file) => file.endsWith('.property.test.ts'))];
  assert.deepEqual(
    [tidyFile, ...filesBySuite.flatMap((files) => groupsOf(files).flat())].sort(),
    expected.sort(),
  );
});

test('the listed files exist, and the slow ones start first', () => {
  for (const file of [...slowFiles, ...costlyFiles]) assert(existsSync(join(root, file)), `${file} is gone`);
  const [first, second] = slowFiles;
  assert.deepEqual(groupsOf(['a.long.test.ts', 'b.test.ts', 'c.test.ts', second, first]), [
    [first],
    [second],
    ['a.long.test.ts'],
    ['b.test.ts', 'c.test.ts'],
  ]);
});
