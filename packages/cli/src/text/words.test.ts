import assert from 'node:assert/strict';
import test from 'node:test';
import fc from 'fast-check';
import { anyCharacter } from '@quorate/protocol/testing';
import { fromByteString, toByteString } from './byte-string.ts';
import { splitWords, toWord } from './words.ts';

const texts = (line: string): string[] => splitWords(line).map((word) => word.text);

test('words are separated by spaces, kept together by quotes, and ended by a comment', () => {
  assert.deepEqual(texts('put  a\tb'), ['put', 'a', 'b']);
  assert.deepEqual(texts(`'single "x" \\n' "double 'x'" a"b c"d ''`), [
    'single "x" \\n',
    "double 'x'",
    'ab cd',
    '',
  ]);
  assert.deepEqual(texts('get a # the key'), ['get', 'a']);
  assert.deepEqual(texts('get a#b "#c"'), ['get', 'a#b', '#c']);
  assert.deepEqual(texts('   '), []);
});

test('escapes stand for bytes', () => {
  const [word] = splitWords('"\\x00\\xff\\n\\t\\\\\\"\\q"');
  assert.deepEqual([...(word?.bytes ?? [])], [0x00, 0xff, 0x0a, 0x09, 0x5c, 0x22, 0x71]);
});

test('any bytes can be written as a word', () => {
  const back = (bytes: Uint8Array): unknown =>
    splitWords(`get ${toWord(bytes)} next`).map((word) => word.bytes);
  fc.assert(
    fc.property(fc.oneof(fc.uint8Array(), fc.string({ unit: anyCharacter })), (given) => {
      const bytes = Buffer.from(given as string);
      assert.deepEqual(back(bytes), [Buffer.from('get'), bytes, Buffer.from('next')]);
    }),
  );
  assert.equal(toWord(Buffer.from('#a "b" c')), '\\#a\\ \\"b\\"\\ c');
});

test('a word knows whether it was quoted', () => {
  assert.deepEqual(
    splitWords('--prefix "--prefix"').map((word) => word.isQuoted),
    [false, true],
  );
});

test('an open quote and an incomplete escape are refused', () => {
  assert.throws(() => splitWords('get "a'), { message: 'the quote " is not closed', exitCode: 2 });
  assert.throws(() => splitWords('get a\\'), { message: 'there is nothing after the last backslash' });
  assert.throws(() => splitWords('get \\x0g'), { message: /two hexadecimal digits/ });
});

test('a byte string can represent any bytes', () => {
  fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      const back = fromByteString(toByteString(bytes));
      assert.deepEqual(Buffer.from(back as string), Buffer.from(bytes));
    }),
  );
});
