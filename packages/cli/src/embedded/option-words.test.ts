import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { OptionWords } from './option-words.ts';

const words = new OptionWords({}, 'http://c:2380');

test('no message of a member sends a program to a command that needs a client port', async () => {
  const command = /quorate (member|snapshot) /;
  const sources = ['storage/src', 'replica/src', 'server/src/lifecycle/joining', 'server/src/network/peer'];
  const files = [join(import.meta.dirname, '../../../server/src/lifecycle/log-damage.ts')];
  for (const source of sources) {
    const directory = join(import.meta.dirname, '../../..', source);
    const names = await readdir(directory, { recursive: true });
    files.push(...names.filter((name) => /(?<!\.test)\.ts$/.test(name)).map((name) => join(directory, name)));
  }
  const lines = (await Promise.all(files.map(async (file) => readFile(file, 'utf8')))).join('\n').split('\n');
  const messages = lines
    .filter((line) => command.test(line) && !/^\s*(\/?\*|\/\/)/.test(line))
    .map((line) => line.replaceAll(/\$\{[^}]*\}/g, 'ab'));
  assert.ok(messages.length > 5);
  for (const message of messages)
    assert.doesNotMatch(words.text(message), /quorate (member|snapshot) | --\w/);
});

test('flags become options, but not in paths and values', () => {
  assert.equal(
    words.text('compare initial-cluster and initial-cluster-token; choose another data-dir.'),
    "compare members and settings['initial-cluster-token']; choose another dataDir.",
  );
  const unchanged = 'the write-ahead log in /srv/data-dir/log, C:\\backup-dir, "key-file" or audit-log.txt';
  assert.equal(words.text(unchanged), unchanged);
});

test('a directory that another process has is no reason to choose another one', () => {
  const message =
    'the data directory d is in use by process 0: stop that one first, or choose another directory for this member';
  const error = words.error(new Error(message, { cause: new Error(message) }));
  for (const text of [error.message, error.stack, String(error.cause)]) {
    assert.match(text ?? '', /listenClientUrls, and use new QuorateClient/);
    assert.doesNotMatch(text ?? '', /choose another/);
  }
});
