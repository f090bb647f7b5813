import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOfText } from '../store/key.ts';
import { prefixRange } from '../store/key-range.ts';
import { deleteCommand, getCommand, importCommand, putCommand, rangeCommand } from './commands.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

test('what no shell can take is escaped, and dashes are no options', () => {
  assert.equal(getCommand('a/b'), 'quorate get a/b');
  assert.equal(getCommand('a\0\xff'), "quorate get --escaped 'a\\x00\\xff'");
  assert.equal(getCommand('--all'), 'quorate get -- --all');
  assert.equal(getCommand('-'), "quorate get --escaped '\\x2d'");
});

test('a range is written as people would', () => {
  assert.equal(
    rangeCommand('get', prefixRange('a b/'), '--keys-only'),
    "quorate get --keys-only --prefix 'a b/'",
  );
  assert.equal(rangeCommand('del', prefixRange('')), 'quorate del --all');
  assert.equal(rangeCommand('get', { start: 'a', end: null }), 'quorate get --from-key a');
  assert.equal(rangeCommand('get', { start: 'a', end: 'c' }), 'quorate get a c');
});

test('a put or a deletion demands that nobody has changed the key, or says that it does not', () => {
  const key = keyOfText('motd');
  assert.deepEqual(putCommand(key, bytes('say "hi"\n'), 12, { lease: null }), {
    command: 'quorate txn <<\'END\'\nif\nmod motd = 12\nthen\nput motd "say \\"hi\\"\\n"\nEND',
    isUnguarded: false,
  });
  assert.match(putCommand(key, bytes('x'), 0, { lease: null }).command, /\nmissing motd\n/);
  assert.match(deleteCommand('--prefix', 3).command, /\nmod "--prefix" = 3\nthen\ndel "--prefix"\n/);
  assert.deepEqual(
    [
      putCommand(key, bytes('x'), 0, { ttlSeconds: 60 }),
      putCommand(key, bytes('x'), 3, { lease: '255' }),
      putCommand(key, bytes('x'.repeat(999)), 3, { lease: null }),
    ],
    ['--ttl 60 motd x', '--lease ff motd x', '--file VALUE motd'].map((rest) => ({
      command: `quorate put ${rest}`,
      isUnguarded: true,
    })),
  );
});

test('an import quotes its file', () => {
  assert.equal(importCommand("jobs' copy.jsonl"), `quorate import 'jobs'\\'' copy.jsonl'`);
});
