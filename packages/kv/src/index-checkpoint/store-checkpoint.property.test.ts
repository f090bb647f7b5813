import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { RangeRequest } from '@quorate/protocol';
import { MemoryIndexFile } from '../engine/index-file.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { Store } from '../store.ts';
import { bytes, StoreDriver } from '../testing/store-driver.ts';

/** More than for other properties, because these histories are short and need no model. */
const runs = 100 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);

const withoutCheckpoints = { checkpoint: { minRecords: 1_000_000, partMaxKeys: 1 } };
const key = fc.constantFrom('\0', 'a', 'a\0', 'b', '\xff');
const step = fc.oneof(
  { weight: 5, arbitrary: fc.record({ type: fc.constant('put' as const), key, isLeased: fc.boolean() }) },
  { weight: 3, arbitrary: fc.record({ type: fc.constant('delete' as const), key }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('end-lease' as const) }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('compact' as const), age: fc.nat(3) }) },
  {
    weight: 3,
    arbitrary: fc.record({ type: fc.constant('remove' as const), max: fc.integer({ min: 1, max: 4 }) }),
  },
  { weight: 5, arbitrary: fc.record({ type: fc.constant('tidy' as const) }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('restart' as const) }) },
);
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

const options = fc.record({
  commitMaxEntries: fc.integer({ min: 1, max: 4 }),
  checkpoint: fc.record({ minRecords: fc.nat(5), partMaxKeys: fc.integer({ min: 1, max: 3 }) }),
});

function execute(driver: StoreDriver, next: Exclude<Step, { type: 'restart' }>): void {
  const { store } = driver;
  switch (next.type) {
    case 'put':
      if (next.isLeased && store.lease(1n) === undefined) driver.grant(1n);
      driver.put(next.key, '', { lease: next.isLeased ? 1n : 0n });
      return;
    case 'delete':
      driver.delete(next.key);
      return;
    case 'end-lease':
      if (store.lease(1n) !== undefined) driver.revoke(1n);
      return;
    case 'compact': {
      const revision = store.revision - next.age;
      if (revision > store.compactedRevision) driver.compact(revision);
      return;
    }
    case 'remove':
      store.removeCompacted(next.max);
      return;
    case 'tidy':
      store.tidy();
  }
}

/** The keys of the lease, and all that can be read at each revision. */
function contentOf(store: Store): unknown {
  const all = { key: bytes('\0'), rangeEnd: bytes('\0') };
  const ranges: unknown[] = [];
  for (let revision = Math.max(1, store.compactedRevision); revision <= store.revision; revision++) {
    ranges.push(store.range(RangeRequest.create({ ...all, revision })));
  }
  return [[...(store.lease(1n)?.keys ?? [])].toSorted(), ranges];
}

test('a start from an index file has the same content as the store before, and as one from all records', async () => {
  let loaded = 0;
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 50, size: 'max' }), options, async (steps, chosen) => {
      const file = new MemoryIndexFile();
      const engine = new MemoryEngine(file);
      let driver = new StoreDriver(Store.open(engine, chosen));
      for (const next of [...steps, { type: 'restart' } as const]) {
        if (next.type !== 'restart') {
          execute(driver, next);
          continue;
        }
        await driver.store.sync();
        const expected = contentOf(driver.store);
        const { content } = file;
        file.content = [];
        assert.deepEqual(contentOf(Store.open(engine, withoutCheckpoints)), expected);
        file.content = content;
        driver = new StoreDriver(Store.open(engine, chosen));
        assert.equal(driver.store.isIndexFileDamaged, false);
        assert.deepEqual(contentOf(driver.store), expected);
        if (content.length > 0) loaded += 1;
      }
    }),
    { numRuns: runs },
  );
  assert.ok(loaded > 0);
});
