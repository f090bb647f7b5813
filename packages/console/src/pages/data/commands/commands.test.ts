import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOfText } from '../store/key.ts';
import { prefixRange } from '../store/key-range.ts';
import { importCommand, keyCommand, putCommand, rangeCommand } from './commands.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

test('what no shell can take is escaped, and dashes are no options', () => {
  assert.equal(keyCommand('get', 'a/b'), 'quorate get a/b');
  assert.equal(keyCommand('get', 'a\0\xff'), "quorate get --escaped 'a\\x00\\xff'");
  assert.equal(keyCommand('del', '--all'), 'quorate del -- --all');
  assert.equal(keyCommand('get', '-'), "quorate get --escaped '\\x2d'");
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

test('a put demands that nobody has changed the key', () => {
  const key = keyOfText('motd');
  assert.equal(
    putCommand(key, bytes('say "hi"\n'), 12, { lease: null }),
    'quorate txn <<\'END\'\nif\nmod motd = 12\nthen\nput motd "say \\"hi\\"\\n"\nEND',
  );
  assert.match(putCommand(key, bytes('x'), 0, { lease: null }), /\nmissing motd\n/);
  assert.equal(putCommand(key, bytes('x'), 0, { ttlSeconds: 60 }), 'quorate put --ttl 60 motd x');
  assert.equal(putCommand(key, bytes('x'), 3, { lease: '255' }), 'quorate put --lease ff motd x');
  assert.equal(putCommand(key, bytes('x'.repeat(999)), 3, { lease: null }), 'quorate put --file VALUE motd');
});

test('an import quotes its file', () => {
  assert.equal(importCommand("jobs' copy.jsonl"), `quorate import 'jobs'\\'' copy.jsonl'`);
});
