import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bytesOfKey, keyOfBytes, keyOfText, parseKey, shownKey } from './key.ts';
import { intersection, prefixOf, prefixRange, union, wireRange } from './key-range.ts';

test('every key can be shown, and read back', () => {
  const all = keyOfBytes(Uint8Array.from({ length: 256 }, (_, byte) => byte));
  for (const key of [
    all,
    keyOfText('Zürich/Ω'),
    'a\\x00',
    'line\nend',
    ' a  b ',
    '',
    'a\u00ff'.repeat(9000),
  ]) {
    assert.equal(parseKey(shownKey(key)), key);
    assert.equal(keyOfBytes(bytesOfKey(key)), key);
  }
  assert.equal(shownKey('jobs/\0\xff'), 'jobs/\\x00\\xff');
  assert.equal(shownKey('app/my text '), 'app/my text\\x20');
  assert.equal(parseKey('caf\u00e9'), keyOfText('caf\u00e9'));
  assert.throws(() => parseKey('C:\\dir'), /\\d is not an escape/);
  assert.throws(() => parseKey('end\\'), /is not an escape/);
});

test('a prefix has exactly the keys that begin with it', () => {
  assert.deepEqual(prefixRange('a/'), { start: 'a/', end: 'a0' });
  assert.deepEqual(prefixRange('a\xff\xff'), { start: 'a\xff\xff', end: 'b' });
  assert.deepEqual(prefixRange('\xff'), { start: '\xff', end: null });
  for (const prefix of ['', 'a', '\xff', 'a\xff']) assert.equal(prefixOf(prefixRange(prefix)), prefix);
  assert.equal(prefixOf({ start: 'a', end: 'c' }), null);
  assert.deepEqual(wireRange(prefixRange('')), { key: btoa('\0'), range_end: btoa('\0') });
});

test('ranges are joined and cut', () => {
  const range = (start: string, end: string | null) => ({ start, end });
  assert.deepEqual(
    union([range('d', 'f'), range('a', 'c'), range('b', 'd'), range('x', null), range('y', 'z')]),
    [range('a', 'f'), range('x', null)],
  );
  assert.deepEqual(intersection(range('a', null), range('b', 'c')), range('b', 'c'));
  assert.deepEqual(intersection(range('a', 'd'), range('', null)), range('a', 'd'));
});
