/** Runs the tests of the client and of the adapters again, inside a namespace and as a user who may touch nothing else. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { groupsOf } from './runner/groups.ts';
import { writeGroups } from './runner/shared-process.ts';
import { runCommand } from './system/harness/command.ts';
import { TemporaryDirectory } from './system/harness/temporary-directory.ts';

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

// As in a suite, files share a process, because loading the modules takes most of the time of each.
for (const group of groupsOf(files)) {
  test(`${group.length} files from ${group[0]} on pass in a namespace`, async () => {
    await using directory = await TemporaryDirectory.create();
    const environment = { QUORATE_TEST_NAMESPACE: 'tenants/grün/', NODE_TEST_CONTEXT: '' };
    const flags = ['--conditions=quorate-source', '--min-semi-space-size=32', '--test-reporter=tap'];
    const skips = testsLeftOut.map((name) => `--test-skip-pattern=${name}`);
    const words = [...flags, ...skips, ...writeGroups([group], directory.path)];
    const options = { directory: root, environment, timeoutMs: 1_200_000 };
    const { code, stdout, stderr } = await runCommand(process.execPath, words, options);
    assert.equal(code, 0, stdout + stderr);
    for (const file of group) assert.match(stdout, new RegExp(`^# Subtest: ${file}\n +# Subtest: `, 'm'));
  });
}
