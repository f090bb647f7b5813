import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import type { KeyVersion } from './key-history.ts';
import { KeyIndex, latestRevision } from './key-index.ts';
import { KeyIndexBuilder } from './key-index-builder.ts';

function versionAt(position: number): KeyVersion {
  return { modRevision: position, createRevision: position, version: 1, position };
}

/** Puts or deletes a key. */
function write(index: KeyIndex, key: string, revision: number, exists: boolean): void {
  const added = exists ? versionAt(revision) : { ...versionAt(revision), createRevision: 0, version: 0 };
  const history = index.get(key);
  if (history === undefined) index.insert(key, added);
  else index.append(history, added);
}

/** The keys that a read at a revision looks at. */
function visitedAt(index: KeyIndex, revision: number, start = '', end: string | null = null): string[] {
  const keys: string[] = [];
  index.visitHistories({ start, end }, (key) => keys.push(key) > 0, revision);
  return keys;
}

function keyOf(number: number): string {
  return `${100_000 + number}`;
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
function countOf(index: KeyIndex, start: string, end: string, revision = latestRevision): number {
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
  write(index, 'b', 5, false);
  const counts = [0, 1, 2, 3, 4, 5].map((revision) => countOf(index, 'a', 'z', revision));
  assert.deepEqual(counts, [0, 1, 2, 3, 4, 3]);
  const costs = [0, 3, 5].map((revision) => index.count({ start: 'a', end: null }, revision, 9).cost);
  assert.deepEqual(costs, [4, 2.25, 0.375]);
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

test('reads skip deleted keys, and find each key that appears among them', () => {
  const index = new KeyIndex();
  for (let number = 0; number < 50_000; number++) write(index, keyOf(number), 1, number % 49_000 === 7);
  const existing = [keyOf(7), keyOf(49_007)];
  assert.deepEqual(visitedAt(index, 1), existing);
  assert.deepEqual(index.count({ start: '', end: null }, 1, 1), { count: 2, cost: 0.25, next: null });
  assert.equal(index.sizeOf({ start: '', end: null }, Infinity), 2);
  // New keys split blocks, which moves all later ones within their groups.
  for (let number = 100, revision = 2; number < 49_000; number += 499, revision += 2) {
    const key = number % 2 === 0 ? keyOf(number) : `${keyOf(number)}/new`;
    write(index, key, revision, true);
    assert.deepEqual(visitedAt(index, revision), existing.toSpliced(1, 0, key));
    write(index, key, revision + 1, false);
    assert.deepEqual(visitedAt(index, revision + 1), existing);
    const behind = visitedAt(index, revision);
    assert.ok(behind.includes(key) && behind.length < 12);
  }
});

test('each revision has its keys while runs of keys are put, deleted and removed', () => {
  const run = fc.record({
    action: fc.constantFrom('put', 'delete', 'remove'),
    first: fc.nat(1000),
    length: fc.nat(1000),
    stride: fc.constantFrom(1, 1, 2, 97),
    age: fc.nat(3),
  });
  fc.assert(
    fc.property(fc.array(run, { minLength: 20, maxLength: 20 }), (runs) => {
      const index = new KeyIndex();
      const model = new Map<string, { revision: number; exists: boolean }[]>();
      for (const [step, { action, first, length, stride, age }] of runs.entries()) {
        const added = { revision: step + 4, exists: action === 'put' };
        for (let number = first; number < first + length; number += stride) {
          const key = keyOf(number);
          if (action !== 'remove') {
            write(index, key, added.revision, added.exists);
            model.set(key, [...(model.get(key) ?? []), added]);
          } else if (model.delete(key)) index.delete(key);
        }
        const [start, end, read] = [keyOf(length), keyOf(length + 900), added.revision - age];
        const expected = [...model.keys()]
          .filter((key) => key >= start && key < end)
          .filter((key) => model.get(key)?.findLast(({ revision }) => revision <= read)?.exists === true)
          .toSorted();
        const found = visitedAt(index, read, start, end).filter(
          (key) => age === 0 || index.get(key)?.at(read) !== null,
        );
        assert.deepEqual(found, expected);
        assert.equal(countOf(index, start, end, read), expected.length);
      }
      assert.equal(index.versions, [...model.values()].flat().length);
    }),
    { numRuns: 15 },
  );
});

test('the keys that outlive a burst keep their short and long histories', () => {
  const index = new KeyIndex();
  const versionsOf = (number: number): number => (number % 100 === 0 ? 1 + number / 100 : 1);
  for (let number = 0; number < 13_000; number++) {
    for (let revision = 1; revision <= versionsOf(number); revision++)
      write(index, keyOf(number), number + revision, true);
  }
  for (let number = 0; number < 13_000; number++) if (number % 100 !== 0) index.delete(keyOf(number));
  assert.deepEqual([index.size, index.versions], [130, (130 * 131) / 2]);
  for (let number = 0; number < 13_000; number += 100) {
    const newest = number + versionsOf(number) + 1;
    write(index, keyOf(number), newest, true);
    for (let revision = number + 1; revision <= newest; revision++) {
      assert.equal(index.get(keyOf(number))?.at(revision)?.position, revision);
    }
  }
});

test('histories keep numbers beyond 32 bits, also when they move to a part that has none or from one', () => {
  const small = Array.from({ length: 100 }, (_, at) => at + 2);
  const large = [2 ** 32 - 1, 2 ** 32, 2 ** 52, 2 ** 52 + 1];
  for (const first of [1, 5000]) {
    const index = new KeyIndex();
    const writeAll = (number: number, revisions: readonly number[]): void => {
      for (const revision of revisions) write(index, keyOf(number), revision, true);
    };
    for (let number = 0; number <= 5000; number++) writeAll(number, [1]);
    writeAll(5001 - first, small);
    writeAll(first, [...small, ...large]);
    index.delete(keyOf(0));
    writeAll(5001 - first, large);
    for (const revision of [1, ...small, ...large]) {
      for (const key of [keyOf(1), keyOf(5000)])
        assert.deepEqual(index.get(key)?.before(revision + 1), versionAt(revision));
    }
  }
});
