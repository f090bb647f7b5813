import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatRecord, parseRecord } from './record.ts';
import { rowWith } from './testing/made-up-counts.ts';

const counts = {
  put: rowWith({ 'raft/log.ts:append': 2.5, 'kv/store.ts:#apply': 3 }),
  'etcd-put': rowWith({ 'raft/log.ts:append': 1 }),
};

test('the record has a line for each row, and then one for each function in the order of their names', () => {
  assert.deepEqual(formatRecord(counts).split('\n').slice(2), [
    'total put=100/5.5/100',
    'total etcd-put=100/1/100',
    '',
    'kv/store.ts:#apply put=0/3/0',
    'raft/log.ts:append put=0/2.5/0 etcd-put=0/1/0',
    '',
  ]);
});

test('a record is read as it was written', () => {
  assert.deepEqual(parseRecord(formatRecord(counts)), counts);
});

test('a malformed line is refused with its number', () => {
  for (const line of [
    '=======',
    '<<<<<<< HEAD',
    'total get=1/2',
    'total get=1.2.3/2/3',
    'a.ts:f get=1/2/3',
  ]) {
    assert.throws(() => parseRecord(`total put=1/2/3\n${line}\n`), /line 2 of the record is malformed/, line);
  }
});
