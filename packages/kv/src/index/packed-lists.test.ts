import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { PackedLists, partRows } from './packed-lists.ts';

function newLists(): PackedLists<Float64Array> {
  return new PackedLists((length) => new Float64Array(length));
}

test('lists keep their items while they grow, shrink and move between arrays', () => {
  const step = fc.record({
    row: fc.oneof(fc.nat(8), fc.constant(partRows - 1)),
    count: fc.oneof(fc.nat(8), fc.nat(200)),
    isDropping: fc.boolean(),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
      const lists = newLists();
      const model = new Map<number, number[]>();
      let next = 1;
      for (const { row, count, isDropping } of steps) {
        const items = model.get(row) ?? [];
        model.set(row, items);
        if (isDropping) {
          lists.dropBefore(row, lists.startOf(row) + items.splice(0, count).length);
        } else {
          const added = Array.from({ length: count }, () => next++);
          const at = lists.extend(row, count);
          lists.itemsOf(row).set(added, at);
          items.push(...added);
        }
        for (const [each, expected] of model) {
          const found = lists.itemsOf(each).subarray(lists.startOf(each), lists.endOf(each));
          assert.deepEqual(found, new Float64Array(expected));
        }
      }
    }),
  );
});

test('the memory of dropped items is given back', () => {
  const lists = newLists();
  const rows = Array.from({ length: partRows }, (_, row) => row);
  const bytes = (): number =>
    [...new Set(rows.map((row) => lists.itemsOf(row)))].reduce((sum, items) => sum + items.byteLength, 0);
  for (const row of rows) lists.extend(row, row % 2 === 0 ? 100 : 1000);
  assert.ok(bytes() > 4_000_000);
  for (const row of rows) lists.dropBefore(row, lists.endOf(row));
  assert.ok(bytes() <= 4096, `${bytes()} bytes`);
});
