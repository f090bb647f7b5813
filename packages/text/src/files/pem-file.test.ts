import assert from 'node:assert/strict';
import { test } from 'node:test';
import { savedForms } from '../testing/saved-forms.ts';
import { pemBlocks, pemText } from './pem-file.ts';

const block = (letter: string): string =>
  `-----BEGIN CERTIFICATE-----\n${letter.repeat(64)}\n${letter}A==\n-----END CERTIFICATE-----\n`;
const [first, second] = [block('a'), block('b')];
const read = (content: Uint8Array | string): string => pemText(pemBlocks(content));

test('a bundle has all its blocks if its parts have one encoding, and is refused otherwise', () => {
  const encodingOf = (form: string): string => (form.startsWith('UTF-16') ? form : 'UTF-8');
  for (const [firstForm, start] of savedForms(first)) {
    for (const [secondForm, end] of savedForms(second)) {
      const [bundle, forms] = [Buffer.concat([start, end]), `${firstForm}, then ${secondForm}`];
      if (encodingOf(firstForm) === encodingOf(secondForm)) assert.equal(read(bundle), first + second, forms);
      else assert.throws(() => read(bundle), /^PemError: .* save the whole file as UTF-8$/, forms);
    }
  }
});

test('the text between blocks may be in Latin-1', () => {
  assert.equal(read(Buffer.from(`subject=CN = Müller\n${first}`, 'latin1')), first);
});

test('indentation, spaces for line ends and text between blocks do not matter', () => {
  assert.equal(read(first.replaceAll(/^/gm, '    ')), first);
  assert.equal(read((first + second).replaceAll('\n', ' ')), first + second);
  assert.equal(read(`Bag Attributes\nsubject=CN = Müller\n${first}# next\n${second}end`), first + second);
});

test('a block that is commented out stays out', () => {
  assert.equal(read(`#${first}${second}`), second);
  assert.equal(read(`${second}${first.replaceAll(/^(?=.)/gm, '# ')}${second}`), second + second);
});

test('the headers of an encrypted key stay', () => {
  const key =
    '-----BEGIN EC PRIVATE KEY-----\nProc-Type: 4,ENCRYPTED\n\nAAAA\n-----END EC PRIVATE KEY-----\n';
  assert.equal(read(key), key);
});

test('no block is skipped without an error', () => {
  assert.throws(() => read(first + second.slice(0, 50)), /BEGIN CERTIFICATE in line 5 has no END line/);
  assert.throws(
    () => read(`${first.slice(0, 50)}\n${second}`),
    /BEGIN CERTIFICATE in line 1 has no END line/,
  );
  assert.throws(() => read(first + second.slice(1)), /END CERTIFICATE in line 8 has no BEGIN line/);
  assert.throws(() => read(`${first}# next${second}`), /BEGIN CERTIFICATE in line 5 must begin its line/);
});
