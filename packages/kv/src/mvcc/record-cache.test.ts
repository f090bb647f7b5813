import assert from 'node:assert/strict';
import test from 'node:test';
import { RecordCache } from './record-cache.ts';

const recordOf = (bytes: number) => ({ header: new Uint8Array(50), value: new Uint8Array(bytes) });

test('what is read again and again stays, and the rest goes when there is no room', () => {
  const cache = new RecordCache(20_000);
  const read = recordOf(700);
  cache.add(0, read);
  for (let position = 1; position <= 100; position += 1) {
    cache.add(position, recordOf(700));
    assert.equal(cache.get(0), read);
  }
  const kept = Array.from({ length: 101 }, (_, position) => position).filter(
    (each) => cache.get(each) !== undefined,
  );
  assert.ok(kept.length >= 10 && kept.length <= 20, `${kept.length} are kept`);
  assert.equal(cache.get(100)?.value.length, 700);
});

test('a record that takes half of the memory is not kept', () => {
  const cache = new RecordCache(20_000);
  cache.add(1, recordOf(10));
  cache.add(2, recordOf(10_000));
  assert.deepEqual([cache.get(1)?.value.length, cache.get(2)], [10, undefined]);
});
