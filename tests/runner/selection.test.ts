import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { selectFiles } from './selection.ts';
import { filesOf, suites } from './suites.ts';

const root = join(import.meta.dirname, '../..');

test('a filter of npm test also selects the costly unit tests', () => {
  const file = 'packages/storage/src/write-ahead-log.test.ts';
  assert(filesOf(suites['system'], root).includes(file));
  const { files } = selectFiles('quick', ['write-ahead-log'], root);
  assert(files.includes(file));
  assert(files.includes('packages/storage/src/write-ahead-log.property.test.ts'));
  assert(files.every((each) => each.includes('write-ahead-log')));
});

test('a filter counts each file that it leaves to another suite once', () => {
  assert.deepEqual(selectFiles('quick', ['rolling-upgrade'], root), {
    files: [],
    omissions: [
      'Not run: 1 matching file belongs to the suite long. Use: npm run suite -- long rolling-upgrade',
    ],
  });
  assert.deepEqual(selectFiles('extra', ['rolling-upgrade'], root).omissions, []);
});

test('without a filter, a suite has only its own files', () => {
  assert.deepEqual(selectFiles('quick', [], root), { files: filesOf(suites['quick'], root), omissions: [] });
});
