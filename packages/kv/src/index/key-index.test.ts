import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { KeyVersion } from './key-history.ts';
import { KeyIndex } from './key-index.ts';
import { KeyIndexBuilder } from './key-index-builder.ts';

function versionAt(position: number): KeyVersion {
  return { modRevision: position, createRevision: position, version: 1, position };
}

/** The keys and positions of a range, in the index's order. */
function contentOf(index: KeyIndex, start = '', end: string | null = null): readonly [string, number][] {
  const found: [string, number][] = [];
  index.visitHistories({ start, end }, (key, history) => {
    found.push([key, history.position]);
    return true;
  });
  return found;
}

/** The number of keys in a range, counted in several parts. */
function countOf(index: KeyIndex, start: string, end: string, revision = Infinity): number {
  let sum = 0;
  for (let from: string | null = start; from !== null; ) {
    const { count, next } = index.count({ start: from, end }, revision, 300);
    sum += count;
    from = next;
  }
  return sum;
}

/** The same of a model. */
function sorted(
  model: ReadonlyMap<string, number>,
  start = '',
  end: string | null = null,
): [string, number][] {
  return [...model]
    .filter(([key]) => key >= start && (end === null || key < end))
    .toSorted(([a], [b]) => (a < b ? -1 : 1));
}

test('an index finds keys and ranges like a sorted map', () => {
  const keyArbitrary = fc.integer({ min: 0, max: 3000 }).map((number) => `k${number}`);
  const change = fc.record({ key: keyArbitrary, isDeletion: fc.boolean() });
  const changes = fc.array(change, { maxLength: 8000, size: 'max' });
  fc.assert(
    fc.property(changes, fc.boolean(), keyArbitrary, keyArbitrary, (steps, isBuilt, start, end) => {
      const builder = new KeyIndexBuilder();
      const model = new Map<string, number>();
      if (isBuilt) {
        for (const [number, { key }] of steps.entries()) {
          if (!model.has(key)) assert.ok(builder.add(key, versionAt(number + 1)));
          if (!model.has(key)) model.set(key, number + 1);
        }
      }
      const index = builder.build();
      for (const [number, { key, isDeletion }] of steps.entries()) {
        const isThere = model.has(key);
        assert.equal(index.get(key)?.position, model.get(key));
        if (isDeletion && isThere) {
          index.delete(key);
          model.delete(key);
        } else if (!isDeletion && !isThere) {
          index.insert(key, versionAt(10_000 + number));
          model.set(key, 10_000 + number);
        }
      }
      assert.equal(index.size, model.size);
      assert.deepEqual(contentOf(index), sorted(model));
      assert.deepEqual(contentOf(index, start, end), sorted(model, start, end));
      assert.equal(countOf(index, start, end), sorted(model, start, end).length);
      const after = [...index.entriesAfter(start)].map(([key]) => key);
      assert.deepEqual(
        after,
        sorted(model, `${start}\0`).map(([key]) => key),
      );
    }),
    { numRuns: 30 },
  );
});

test('a key that is added again does not have its old versions', () => {
  const index = new KeyIndex();
  index.insert('a', versionAt(1));
  index.get('a')?.append(2, 1, 2, 2);
  index.delete('a');
  index.insert('b', versionAt(3));
  assert.equal(index.get('a'), undefined);
  assert.equal(index.get('b')?.at(2), null);
  assert.equal(index.get('b')?.at(3)?.position, 3);
});

test('only keys that existed at a revision are counted', () => {
  const index = new KeyIndex();
  for (const [number, key] of ['a', 'b', 'c', 'd'].entries()) index.insert(key, versionAt(number + 1));
  index.get('b')?.append(5, 0, 0, 5);
  const counts = [0, 1, 2, 3, 4, 5].map((revision) => countOf(index, 'a', 'z', revision));
  assert.deepEqual(counts, [0, 1, 2, 3, 4, 3]);
  const costs = [0, 3, 5].map((revision) => index.count({ start: 'a', end: null }, revision, 9).cost);
  assert.deepEqual(costs, [4, 2.25, 0.5]);
});

test('a visit ends at the key that was refused', () => {
  const index = new KeyIndex();
  for (const key of ['c', 'a', 'b']) index.insert(key, versionAt(1));
  const seen: string[] = [];
  const stoppedAt = index.visitHistories({ start: '', end: null }, (key) => seen.push(key) < 2);
  assert.deepEqual([seen, stoppedAt], [['a', 'b'], 'b']);
});

test('keys of any bytes and lengths are in order, also if they begin alike and their rows are used again', () => {
  const piece = fc.constantFrom('\0', 'a', 'b', '\x80', '\xff', 'a'.repeat(40), 'a'.repeat(1100));
  const keyArbitrary = fc.string({ unit: piece, minLength: 1, maxLength: 5 });
  fc.assert(
    fc.property(fc.array(keyArbitrary, { maxLength: 1500, size: 'max' }), keyArbitrary, (keys, bound) => {
      const index = new KeyIndex();
      const model = new Map<string, number>();
      for (const [position, key] of keys.entries()) {
        assert.equal(index.get(key)?.position, model.get(key));
        if (model.delete(key)) {
          index.delete(key);
        } else {
          index.insert(key, versionAt(position));
          model.set(key, position);
        }
      }
      assert.deepEqual(contentOf(index, '', bound), sorted(model, '', bound));
      assert.deepEqual(contentOf(index, bound), sorted(model, bound));
    }),
    { numRuns: 20 },
  );
});
