import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toBytes } from '../key-range.ts';
import { hashOf, KeyTable, noRow } from './key-table.ts';

test('a table that outgrows its single shard keeps the rows of its keys', () => {
  // With a reach of one slot, many keys are in the overflow.
  for (const table of [new KeyTable(), new KeyTable(1)]) {
    const rows = new Map<string, number>();
    for (let number = 0; number < 20_000; number += 1) {
      rows.set(`key/${number}`, table.add(`key/${number}`));
      if (number % 3 !== 2) continue;
      const removed = `key/${number - 1}`;
      assert.equal(table.remove(removed), rows.get(removed));
      rows.set(`key/${number}`, rows.get(removed) ?? noRow);
      rows.set(removed, noRow);
    }
    for (const [key, row] of rows) {
      assert.equal(table.find(key), row, key);
      assert.equal(table.find(toBytes(key)), row, key);
    }
  }
});

test('a table that shrinks has its keys in the first rows', () => {
  for (const table of [new KeyTable(), new KeyTable(1)]) {
    const keys = Array.from({ length: 9000 }, (_, number) => `key/${number}`);
    for (const key of keys) table.add(key);
    for (const key of keys) if (!key.endsWith('77')) table.remove(key);
    const left = Array.from({ length: table.size }, (_, row) => table.keyOf(row));
    assert.deepEqual(new Set(left), new Set(keys.filter((key) => key.endsWith('77'))));
    for (const key of keys) assert.equal(table.find(key), left.indexOf(key));
  }
});

test('keys with the same hash are told apart, as strings and as bytes', () => {
  for (const [one, other] of [
    ['k1k6eh7q', 'k12j9xe8'],
    ['k16lzg0f', 'k8lq18f'],
  ] as const) {
    assert.equal(hashOf(one), hashOf(toBytes(other)));
    const table = new KeyTable();
    table.add(one);
    assert.deepEqual([table.find(other), table.find(toBytes(other))], [noRow, noRow]);
    const row = table.add(other);
    assert.deepEqual([table.find(other), table.find(toBytes(other))], [row, row]);
  }
});
