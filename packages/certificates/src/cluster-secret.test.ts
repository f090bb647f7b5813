import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { ClusterSecret, parseSecrets } from './cluster-secret.ts';

const line = 'quorate-secret-1-000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f-9c55fe56';
const ids = (content: string | Buffer): string[] =>
  parseSecrets(Buffer.from(content), 'the file').map(({ id }) => id);

test('a secret gives the same key in every release', () => {
  // Computed with the HMAC of Python and with OpenSSL.
  assert.deepEqual(ids(line), ['1ae79524']);
});

test('a file may have comments, duplicates and the encodings of Windows', () => {
  const text = `\ufeff# production\r\n  ${line} # first\r\n\r\n${line}`;
  assert.deepEqual(ids(text), ids(line));
  assert.deepEqual(ids(Buffer.from(text, 'utf16le')), ids(line));
});

test('a password or a damaged secret is refused, and not repeated', () => {
  for (const text of ['hunter2', 'ab'.repeat(32), line.slice(0, -1), line.replace('0a', '0b')]) {
    assert.throws(() => ids(`${line}\n${text}`), {
      message: 'line 2 of the file is damaged, or is no cluster secret',
    });
  }
  assert.throws(() => ids('\n'), /has no cluster secret/);
  assert.throws(
    () => ids([1, 2, 3].map(() => ClusterSecret.create().reveal()).join('\n')),
    /has 3 cluster secrets/,
  );
});

test('printing a secret does not show it', () => {
  const secret = ClusterSecret.parse(line);
  assert.doesNotMatch(inspect(secret, { showHidden: true }) + JSON.stringify(secret), /0a ?0b|10, ?11/);
});
