import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

const program = `
  import { Worker } from 'node:worker_threads';
  import { LoggedWarnings } from ${JSON.stringify(import.meta.resolve('./logged-warnings.ts'))};
  const at = (level) => (_fields, text) => console.error(level, text);
  new LoggedWarnings({ debug: at('debug'), warn: at('warn') });
  process.emitWarning('SQLite is an experimental feature', 'ExperimentalWarning');
  process.emitWarning('too many listeners');
  new Worker("process.emitWarning('SQLite is an experimental feature', 'ExperimentalWarning')", { eval: true });
`;

test('warnings of the process go to the log, and nothing else is printed, not even by a thread', async () => {
  const { stderr } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program]);
  assert.equal(
    stderr,
    'debug ExperimentalWarning: SQLite is an experimental feature\nwarn Warning: too many listeners\n',
  );
});
