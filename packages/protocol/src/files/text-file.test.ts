import assert from 'node:assert/strict';
import { test } from 'node:test';
import { savedForms } from '../testing/saved-forms.ts';
import { decodeTextFile } from './text-file.ts';

test('a text is the same however an editor saves it', () => {
  for (const written of ['name: n1\n\n# Größe 上 😀\nkey: "a\ufeffb"\n', 'пароль\n', 'x\n']) {
    for (const [form, bytes] of savedForms(written)) {
      const { text, problem } = decodeTextFile(bytes);
      assert.deepEqual([text.replace(/\n+$/, ''), problem], [written.slice(0, -1), null], form);
    }
  }
});

test('a zero byte or a replacement character in UTF-8 is text', () => {
  const text = 'put a "x\0y\ufffd"\n';
  assert.deepEqual(decodeTextFile(Buffer.from(text)), { text, problem: null });
});

test('other encodings are named, with the line', () => {
  const problemOf = (...parts: Buffer[]): string => decodeTextFile(Buffer.concat(parts)).problem ?? '';
  assert.match(problemOf(Buffer.from('a\nGröße', 'latin1')), /^is not valid UTF-8 in line 2; save/);
  assert.match(problemOf(Buffer.from('\ufeffabc', 'utf16le'), Buffer.from('\n')), /^is not valid UTF-16LE/);
  const appended = Buffer.from('put b 2\r\n', 'utf16le');
  assert.match(problemOf(Buffer.from('put a 1\n'.repeat(9)), appended), /UTF-16 after another .* line 10;/);
  assert.match(
    problemOf(Buffer.from([0xff, 0xfe, 0, 0]), Buffer.from('abcd'.replaceAll(/./g, '$&\0\0\0'))),
    /UTF-32/,
  );
});
