import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { anyCharacter } from '@quorate/protocol/testing';
import { SortedRuns } from './sorted-runs.ts';

/** All keys in the order of the result. */
function sorted(keys: readonly string[]): readonly string[] {
  const keyOf = (row: number): string => keys[row] as string;
  const runs = new SortedRuns({ keyOf });
  for (const [row, key] of keys.entries()) runs.add(key, row);
  const found: string[] = [];
  for (const slice of runs.slices()) {
    assert.ok(slice.length > 0 && slice.length <= 4096);
    found.push(...slice.map(keyOf));
  }
  return found;
}

function numbers(count: number, of: (number: number) => number): string[] {
  return Array.from({ length: count }, (_, number) => String(of(number)).padStart(8, '0'));
}

test('keys are sorted for any order of addition', () => {
  fc.assert(
    fc.property(fc.uniqueArray(fc.string({ maxLength: 4, unit: anyCharacter })), (keys) => {
      assert.deepEqual(sorted(keys), keys.toSorted(byCodeUnits));
    }),
  );
});

test('many runs are merged to one', () => {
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

test('without keys there are no slices', () => {
  assert.deepEqual(sorted([]), []);
});

function byCodeUnits(a: string, b: string): number {
  return a < b ? -1 : 1;
}
