import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { advice, flag, flags, setting } from '@quorate/text';
import { ServerError } from '@quorate/server';
import { StorageError } from '@quorate/storage';
import { configure } from './member-configuration.ts';
import { flagNames, OptionWords } from './option-words.ts';

const words = new OptionWords({ engine: 'memory' }, 'http://c:2380');

/** Help texts, the syntax of files and command lines, and answers to remote callers. */
const notForPrograms =
  /\.test\.ts|\/testing\/|\/metrics\/|-page\.ts|configuration\/(etcd-flags|etcd-file-sections|command-line)\.ts|web-access|exported-users/;

test('no message that can reach a program has an option or a step in its prose', () => {
  const packages = join(import.meta.dirname, '../..');
  const files = globSync('{backup,kv,replica,server,storage}/src/**/*.ts', { cwd: packages });
  const names = flagNames.filter((name) => name.includes('-')).join('|');
  const inProse = new RegExp(
    `[ '"\`(]--[a-z]+\\b(?<!migrate --from)| (${names})(?![\\w-])|['"\`](${names}) |quorate (member |snapshot restore)`,
  );
  const found = files
    .filter((file) => !notForPrograms.test(file))
    .flatMap((file) =>
      readFileSync(join(packages, file), 'utf8')
        .replaceAll(/^ +(summary|reason|derivedDefault):\s+['"].*|^ *(\/?\*|\/\/).*/gm, '')
        .split('\n')
        .filter((line) => inProse.test(line))
        .map((line) => `${file}: ${line.trim()}`),
    );
  assert.ok(files.length > 100);
  assert.deepEqual(found, [], `use the terms of packages/text/src/advice.ts in\n${found.join('\n')}`);
});

test('the command and the library each name options and steps in their own words', () => {
  for (const [message, command, library] of [
    [flag('data-dir'), '--data-dir', 'dataDir'],
    [setting('listen-peer-urls'), 'listen-peer-urls', 'members'],
    [setting('audit-log'), 'audit-log', "settings['audit-log']"],
    [flag('engine'), '--engine', "settings['engine']"],
    [flag('bump-revision'), '--bump-revision', 'the option bumpRevision'],
    [flags({ chain: 'a', index: 7 }), '--chain a --index 7', "{ chain: 'a', index: 7 }"],
    [
      flags({ 'initial-cluster': 'web-1=https://[::1]:7001' }),
      '--initial-cluster web-1=https://[::1]:7001',
      "{ members: { 'web-1': '[::1]:7001' } }",
    ],
    [flags({ 'auto-tls': true }), '--auto-tls', "{ settings: { 'auto-tls': true } }"],
    [
      advice`${{ kind: 'move-member', id: 'ab', peerUrls: ['x', 'y'] }}`,
      'run "quorate member update ab --peer-url x,y"',
      "let a running member call client.updateMember(0xabn, ['x', 'y'])",
    ],
  ] as const) {
    assert.deepEqual([String(message), words.text(message)], [command, library]);
  }
});

test('paths and values that look like options stay as they are, also in errors that quote their causes', () => {
  for (const path of ['audit-log', '--data-dir', 'my backup-dir $& $1', '"quorate member list"']) {
    const cause = new ServerError('damaged', advice`${path} is damaged; change ${flag('data-dir')}`);
    const quoting = new Error(`opening ${path}: ${cause.message}`, { cause });
    const error = words.error(new Error(quoting.message, { cause: quoting }));
    assert.equal(error.message, `opening ${path}: ${path} is damaged; change dataDir`);
    assert.doesNotMatch(inspect(error), /change --/);
    assert.equal(words.error(error).message, quoting.message);
  }
  const members = { 'audit-log': '127.0.0.1:1', 'data-dir': '127.0.0.1:1' };
  assert.throws(() => configure({ dataDir: 'd', name: 'audit-log', members }), {
    message: /^members: gives .* to both audit-log and data-dir;/,
  });
});

test('a directory that another process has is no reason to choose another one', () => {
  const cause = new StorageError('locked', 'choose another', { file: 'audit-log/lock', holder: 'process 0' });
  const error = words.error(new ServerError('locked', cause.message, cause));
  for (const text of [error.message, error.stack, String(error.cause)]) {
    assert.match(text ?? '', /audit-log is in use by process 0: .*, and use new QuorateClient/);
    assert.doesNotMatch(text ?? '', /choose another/);
  }
});
