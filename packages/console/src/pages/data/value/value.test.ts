import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { KeyValue, PutRequest } from '@quorate/protocol';
import { differenceOf } from './difference.ts';
import { hexDump, hexLines, parseHex } from './hex.ts';
import { type Field, parseKubernetes, parseMessage } from './protobuf.ts';
import { formatJson, formatsOf, jsonFault } from './value-format.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

describe('the format of a value', () => {
  test('is guessed, and others can be chosen', () => {
    assert.deepEqual(formatsOf(bytes('{"a": 1}')), ['json', 'text', 'hex']);
    assert.deepEqual(formatsOf(bytes('{"a": 1')), ['text', 'hex']);
    assert.deepEqual(formatsOf(bytes('12')), ['text', 'hex']);
    assert.deepEqual(formatsOf(bytes('')), ['text', 'hex']);
    assert.deepEqual(formatsOf(bytes('👩‍🚀\r\n')), ['text', 'hex']);
    assert.deepEqual(formatsOf(Uint8Array.of(0xff, 0xfe)), ['hex']);
    assert.deepEqual(formatsOf(Uint8Array.of(8, 1)), ['protobuf', 'hex']);
  });

  test('indenting changes only the space between tokens', () => {
    const text = String.raw`{"2":1.0,"1":[],"a":"\u0041\/ ,:{\"\\","a":{"__proto__":1e400}}`;
    assert.equal(formatJson(text)?.replaceAll(/\n */g, '').replaceAll('": ', '":'), text);
    const usual = { a: [1, { b: null }, [], {}], c: 'x y' };
    assert.equal(formatJson(` ${JSON.stringify(usual, null, '\t')}\n`), JSON.stringify(usual, null, 2));
    assert.equal(formatJson('{"a":}'), null);
    assert.notEqual(formatJson(JSON.stringify(['"'.repeat(700_000)])), null);
  });

  test('JSON keeps large numbers, and a fault is explained', () => {
    assert.equal(formatJson('{"id":12345678901234567890}'), '{\n  "id": 12345678901234567890\n}');
    assert.match(jsonFault('{"a": }') ?? '', /Unexpected/);
    assert.equal(jsonFault('{}'), null);
  });
});

describe('protobuf without a schema', () => {
  const flat = (fields: readonly Field[] | null): unknown[] =>
    (fields ?? []).map(({ number, type, value }) => [
      number,
      type,
      type === 'message' ? flat(value as readonly Field[]) : value,
    ]);

  test('shows numbers, text, bytes and messages', () => {
    const entry = KeyValue.create({ key: bytes('name'), modRevision: 300, value: Uint8Array.of(0xff) });
    assert.deepEqual(flat(parseMessage(KeyValue.encode(entry).finish())), [
      [1, 'text', 'name'],
      [3, 'varint', 300n],
      [5, 'bytes', Uint8Array.of(0xff)],
    ]);
    assert.deepEqual(flat(parseMessage(parseHex('0a 02 08 01  15 01000000  19 0200000000000000'))), [
      [1, 'message', [[1, 'varint', 1n]]],
      [2, '32-bit', 1n],
      [3, '64-bit', 2n],
    ]);
  });

  test('refuses other bytes', () => {
    for (const hex of ['00', '0a05', '0f', '08', `08${'ff'.repeat(10)}01`]) {
      assert.equal(parseMessage(parseHex(hex)), null, hex);
    }
    const put = PutRequest.encode(PutRequest.create({ key: bytes('k'), value: bytes('value') })).finish();
    assert.equal(parseMessage(put.subarray(0, -1)), null);
  });

  test('Kubernetes says what an object is', () => {
    const field = (number: number, content: string): string =>
      String.fromCharCode(number * 8 + 2, content.length) + content;
    const metadata = field(1, field(1, 'web-1') + field(3, 'shop'));
    const pod = `k8s\0${field(1, field(1, 'v1') + field(2, 'Pod'))}${field(2, metadata)}`;
    const { fields, ...facts } = parseKubernetes(bytes(pod)) ?? assert.fail('it is none');
    assert.deepEqual(facts, { apiVersion: 'v1', kind: 'Pod', namespace: 'shop', name: 'web-1' });
    assert.equal(fields.length, 1);
    assert.equal(parseKubernetes(bytes('k8s')), null);
    assert.equal(parseKubernetes(bytes('k8s\0{}')), null);
  });
});

test('hexadecimal lines can be edited and read back', () => {
  const all = Uint8Array.from({ length: 40 }, (_, byte) => byte + 50);
  assert.deepEqual(parseHex(hexLines(all)), all);
  assert.equal(hexDump(bytes('k8s\0')).replaceAll(/ +/g, ' '), '000000 6b 38 73 00 k8s·');
  assert.throws(() => parseHex('0g'), /"g" is not a hexadecimal digit/);
  assert.throws(() => parseHex('012'), /only one digit/);
});

describe('a difference', () => {
  const shown = (before: string, after: string): string[] =>
    differenceOf(bytes(before), bytes(after)).lines.map((line) =>
      line.kind === 'skipped'
        ? `(${line.count})`
        : `${{ same: ' ', removed: '-', added: '+' }[line.kind]}${line.text}`,
    );

  test('shows what changed with some lines around it', () => {
    const before = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'].join('\n');
    assert.deepEqual(shown(before, before.replace('g', 'G')), ['(3)', ' d', ' e', ' f', '-g', '+G', ' h']);
    assert.deepEqual(shown('', 'new'), ['+new']);
  });

  test('compares JSON by its content, unless only spaces have changed', () => {
    assert.deepEqual(shown('{"a":1,"b":2}', '{"a":1,"b":3}'), [
      ' {',
      '   "a": 1,',
      '-  "b": 2',
      '+  "b": 3',
      ' }',
    ]);
    assert.deepEqual(shown('{"a":1}', '{"a": 1}'), ['-{"a":1}', '+{"a": 1}']);
  });

  test('of other bytes is in hexadecimal, and of very different values it is quick', () => {
    const difference = differenceOf(Uint8Array.of(0), Uint8Array.of(1));
    assert.deepEqual(difference, {
      of: 'hex',
      lines: [
        { kind: 'removed', text: '00' },
        { kind: 'added', text: '01' },
      ],
    });
    const lines = (start: number): string =>
      Array.from({ length: 9000 }, (_, line) => start + line * 2).join('\n');
    assert.equal(shown(lines(0), lines(1)).length, 18_000);
  });
});
