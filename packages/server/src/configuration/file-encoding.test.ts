import assert from 'node:assert/strict';
import { test } from 'node:test';
import { savedForms } from '@quorate/text/testing';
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

test('a value or a key in Latin-1 is refused with its file, its line and the cause', () => {
  for (const [text, source] of [
    ['# Größe\nname: n1\ndata-dir: /größe\n', 'line 3, data-dir'],
    ['{\n"backup-dir": "/größe"\n}', 'line 2, backup-dir'],
    ['peer-transport-security:\n  allowed-cn: [a, Jörg]', 'line 2, allowed-cn'],
    ['name: n1\nengine\u00a0: memory', 'line 2'],
  ] as const) {
    assert.throws(() => configurationOf(Buffer.from(text, 'latin1')), {
      message: `member.yaml, ${source}: has bytes that are not UTF-8; save the whole file as UTF-8`,
    });
  }
  assert.equal(configurationOf(Buffer.from('data-dir: "/\\ufffd"')).dataDir, '/\ufffd');
});

test('a file that is not YAML because of an invisible character says so', () => {
  for (const [text, cause] of [
    ['socket-options:\n  reuse-port: true\n\treuse-address: true\n', /line 3 is indented with a tab/],
    ['name:\u00a0n1\nengine: memory\n', /line 1 has a no-break space/],
  ] as const) {
    assert.throws(() => configurationOf(Buffer.from(text)), cause);
  }
});

test('an empty file causes a warning', () => {
  const flags = ['--config-file=f'];
  const { warnings } = parseConfiguration({ flags, environment: {}, readFile: () => Buffer.of() });
  assert.deepEqual(warnings, ['f has no options']);
});

test('a comment may be in another character set, but UTF-16 must not follow UTF-8', () => {
  const start = Buffer.from(`# ${'Größe '.repeat(12)}\nname: n1\n`, 'latin1');
  assert.equal(configurationOf(start).name, 'n1');
  const mixed = Buffer.concat([start, Buffer.from('data-dir: /data\r\n', 'utf16le')]);
  assert.throws(() => configurationOf(mixed), /member.yaml: has NUL characters/);
});

test('what an editor has left in a script or in a file of variables is refused by its source', () => {
  for (const [flags, environment, message] of [
    [[], { ETCD_DATA_DIR: '/d\r' }, /ETCD_DATA_DIR: has a carriage return/],
    [['--data-dir=/d\r'], {}, /--data-dir: has a carriage return/],
    [[], { QUORATE_DATA_DIR: '/\ufffd' }, /QUORATE_DATA_DIR: .* invalid bytes/],
    [[], { '\ufeffETCD_DATA_DIR': '/d' }, /ETCD_DATA_DIR: follows a byte order mark/],
    [[], { '\ufeffQUORATE_BACKUP_KEY_FILE': '/key' }, /QUORATE_BACKUP_KEY_FILE: follows a byte order mark/],
  ] as const) {
    assert.throws(() => parseConfiguration({ flags, environment, readFile: assert.fail }), message);
  }
});
