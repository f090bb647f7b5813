import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { writeGroups } from './shared-process.ts';

test('a file is listed as passed only if no test failed or was skipped, and its process ended well', async () => {
  await using directory = await TemporaryDirectory.create();
  const files = {
    'fails.mjs': "test('b', () => { throw new Error('wrong'); });",
    'passes.mjs': '',
    'skips-a-test.mjs': "test('b', { skip: true }, () => {});",
    'skips-a-suite.mjs': "describe('b', { skip: 'a program is missing' }, () => {});",
    'exits-early.mjs': "test('b', () => process.exit(0));",
    'crashes-at-its-end.mjs': "process.on('exit', () => { process.exitCode = 3; });",
  };
  for (const [name, text] of Object.entries(files)) {
    const start = "import { describe, test } from 'node:test'; test('a', () => {});";
    writeFileSync(join(directory.path, name), `${start} ${text}`);
  }
  const groups = Object.keys(files).map((name) => [name]);
  const entries = writeGroups(groups, join(directory.path, 'groups'));
  const reporter = `--test-reporter=${import.meta.resolve('./passed-files.ts')}`;
  const { NODE_TEST_CONTEXT: _, ...env } = process.env;
  const options = { cwd: directory.path, env, encoding: 'utf8' } as const;
  assert.equal(spawnSync(process.execPath, ['--test', reporter, ...entries], options).stdout, 'passes.mjs\n');
});
