import assert from 'node:assert/strict';
import { test } from 'node:test';
import { savedForms } from '@quorate/protocol/testing';
import { parseConfiguration } from './parse-configuration.ts';

function configurationOf(content: Buffer) {
  const flags = ['--config-file=member.yaml'];
  return parseConfiguration({ flags, environment: {}, readFile: () => content }).configuration;
}

test('a configuration file means the same however an editor saves it', () => {
  for (const text of [
    '# Größe\nname: n1\ndata-dir: /größe\n',
    '{\n"name": "n1",\n"data-dir": "/größe"\n}\n',
  ]) {
    const expected = configurationOf(Buffer.from(text));
    for (const [form, bytes] of savedForms(text)) assert.deepEqual(configurationOf(bytes), expected, form);
  }
});

test('a comment may be in another character set, but UTF-16 must not follow UTF-8', () => {
  const start = Buffer.from(`# ${'Größe '.repeat(12)}\nname: n1\n`, 'latin1');
  assert.equal(configurationOf(start).name, 'n1');
  const mixed = Buffer.concat([start, Buffer.from('data-dir: /data\r\n', 'utf16le')]);
  assert.throws(() => configurationOf(mixed), /UTF-16 after another encoding, in line 3/);
});
