import assert from 'node:assert/strict';
import { test } from 'node:test';
import { savedForms } from '../testing/saved-forms.ts';
import { decodeTextFile } from './text-file.ts';

const refuse = (problem: string): Error => new Error(`f ${problem}`);

test('a text is the same however an editor saves it', () => {
  for (const written of ['name: n1\n\n# Größe 上 😀\nkey: "a\ufeffb\ufffd"\n', 'пароль\n', 'x\n']) {
    for (const [form, bytes] of savedForms(written)) {
      assert.equal(decodeTextFile(bytes, { refuse }).replace(/\n+$/, ''), written.slice(0, -1), form);
    }
  }
});

test('invalid bytes are refused, unless the caller allows them', () => {
  const latin = Buffer.from('a\nGröße', 'latin1');
  const cut = Buffer.from('\ufeffabc', 'utf16le').subarray(0, -1);
  for (const bytes of [latin, cut]) {
    assert.throws(() => decodeTextFile(bytes, { refuse }), /f has bytes that are not UTF-8; save/);
  }
  assert.equal(decodeTextFile(latin, { refuse, allowsInvalidBytes: true }), 'a\nGr\ufffd\ufffde');
});

test('UTF-16 without its mark, UTF-16 after UTF-8, and UTF-32 are refused', () => {
  const wide = Buffer.from('put b 2\r\n', 'utf16le');
  const appended = Buffer.concat([Buffer.from('put a 1\n'), wide]);
  for (const bytes of [
    wide,
    Buffer.from(wide).swap16(),
    appended,
    Buffer.of(0xff, 0xfe, 0, 0, 97, 0, 0, 0),
  ]) {
    assert.throws(() => decodeTextFile(bytes, { refuse, allowsInvalidBytes: true }), /f has NUL characters/);
  }
});
