import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { savedForms } from '@quorate/text/testing';
import { bytesOfKey, type Key } from '../store/key.ts';
import type { Entry } from '../store/key-store.ts';
import { exportedLine, parseExport, readImport, type Wanted } from './export-format.ts';
import { overflowOf, type Quota } from './quotas.ts';
import { changesOf, planWrites } from './write-plan.ts';

const wanted = (key: Key, value: string): Wanted => ({ key, value: bytesOfKey(value) });

describe('exported lines', () => {
  test('have text where it is text, and come back as they were', () => {
    const entries = [wanted('color', 'dark "red"\n'), wanted('\0\xff', '\xfe'), wanted('empty', '')];
    const lines = entries.map(({ key, value }) =>
      exportedLine({ key: btoa(key), value: Buffer.from(value).toString('base64') }),
    );
    assert.equal(lines[0], '{"key":"color","value":"dark \\"red\\"\\n"}\n');
    assert.equal(lines[1], '{"key":{"base64":"AP8="},"value":{"base64":"/g=="}}\n');
    assert.deepEqual(parseExport(lines.join('')), entries);
  });

  test('carry an expiry, and a lease without an end counts as granted', () => {
    const expiry = { endMs: Date.UTC(2030, 0, 1), ttlSeconds: 60, isLeased: false };
    const line = exportedLine({ key: btoa('a') }, expiry);
    assert.equal(line, '{"key":"a","value":"","expiresAt":"2030-01-01T00:00:00.000Z","ttlSeconds":60}\n');
    assert.deepEqual(parseExport(line), [{ ...wanted('a', ''), expiry }]);
    assert.throws(() => parseExport(line.replace('Z', '')), /line 1: expiresAt is not a date/);
    const [output] = parseExport('{"key":"YQ==","mod_revision":2,"lease":"7"}');
    assert.deepEqual(output?.expiry, { endMs: null, ttlSeconds: 3_600, isLeased: true });
  });

  test('may come from the command', () => {
    const output = {
      revision: 5,
      count: 1,
      kvs: [{ key: 'Y29sb3I=', keyText: 'color', value: 'cmVk', valueText: 'red' }],
    };
    assert.deepEqual(parseExport(JSON.stringify(output)), [wanted('color', 'red')]);
    assert.deepEqual(parseExport(JSON.stringify(output.kvs[0])), [wanted('color', 'red')]);
  });

  test('with a fault are refused as a whole', () => {
    const good = '{"key":"a","value":""}\n';
    assert.throws(() => parseExport(`${good}\n{`), /^Error: line 3 is not JSON/);
    assert.throws(() => parseExport(`${good}[]`), /line 2: key is neither a string/);
    assert.throws(() => parseExport('7'), /line 1 is not like/);
    assert.throws(() => parseExport('{"key":"","value":""}'), /line 1: the key is empty/);
    assert.throws(() => parseExport('{"key":{"base64":"?"},"value":""}'), /line 1: key is not valid base64/);
    assert.throws(() => parseExport(good + good), /line 2: the key a is there twice/);
    assert.throws(() => parseExport('\n'), /no keys/);
  });
});

describe('an import', () => {
  const header = '"header":{"cluster_id":14841639068965178418,"member_id":10276657743932975437,"revision":3}';
  const color = '{"key":"Y29sb3I=","create_revision":2,"mod_revision":2,"version":1,"value":"cmVk"}';
  const empty = '{"key":"AP8=","create_revision":3,"mod_revision":3,"version":1}';
  const kvs = `"kvs":[${color},${empty}]`;
  const get = `{${header},${kvs},"count":2}`;
  const expected = [wanted('color', 'red'), wanted('\0\xff', '')];
  const read = (text: string) => readImport(Buffer.from(text));

  test('decodes the answers of etcdctl and of the gateway, also after jq', () => {
    const forms = [
      get,
      get.replaceAll(/:(\d+)/g, ':"$1"'),
      JSON.stringify(JSON.parse(get), null, 2),
      `{${header}}\n{${header},"kvs":[${color}]}{${header},"kvs":[${empty}]}`,
      `[${color},${empty}]`,
      `${color}\n${empty}`,
      `{${header},"kvs":[{"key":"Y29sb3I=","value":"cmVk"},{"key":"AP8=","value":null}]}`,
      `{"result":{"range_response":${get}}}`,
      `{${header},"succeeded":true,"responses":[{"Response":{"ResponseRange":{${kvs}}}}]}`,
      `{${header},"responses":[{"response_put":{}},{"response_range":{${kvs}}}]}`,
    ];
    for (const form of forms)
      assert.deepEqual(read(form), { wanted: expected, warnings: [], isExport: false }, form);
  });

  test('is the same however an editor saves the file', () => {
    const lines = '{"key":"a","value":"}\\"\\\\"}\n{"key":"b","value":"\ufeffx"}\n';
    for (const [form, bytes] of savedForms(lines)) {
      assert.deepEqual(readImport(bytes).wanted, [wanted('a', '}"\\'), wanted('b', '\xef\xbb\xbfx')], form);
    }
    assert.ok(read(lines).isExport);
    assert.throws(
      () => readImport(Buffer.from('{"key":"ä","value":""}', 'latin1')),
      /the file has bytes that are not UTF-8/,
    );
  });

  test('warns of what the file lacks', () => {
    assert.match(read(`{${header},"kvs":[${empty}]}`).warnings.join(), /--keys-only/);
    assert.match(read(`{${header},${kvs},"more":true,"count":3}`).warnings.join(), /with a limit/);
    assert.match(read(color.replace('{', '{"lease":7587869753911325445,')).warnings.join(), /^Leases/);
  });

  test('refuses what is not the content of keys', () => {
    assert.throws(() => read(`{${header}}`), /the file has no keys/);
    assert.throws(() => read('{"revision":3,"count":0,"kvs":[]}'), /the file has no keys/);
    assert.throws(() => read(`{"Header":{},"Events":[{"kv":${color}}]}`), /has changes of keys/);
    assert.throws(
      () => read('{"code":16,"message":"invalid auth token"}'),
      /is an error.*invalid auth token/,
    );
    assert.throws(() => read(color.replace('cmVk', 'red')), /value is not valid base64/);
    assert.throws(() => read(color.replace('{', '{"valueText":"blue",')), /valueText differs/);
    assert.throws(() => read('{"key":"a"}'), /value is neither a string/);
    assert.throws(() => read('{"key":"a","value":12345678901234567890}'), /value is neither a string/);
  });
});

