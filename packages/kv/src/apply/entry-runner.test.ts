import assert from 'node:assert/strict';
import path from 'node:path';
import { test } from 'node:test';
import {
  BatchedWrite,
  DeletedRequest,
  TxnRequest,
  VersionsRequest,
  WatchCreateRequest,
} from '@quorate/protocol';
import { type CommandBody, encodeCommand } from '../commands/command.ts';
import type { StoreEntry } from '../commands/store-entry.ts';
import type { Engine } from '../engine/engine.ts';
import { LmdbEngine } from '../engine/lmdb-engine.ts';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { SegmentEngine } from '../engine/segments/segment-engine.ts';
import { SqliteEngine } from '../engine/sqlite-engine.ts';
import { readAtOnce } from '../sliced-read.ts';
import { Store } from '../store.ts';
import { withDirectory } from '../testing/engine-contract.ts';
import { asSource, noPause } from '../testing/snapshot-source.ts';
import { bytes, deleteRequest, operation, putRequest, StoreDriver, text } from '../testing/store-driver.ts';
import type { WatchStream } from '../watch/watch-stream.ts';

const keys = ['k/a', 'k/b', 'k/c', 'k/d', 'k/e', 'k/f', 'k/g'];
const range = { key: bytes('k/'), rangeEnd: bytes('k0') };
const options = { deletionSliceKeys: 2, watch: { slice: { maxChanges: 2, maxBytes: 1000 } } };
const deleteRange = deleteRequest('k/', 'k0', { prevKv: true });

const deletions: Readonly<Record<string, CommandBody>> = {
  'a range': { $case: 'deleteRange', deleteRange },
  'a lease': { $case: 'leaseRevoke', leaseRevoke: { id: 7n, expiredInTerm: 0 } },
  'a transaction': {
    $case: 'txn',
    txn: TxnRequest.create({
      success: [operation.put('x'), operation.txn({ success: [operation.delete('k/', 'k0')] })],
    }),
  },
  'a batch': {
    $case: 'writeBatch',
    writeBatch: {
      isAcknowledged: false,
      writes: [
        BatchedWrite.create({ operation: { $case: 'put', put: putRequest('x') } }),
        BatchedWrite.create({ operation: { $case: 'deleteRange', deleteRange } }),
      ],
    },
  },
};

function filled(engine: Engine = new MemoryEngine(), storeOptions: object = options): StoreDriver {
  const driver = new StoreDriver(Store.open(engine, storeOptions));
  driver.grant(7n);
  for (const key of keys.toReversed()) driver.put(key, key, { lease: 7n });
  return driver;
}

function entriesAfter(store: Store, ...bodies: CommandBody[]): StoreEntry[] {
  return bodies.map((body, offset) => {
    const index = store.appliedIndex + 1 + offset;
    return { index, term: 1, data: encodeCommand({ requestId: { member: 1n, sequence: index }, body }) };
  });
}

function digestedRecords(store: Store): number {
  const digest = store.openDigest({ firstPosition: 1, lastPosition: Infinity, throughRevision: Infinity });
  assert.equal(digest.step(100), 'finished');
  return digest.records;
}

/** The deleted keys in each notice with events. */
function deletedKeys(stream: WatchStream): string[][] {
  const notices: string[][] = [];
  for (let notice = stream.take(); notice !== null; notice = stream.take()) {
    assert.notEqual(notice.type, 'compacted');
    if (notice.type === 'events') notices.push(notice.events.map(({ kv }) => text(kv?.key ?? bytes(''))));
  }
  return notices;
}

