import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfiguration } from './parse-configuration.ts';

const parse = (text: string) =>
  parseConfiguration({ flags: ['--config-file=f'], environment: {}, readFile: () => Buffer.from(text) });

test('a JSON file that is refused because of a comment names the comment', () => {
  assert.throws(() => parse('// a\n{\n"name": "a"\n}'), { message: /^f, line 1: has a \/\/ comment.*$/ });
  for (const [text, cause] of [
    ['// a member\n{"name": "a"}', /f, line 1: has a \/\/ comment/],
    ['{\n"name": "a"// its name\n}', /f, line 2: has a \/\/ comment/],
    ['{\n"snapshot-count": 5// few\n}', /f, line 2: has a \/\/ comment/],
    ['/* a\n member */\n{"name": "a"}', /f, line 1: has a \/\* comment/],
    ['{"listen-client-urls": [\n// local\n"http://127.0.0.1:1"]}', /f, line 2: has a \/\/ comment/],
    ['{"initial-cluster": "a=http://127.0.0.1:2380",\n// x\n"name":"a"}', /f, line 2: has a \/\/ comment/],
  ] as const) {
    assert.throws(() => parse(text), cause);
  }
});

test('a JSON file that is accepted despite a comment gets a warning', () => {
  for (const text of ['{"name": "a", // disk\n"data-dir":"/d"}', '{"data-dir": /* disk */ "/d"}'])
    assert.match(parse(text).warnings.join(), /^f, line 1 has a \/[/*] comment/);
});

test('slashes in values and in comments of YAML are no comments', () => {
  for (const text of [
    '{"data-dir": "//host/a \\" // b /* c */"}',
    '{data-dir: //host/share, listen-client-urls: http://127.0.0.1:1}',
    '{"name": "a" # see // here\n}',
    'data-dir:\n  //host/share',
  ])
    assert.deepEqual(parse(text).warnings, [], text);
});
