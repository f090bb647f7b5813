/** Runs the tests of the client and of the adapters again, inside a namespace and as a user who may touch nothing else. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCommand } from './system/harness/command.ts';

const root = join(import.meta.dirname, '..');

/** These tools hand out a client of the namespace. Other files test what lies below it, such as connections. */
const usesTools = /\b(startClient|JobProcesses|startMember|inTestNamespace)\b/;

/** They manage users, or compare the keys of a namespace with those outside. */
const leftOut = ['sessions/login.test.ts', 'jobs/job-permissions.test.ts', 'namespaces/namespace.test.ts'];

const testsLeftOut = [
  // They compact, which only `root` may.
  'a range fails with .compacted. if its revision is compacted',
  'every kind of write is retried',
  // The user may not learn the prefixes of others.
  'refused writes share one question for the largest prefixes',
  // A member checks the user's permission for the empty key before it refuses that key.
  'calls with wrong arguments reject without sending a request',
  // It has no client.
  'a session whose first write gets no answer is left',
];

const files = globSync('packages/{client,adapters}/src/**/*.test.ts', { cwd: root })
  .map((file) => file.replaceAll('\\', '/'))
  .filter((file) => usesTools.test(readFileSync(join(root, file), 'utf8')))
  .filter((file) => !leftOut.some((end) => file.endsWith(end)));

test('there are tests to run again', () => {
  for (const name of ['client', 'adapters'])
    assert.ok(files.some((file) => file.startsWith(`packages/${name}/`)));
});

for (const file of files) {
  test(`${file} passes in a namespace`, async () => {
    const environment = { QUORATE_TEST_NAMESPACE: 'tenants/grün/', NODE_TEST_CONTEXT: '' };
    const skips = testsLeftOut.map((name) => `--test-skip-pattern=${name}`);
    const words = ['--conditions=quorate-source', '--test-reporter=tap', ...skips, file];
    const { code, stdout, stderr } = await runCommand(process.execPath, words, {
      directory: root,
      environment,
    });
    assert.equal(code, 0, stdout + stderr);
  });
}