for (const [name, body] of Object.entries(deletions)) {
  test(`the deletion of many keys by ${name} takes slices, and nothing shows a part of it`, async () => {
    const whole = filled(new MemoryEngine(), {}).store;
    const driver = filled();
    const { store } = driver;
    const entries = entriesAfter(store, body);
    const before = store.digest();
    const results = [];
    let hiddenSlices = 0;
    for (
      results.push(...store.applySlice(entries));
      store.isWithinEntry;
      results.push(...store.applySlice(entries))
    ) {
      const isDeleted = driver.keys('k/', 'k0').length === 0;
      if (!isDeleted) hiddenSlices += 1;
      assert.deepEqual(driver.keys('k/', 'k0'), isDeleted ? [] : keys);
      const listed = readAtOnce(store.reads.deleted(DeletedRequest.create(range)));
      assert.equal(listed.keys.length, isDeleted ? keys.length : 0);
      const { versions } = readAtOnce(store.reads.versions(VersionsRequest.create({ key: bytes('k/a') })));
      assert.equal(versions.length, isDeleted ? 2 : 1);
      assert.equal(digestedRecords(store), store.nextPosition - 1);
      store.tidy();
      const snapshot = store.openSnapshot();
      const copy = Store.open(new MemoryEngine());
      await copy.install(asSource(snapshot.chunks()), noPause);
      snapshot.close();
      assert.equal(copy.digest(), before);
    }
    assert.ok(hiddenSlices >= 4);
    assert.deepEqual(results, whole.apply(entries));
    assert.equal(store.digest(), whole.digest());
  });

  test(`after a crash between any two slices of ${name} the store has none of it, and applies it again`, () => {
    const whole = filled(new MemoryEngine(), {}).store;
    const entries = entriesAfter(whole, body);
    const before = whole.digest();
    whole.apply(entries);
    for (let slices = 1; ; slices += 1) {
      const engine = new MemoryEngine();
      const { store } = filled(engine);
      for (let slice = 0; slice < slices; slice += 1) store.applySlice(entries);
      const restarted = Store.open(engine, options);
      assert.equal(restarted.digest(), store.isWithinEntry ? before : whole.digest());
      restarted.apply(entries);
      assert.equal(restarted.digest(), whole.digest());
      if (!store.isWithinEntry) break;
    }
  });
}

function formatOf(engine: Engine): number | undefined {
  const view = engine.openView();
  const state = view.facts().find(({ name }) => name === 'state');
  view.close();
  return state?.content[0];
}

test('a store that crashes within an entry claims the newest format until it is opened again', () => {
  const engine = new MemoryEngine();
  const { store } = filled(engine);
  store.applySlice(entriesAfter(store, { $case: 'deleteRange', deleteRange }));
  assert.ok((formatOf(engine) ?? 0) >= 3);
  Store.open(engine, options);
  assert.equal(formatOf(engine), 1);
});

for (const kind of [SqliteEngine, LmdbEngine, SegmentEngine]) {
  test(`a store that is closed within an entry leaves none of it, so earlier releases open it: ${kind.name}`, async () => {
    await withDirectory(async (directory) => {
      const open = (): Engine => kind.open({ directory: path.join(directory, 'engine') });
      const { store } = filled(open());
      const entries = entriesAfter(store, { $case: 'deleteRange', deleteRange });
      for (let slice = 0; slice < 3; slice += 1) store.applySlice(entries);
      assert.equal(await store.sync(), keys.length + 1);
      await store.close();
      const engine = open();
      const left = { format: formatOf(engine), records: engine.readFrom(1, 100).length };
      const again = new StoreDriver(Store.open(engine, options));
      assert.deepEqual(again.keys('k/', 'k0'), keys);
      assert.equal(again.delete('k/', 'k0').deleted, keys.length);
      await again.store.close();
      assert.deepEqual(left, { format: 1, records: keys.length });
    });
  });
}

test('watchers that begin between any two slices get the revision whole, before a compaction follows', () => {
  const { store } = filled();
  const { revision } = store;
  const entries = entriesAfter(
    store,
    { $case: 'deleteRange', deleteRange },
    { $case: 'put', put: putRequest('x') },
    { $case: 'compaction', compaction: { revision: revision + 2, physical: false } },
  );
  const streams: WatchStream[] = [];
  const cancelled = store.watch(() => undefined);
  cancelled.create(WatchCreateRequest.create({ ...range, watchId: 1n }));
  let readingSlices = 0;
  while (store.compactedRevision === 0) {
    if (store.revision === revision) {
      streams.push(store.watch(() => undefined));
      streams.at(-1)?.create(WatchCreateRequest.create(range));
    } else if (store.isWithinEntry && ++readingSlices === 2) {
      cancelled.cancel(1n);
    }
    store.applySlice(entries);
  }
  assert.ok(readingSlices > 2);
  for (const stream of streams) assert.deepEqual(deletedKeys(stream), [keys]);
  assert.deepEqual(deletedKeys(cancelled), []);
  assert.equal(store.sizes.watchersBehind, 0);
});

test('a slice ends before the entry with which it would delete too many keys', () => {
  const { store } = filled();
  const bodies = keys.map((key): CommandBody => ({ $case: 'deleteRange', deleteRange: deleteRequest(key) }));
  assert.equal(store.applySlice(entriesAfter(store, ...bodies)).length, 2);
  assert.equal(store.isWithinEntry, false);
});
