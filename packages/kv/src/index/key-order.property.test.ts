import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { decodePart, PartWriter } from '../index-checkpoint/checkpoint-part.ts';
import { type Direction, type Key, type KeyRange, partFrom } from '../key-range.ts';
import { LeaseTable } from '../leases/lease-table.ts';
import { IndexLoader } from './index-loader.ts';
import { HistoryTable, type KeyHistory } from './key-history.ts';
import { KeyIndex } from './key-index.ts';
import { type BlockSizes, KeyOrder } from './key-order.ts';
import { KeyTable } from './key-table.ts';

const runs = 75 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);

/** Each odd key is the direct successor of the key before it. */
function keyOf(number: number): Key {
  return `${100 + (number >> 1)}${number % 2 === 1 ? '\0' : ''}`;
}

const changes = fc.record({
  exists: fc.boolean(),
  first: fc.nat(60),
  length: fc.oneof(fc.constant(1), fc.nat(60)),
  stride: fc.constantFrom(1, 1, 2, 7),
});
type Change = typeof changes extends fc.Arbitrary<infer Value> ? Value : never;

const steps = fc.record({
  change: changes,
  upkeep: fc.constantFrom('none', 'none', 'none', 'compact', 'reload'),
  age: fc.nat(4),
  range: fc.record({
    start: fc.oneof(fc.constant(''), fc.nat(80).map(keyOf)),
    end: fc.oneof(fc.constant(null), fc.nat(120).map(keyOf)),
  }),
  sliceKeys: fc.integer({ min: 1, max: 30 }),
  meanwhile: fc.array(changes, { maxLength: 3 }),
});

/** An index with small blocks, and as its model the set of keys at each revision. */
class ModelledIndex {
  index: KeyIndex;
  compactedRevision = 1;
  readonly #sizes: BlockSizes;
  readonly #keysByRevision: ReadonlySet<Key>[] = [new Set(), new Set()];

  constructor(sizes: BlockSizes) {
    const [keys, histories] = [new KeyTable(), new HistoryTable()];
    this.index = new KeyIndex(keys, histories, new KeyOrder(keys, histories, sizes));
    this.#sizes = sizes;
  }

  get revision(): number {
    return this.#keysByRevision.length - 1;
  }

  expected({ start, end }: KeyRange, revision: number): Key[] {
    const keys = [...(this.#keysByRevision[revision] as ReadonlySet<Key>)];
    return keys.filter((key) => key >= start && (end === null || key < end)).toSorted();
  }

  write({ exists, first, length, stride }: Change): void {
    const keys = new Set(this.#keysByRevision.at(-1));
    const modRevision = this.#keysByRevision.push(keys) - 1;
    const version = exists ? 1 : 0;
    const added = { modRevision, createRevision: version * modRevision, version, position: modRevision };
    for (let number = first; number < first + length; number += stride) {
      const key = keyOf(number);
      if (exists) keys.add(key);
      else if (!keys.delete(key)) continue;
      const history = this.index.get(key);
      if (history === undefined) this.index.insert(key, added);
      else this.index.append(history, added);
    }
  }

  compact(revision: number): void {
    this.compactedRevision = revision;
    for (const key of Array.from(this.index.entriesAfter(null), ([each]) => each)) {
      if (this.index.get(key)?.compact(revision, Infinity, () => undefined) === 'gone')
        this.index.delete(key);
    }
  }

  reload(): void {
    const [part, loader] = [new PartWriter(Infinity, 2000), new IndexLoader()];
    for (const [key, history] of this.index.entriesAfter(null)) part.add(key, 0n, history, 0);
    assert(!part.isFull, 'one part has all versions');
    decodePart(part.finish(0).bytes, loader, new LeaseTable());
    this.index = loader.finish().build(this.#sizes);
  }
}

/** Reads a part of a range, and returns the first key that it has left out. */
type Slice = (index: KeyIndex, rest: KeyRange, revision: number, sliceKeys: number) => Key | null;

/** After each step of random histories, `check` gets the model's keys and a function that reads the same range in slices. */
function checkReads(
  check: (read: (direction: Direction, slice: Slice) => void, expected: Key[]) => void,
): void {
  const sizes = fc.record({ blockMaxRows: fc.constantFrom(2, 4, 8), groupBlocks: fc.constantFrom(2, 3) });
  fc.assert(
    fc.property(sizes, fc.array(steps, { minLength: 12, maxLength: 12 }), (blockSizes, history) => {
      const subject = new ModelledIndex(blockSizes);
      for (const { change, upkeep, age, range, sliceKeys, meanwhile } of history) {
        subject.write(change);
        const revision = Math.max(subject.compactedRevision, subject.revision - age);
        if (upkeep === 'compact') subject.compact(revision);
        if (upkeep === 'reload') subject.reload();
        const read = (direction: Direction, slice: Slice): void => {
          for (let rest = range, pauses = 0; ; pauses++) {
            const next = slice(subject.index, rest, revision, sliceKeys);
            if (next === null) return;
            rest = partFrom(range, next, direction);
            if (pauses < meanwhile.length) subject.write(meanwhile[pauses] as Change);
          }
        };
        check(read, subject.expected(range, revision));
      }
    }),
    { numRuns: runs },
  );
}

test('a count by blocks and a count by rows agree with the model, with writes between their slices', () => {
  checkReads((read, expected) => {
    for (const isByBlocks of [true, false]) {
      let sum = 0;
      read(1, (index, rest, revision, sliceKeys) => {
        const { count, next } = index.count(rest, revision, sliceKeys / 4, isByBlocks);
        sum += count;
        return next;
      });
      assert.equal(sum, expected.length);
    }
  });
});

test('walks in both directions agree with the model, with writes between their slices', () => {
  checkReads((read, expected) => {
    for (const direction of [-1, 1] as const) {
      const found: Key[] = [];
      read(direction, (index, rest, revision, sliceKeys) => {
        let visits = 0;
        const visit = (key: Key, history: KeyHistory): boolean => {
          if (visits++ === sliceKeys) return false;
          if (history.at(revision) !== null) found.push(key);
          return true;
        };
        return index.visitHistories(rest, visit, revision, direction);
      });
      assert.deepEqual(found, direction === 1 ? expected : expected.toReversed());
    }
  });
});
