import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { shellCommand, withStoreOption } from './shell-command.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

test('a shell passes on every word as it was', () => {
  const keys = ['jobs/a b', "it's", '$HOME `date` "x" \\n', '', '*', 'grün', '#no comment'];
  const command = shellCommand(['printf', '%s|'], keys.map(bytes));
  assert.equal(execFileSync('sh', ['-c', command], { encoding: 'utf8' }), `${keys.join('|')}|`);
  assert.equal(
    shellCommand(['quorate', 'watch', '--prefix'], [bytes('jobs/')]),
    'quorate watch --prefix jobs/',
  );
});

test('bytes that are no text are escaped, and a key that looks like an option is none', () => {
  assert.equal(
    shellCommand(['quorate', 'get'], [Uint8Array.of(0x61, 0xff, 0x0a), bytes('b\\')]),
    "quorate get --escaped 'a\\xff\\n' 'b\\\\'",
  );
  assert.equal(shellCommand(['quorate', 'get'], [bytes('-x')]), 'quorate get -- -x');
});

test('each command that calls a store gets its option, and values stay as they are', () => {
  for (const expected of [
    'quorate status@',
    "quorate get --prefix@ -- '-a b'",
    "quorate put --ttl 5 k 'it'\\''s | a\nquorate del -- x'@",
    "quorate txn@ <<'END'\nif\nmissing k\nthen\nput k \"it's\"\nEND",
    "quorate export --all@ > 'a b'",
    "quorate export --all@ | jq --arg to '\nquorate x' . > copy.jsonl\nquorate import copy.jsonl@",
    'quorate snapshot save file@',
    'quorate backup restore file:///b --data-dir NEW',
    'quorate serve \\\n  --name m4',
    'openssl rand -hex 32 > backup.key',
  ])
    assert.equal(
      withStoreOption(expected.replaceAll('@', ''), ['-e', 'm:1']),
      expected.replaceAll('@', ' -e m:1'),
    );
});
