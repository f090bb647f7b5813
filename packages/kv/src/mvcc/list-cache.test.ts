import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import fc from 'fast-check';
import type { StoredRecord } from '../engine/engine.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { KeyIndex } from '../index/key-index.ts';
import { LeaseTable } from '../leases/lease-table.ts';
import { ListCache } from './list-cache.ts';
import { encodeHeader } from './record.ts';
import { initialState } from '../store-state.ts';
import { VersionedMap } from './versioned-map.ts';

const bufferBytes = 64 * 1024;

function recordOf(position: number, valueBytes: number): StoredRecord {
  return {
    header: new Uint8Array((position % 300) + 1).fill(position),
    value: new Uint8Array(valueBytes).fill(position + 1),
  };
}

describe('the cache for lists', () => {
  test('forgets the entries of a buffer that it has replaced for a damaged record', () => {
    const recordAt = (revision: number): StoredRecord => ({
      header: encodeHeader(
        { modRevision: revision, createRevision: revision, version: 1, lease: 0n },
        Buffer.from('k'),
      ),
      value: new Uint8Array(15_000),
    });
    const cache = new ListCache(2 * bufferBytes);
    for (let position = 1; position <= 8; position += 1) cache.addEntry(position, recordAt(position));
    assert.equal(cache.has(1), true);
    const damaged = recordAt(9);
    damaged.header[0] = 4;
    cache.addEntry(9, damaged);
    assert.deepEqual(
      [1, 5, 9].map((position) => cache.has(position)),
      [false, true, false],
    );
  });

  test('is emptied by a compaction, and answers keep their records', () => {
    const engine = Object.defineProperty(new MemoryEngine(), 'isPersistent', { value: true });
    const map = new VersionedMap(engine, new KeyIndex(), new LeaseTable(), initialState, 64 * 1024 * 1024);
    map.listed.add(1, recordOf(1, 100));
    const answered = map.listed.get(1);
    map.compact(1);
    assert.equal(map.listed.get(1), undefined);
    map.listed.add(2, recordOf(2, 100));
    assert.deepEqual([map.listed.get(1), map.listed.get(2)], [undefined, recordOf(2, 100)]);
    assert.deepEqual(answered, recordOf(1, 100));
  });

  test('returns only what was added, and the latest of it always', () => {
    const positions = fc.integer({ min: 0, max: 2_000_000 });
    const adds = fc.array(fc.tuple(positions, fc.integer({ min: 0, max: 20_000 })), { maxLength: 200 });
    fc.assert(
      fc.property(adds, (records) => {
        const cache = new ListCache(4 * bufferBytes);
        const added = new Map<number, StoredRecord>();
        for (const [position, valueBytes] of records) {
          if (added.has(position)) continue;
          const record = recordOf(position, valueBytes);
          added.set(position, record);
          cache.add(position, record);
          const found = cache.get(position);
          if (valueBytes < 16_000) assert.deepEqual(found, record);
          else if (found !== undefined) assert.deepEqual(found, record);
        }
        for (const [position, record] of added) {
          const found = cache.get(position);
          if (found !== undefined) assert.deepEqual(found, record);
        }
      }),
    );
  });

  test('keeps about as much as it may, the newest records', () => {
    const cache = new ListCache(8 * bufferBytes);
    for (let position = 1; position <= 1000; position += 1) cache.add(position, recordOf(position, 3000));
    const kept = Array.from({ length: 1000 }, (_, index) => index + 1).filter((each) => cache.get(each));
    assert.ok(kept.length > 130 && kept.length <= 175, `${kept.length} records are kept`);
    assert.equal(kept[0], 1001 - kept.length);
  });

  test('does not change a record that somebody still has', () => {
    const cache = new ListCache(bufferBytes);
    cache.add(1, recordOf(1, 1000));
    const held = cache.get(1);
    for (let position = 2; position <= 1000; position += 1) cache.add(position, recordOf(position, 1000));
    assert.equal(cache.get(1), undefined);
    assert.deepEqual(held, recordOf(1, 1000));
  });

  test('has a record either as it is or as an entry', () => {
    const cache = new ListCache(bufferBytes);
    const header = encodeHeader(
      { modRevision: 2, createRevision: 2, version: 1, lease: 0n },
      Uint8Array.of(7),
    );
    const record = { header, value: Uint8Array.of(1, 2, 3) };
    cache.add(1, record);
    assert.deepEqual([cache.get(1), cache.getEntry(1)], [record, undefined]);
    cache.addEntry(1, record);
    const { memory, valueStart, valueEnd } = cache.getEntry(1);
    assert.deepEqual([cache.get(1), memory.subarray(valueStart, valueEnd)], [undefined, record.value]);
  });

  test('keeps nothing without memory', () => {
    const cache = new ListCache(0);
    cache.add(1, recordOf(1, 10));
    assert.equal(cache.get(1), undefined);
  });
});
