import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { HistoryTable } from '../index/key-history.ts';
import { KeyIndex } from '../index/key-index.ts';
import { KeyOrder } from '../index/key-order.ts';
import { KeyTable } from '../index/key-table.ts';
import type { Key, KeyRange } from '../key-range.ts';
import { LeaseTable } from '../leases/lease-table.ts';
import { VersionedMap } from '../mvcc/versioned-map.ts';
import { readAtOnce } from '../sliced-read.ts';
import { bytes } from '../testing/store-driver.ts';
import { ChangeLog } from './change-log.ts';

function mapWithSmallBlocks(): VersionedMap {
  const keys = new KeyTable();
  const histories = new HistoryTable();
  const order = new KeyOrder(keys, histories, { blockMaxRows: 4, groupBlocks: 2 });
  const state = { revision: 1, compactedRevision: 0, nextPosition: 1 };
  return new VersionedMap(
    new MemoryEngine(),
    new KeyIndex(keys, histories, order),
    new LeaseTable(),
    state,
    0,
  );
}

const key = fc.integer({ min: 10, max: 50 }).map(String);
const range: fc.Arbitrary<KeyRange> = fc.record({ start: key, end: fc.option(key) });
const write = fc.oneof(fc.uniqueArray(key, { minLength: 1 }), range);

test('the index finds the same changes as a scan, also with small blocks', () => {
  fc.assert(
    fc.property(
      fc.array(write, { maxLength: 30, size: 'max' }),
      fc.array(range, { minLength: 1, maxLength: 3 }),
      fc.integer({ min: 1, max: 20 }),
      fc.integer({ min: 1, max: 300 }),
      (writes, ranges, from, maxCost) => {
        const map = mapWithSmallBlocks();
        for (const each of writes) {
          if (Array.isArray(each)) for (const name of each) map.put(bytes(name), bytes(''), 0n);
          else readAtOnce(map.delete(each, () => undefined));
          map.endStep();
        }
        const log = new ChangeLog(map, 3);
        const isWatched = (name: Key): boolean =>
          ranges.some(({ start, end }) => name >= start && (end === null || name < end));
        const expected = [...log.runsFrom(log.locate(from))]
          .flatMap((run) => run.changes.map((change, at) => ({ change, position: run.position + at })))
          .filter(({ change }) => isWatched(change.key))
          .map(({ position }) => position);
        const found = readAtOnce(log.find(ranges, from, Infinity));
        assert.ok(found !== null);
        const runs = [...log.runsAt(found.positions)];
        assert.deepEqual(
          runs.flatMap((run) => run.changes.map((_, at) => run.position + at)),
          expected,
        );
        const limited = readAtOnce(log.find(ranges, from, maxCost));
        if (limited === null) return;
        assert.deepEqual(limited, found, 'a limit never shortens the result');
        assert.ok(limited.positions.length < maxCost);
      },
    ),
    { numRuns: 200 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1) },
  );
});
