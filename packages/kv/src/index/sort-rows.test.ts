import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { readAtOnce } from '../sliced-read.ts';
import { KeyTable } from './key-table.ts';
import { sortRows } from './sort-rows.ts';

/** Counts how often a key is looked at. */
class CountingTable extends KeyTable {
  looks = 0;

  override byteOf(row: number, index: number): number {
    this.looks += 1;
    return super.byteOf(row, index);
  }

  override commonBytes(row: number, other: number, equalBytes: number, maxBytes: number): number {
    this.looks += 1;
    return super.commonBytes(row, other, equalBytes, maxBytes);
  }
}

function tableOf(keys: readonly string[]): CountingTable {
  const table = new CountingTable();
  for (const key of keys) table.add(key);
  return table;
}

/** All keys in the order of the result. */
function sorted(keys: readonly string[]): readonly string[] {
  return Array.from(readAtOnce(sortRows(tableOf(keys))), (row) => keys[row] as string);
}

function numbers(count: number, of: (number: number) => number): string[] {
  return Array.from({ length: count }, (_, number) => String(of(number)).padStart(8, '0'));
}

test('keys are sorted for any order of addition', () => {
  const unit = fc.nat(255).map((byte) => String.fromCharCode(byte));
  fc.assert(
    fc.property(fc.uniqueArray(fc.string({ maxLength: 4, unit })), (keys) => {
      assert.deepEqual(sorted(keys), keys.toSorted(byCodeUnits));
    }),
  );
});

test('keys are sorted that are prefixes of each other, or have long parts in common', () => {
  const unit = fc.constantFrom('\0', '\xff', 'a', 'a'.repeat(127), 'a'.repeat(1100));
  const key = fc.array(unit, { maxLength: 5 }).map((parts) => parts.join(''));
  fc.assert(
    fc.property(fc.uniqueArray(key, { size: 'medium' }), (keys) => {
      assert.deepEqual(sorted(keys), keys.toSorted(byCodeUnits));
    }),
  );
});

test('a key is looked at once for a common prefix and about once for each other byte, in bounded slices', () => {
  const keys = numbers(100_000, (number) => (number * 7919) % 100_000);
  const table = tableOf(keys.map((key) => `/registry/pods/default/${key}`));
  const steps = sortRows(table);
  for (let isDone = false; !isDone; ) {
    const before = table.looks;
    isDone = steps.next().done === true;
    assert.ok(table.looks - before <= 50_000, `${table.looks - before} looks in one slice`);
  }
  assert.ok(table.looks < 8 * keys.length, `${table.looks} looks`);
});

test('many keys are sorted', () => {
  const orders: readonly ((number: number) => number)[] = [
    (number) => number,
    (number) => 50_000 - number,
    (number) => (number * 7919) % 50_021,
    // Three ascending sequences by turns.
    (number) => (number % 3) * 1_000_000 + number,
    // The largest key is the first.
    (number) => (number === 0 ? 99_999_999 : number),
  ];
  for (const order of orders) {
    const keys = numbers(50_000, order);
    assert.deepEqual(sorted(keys), keys.toSorted(byCodeUnits));
  }
});

test('without keys there are no rows', () => {
  assert.deepEqual(sorted([]), []);
});

function byCodeUnits(a: string, b: string): number {
  return a < b ? -1 : 1;
}
