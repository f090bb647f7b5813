import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Entry } from '../store/key-store.ts';
import { draftOf, endOf, formsOf, inForm, isEdited, rebased, valueOf } from './draft.ts';

const entry = (value: Uint8Array): Entry => ({
  key: 'k',
  value,
  createRevision: 2,
  modRevision: 3,
  version: 2,
  lease: null,
});
const textEntry = (text: string): Entry => entry(new TextEncoder().encode(text));

describe('a draft', () => {
  test('that nobody has changed has the same bytes', () => {
    const values = ['plain', 'two\nlines\n', 'dos\r\nlines\r\n', 'mixed\r\nlines\n', 'old\rmac', '\0', '']
      .map(textEntry)
      .concat(entry(Uint8Array.of(0xff, 0)));
    for (const base of values) assert.deepEqual(valueOf(draftOf(base)), base.value);
  });

  test('has the line ends of the value also after changes', () => {
    const draft = draftOf(textEntry('a\r\nb'));
    assert.equal(draft.text, 'a\nb');
    assert.deepEqual(valueOf({ ...draft, text: 'a\nc' }), textEntry('a\r\nc').value);
  });

  test('can be edited in the forms that lose nothing', () => {
    assert.deepEqual(formsOf(draftOf(null)), ['text', 'hex', 'file']);
    assert.deepEqual(formsOf(draftOf(textEntry('mixed\r\nlines\n'))), ['hex', 'file']);
    assert.deepEqual(formsOf(draftOf(entry(new Uint8Array(100_000)))), ['file']);
  });

  test('takes what was typed into another form', () => {
    const hex = inForm({ ...draftOf(null), text: 'hi' }, 'hex');
    assert.equal(hex.hex, '68 69');
    assert.equal(inForm({ ...hex, hex: '68 6f' }, 'text').text, 'ho');
    assert.throws(() => inForm({ ...hex, hex: 'ff' }, 'text'), /not text/);
    assert.throws(() => inForm({ ...hex, hex: 'f' }, 'text'), /one digit/);
    assert.throws(() => valueOf(inForm(hex, 'file')), /no file/);
  });

  test('keeps its bytes through all switches of the form', () => {
    const forms = ['text', 'hex', 'file'] as const;
    for (const base of [null, textEntry('x\r\ny'), textEntry('x\ny')]) {
      for (const text of ['a\r\nb', 'a\nb', '\ufeffa', '']) {
        const { value } = textEntry(text);
        const hex = { ...draftOf(base), form: 'hex', hex: Buffer.from(value).toString('hex') } as const;
        const file = { ...draftOf(base), form: 'file', file: { name: 'f', content: value } } as const;
        for (const start of [hex, file])
          for (const first of forms)
            for (const second of forms)
              assert.deepEqual(valueOf(inForm(inForm(inForm(start, first), second), 'hex')), value);
      }
    }
  });

  test('counts as edited only if its value or its end differs', () => {
    const draft = draftOf(textEntry('a'));
    assert.deepEqual([draft, inForm(draft, 'hex'), inForm(draft, 'file')].map(isEdited), [
      false,
      false,
      false,
    ]);
    assert(isEdited(inForm({ ...draft, text: 'b' }, 'file')));
    assert(isEdited({ ...draft, ending: 'time' }));
    assert(isEdited({ ...draft, form: 'hex', hex: '6' }));
  });

  test('takes the lease of others unless the user has chosen an end', () => {
    const plain = textEntry('a');
    const leased = { ...plain, lease: '7' };
    assert.equal(rebased(draftOf(plain), leased).ending, 'lease');
    assert.throws(() => endOf(rebased(draftOf(leased), null)), /choose when the key ends/);
    assert.equal(rebased(draftOf(plain), null).ending, 'never');
    assert.equal(rebased({ ...draftOf(leased), ending: 'never' }, leased).ending, 'never');
    assert.equal(rebased({ ...draftOf(plain), ending: 'time' }, leased).ending, 'time');
  });
});
