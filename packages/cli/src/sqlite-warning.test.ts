import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

const warn = "process.emitWarning('SQLite is an experimental feature', 'ExperimentalWarning')";
const program = `
  import { Worker } from 'node:worker_threads';
  import { hideSqliteWarning } from ${JSON.stringify(import.meta.resolve('./sqlite-warning.ts'))};
  hideSqliteWarning();
  ${warn};
  process.emitWarning('too many listeners');
  setImmediate(() => new Worker(${JSON.stringify(warn)}, { eval: true }));
`;

test('the warning about SQLite is not printed, not even by a thread, but others are', async () => {
  const { stderr } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program]);
  assert.match(stderr, /Warning: too many listeners/);
  assert.doesNotMatch(stderr, /SQLite/);
});