describe('a plan for writes', () => {
  const entry = (key: Key, value: string, modRevision: number): [Key, Entry] => [
    key,
    { ...wanted(key, value), createRevision: 1, version: 1, lease: null, modRevision },
  ];
  const current = new Map([entry('same', 'x', 4), entry('other', 'x', 5)]);
  const all = [wanted('same', 'x'), wanted('other', 'y'), wanted('new', 'z')];

  test('leaves what is as it should be, and overwrites only on demand', () => {
    const careful = planWrites(all, current, false);
    assert.deepEqual([careful.created, careful.differing, careful.same], [1, ['other'], 1]);
    assert.deepEqual(careful.steps, [
      {
        conditions: [{ kind: 'unchanged', key: 'new', modRevision: 0 }],
        changes: [{ kind: 'put', ...wanted('new', 'z'), lease: null }],
      },
    ]);
    const [step] = planWrites(all, current, true).steps;
    assert.deepEqual(step?.conditions[1], { kind: 'unchanged', key: 'other', modRevision: 5 });
  });

  test('exceeds a quota only if it grows the prefix beyond a limit', () => {
    const quota = {
      prefix: '',
      name: '',
      bytes: 11,
      keys: 2,
      maxBytes: null,
      maxKeys: null,
      isCounting: false,
    };
    const overflow = (lines: readonly Wanted[], limits: Partial<Quota>) =>
      overflowOf(planWrites(lines, current, true), [{ ...quota, ...limits }])?.message;
    assert.equal(overflow(all, { maxBytes: 15, maxKeys: 3 }), undefined);
    assert.equal(
      overflow(all, { maxBytes: 14 }),
      '1 new key and 4 B more would exceed the quota of the store',
    );
    assert.match(overflow(all, { prefix: 'n', maxKeys: 2 }) ?? '', /the quota of the prefix "n"$/);
    assert.equal(overflow(all, { prefix: 'o', maxBytes: 0, maxKeys: 0 }), undefined);
    assert.match(
      overflow([wanted('other', 'xyz')], { prefix: 'o', maxBytes: 12 }) ?? '',
      /^0 new keys and 2 B more/,
    );
  });

  test('gives keys the time that is left when their step is made', () => {
    const ending = (key: Key, endMs: number): Wanted => ({
      ...wanted(key, 'x'),
      expiry: { endMs, ttlSeconds: 60, isLeased: false },
    });
    const plan = planWrites(
      [ending('past', 1_000), ending('soon', 5_000), ending('same', 30_000)],
      current,
      true,
      2_000,
    );
    assert.deepEqual([plan.expired, plan.created, plan.differing], [1, 1, ['same']]);
    assert.deepEqual(changesOf(plan.steps[0], 2_000, 8_000), [
      { kind: 'put-with-ttl', ...wanted('same', 'x'), ttlSeconds: 20 },
    ]);
  });

  test('makes a key permanent if its line is, but not a lock that is held', () => {
    const lines = [wanted('same', 'x'), wanted('other', 'y'), wanted('lock/ff', 'x')];
    const leased = new Map(lines.map(({ key }) => [key, { ...entry(key, 'x', 4)[1], lease: '255' }]));
    const { held, steps } = planWrites(lines, leased, true);
    assert.equal(held, 1);
    assert.deepEqual(
      steps[0].changes,
      lines.slice(0, 2).map((line) => ({ kind: 'put', ...line, lease: null })),
    );
  });

  test('has steps that a member accepts', () => {
    const many = Array.from({ length: 300 }, (_, number) => wanted(`k${number}`, ''));
    assert.deepEqual(
      planWrites(many, new Map(), false).steps.map(({ changes }) => changes.length),
      [128, 128, 44],
    );
    const large = ['a', 'b', 'c'].map((key) => wanted(key, 'x'.repeat(600_000)));
    assert.equal(planWrites(large, new Map(), false).steps.length, 3);
    assert.deepEqual(planWrites([], new Map(), false).steps, []);
  });
});
