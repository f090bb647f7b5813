import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { RangeRequest_SortOrder as SortOrder } from '@quorate/protocol';
import { MemoryEngine } from '../engine/memory-engine.ts';
import { readAtOnce } from '../sliced-read.ts';
import { Store } from '../store.ts';
import { rangeRequest, StoreDriver, text } from '../testing/store-driver.ts';

const keys = 3000;
/** Each version has another order. */
const strides = [1853, 1241, 2197, 709];
const keyOf = (number) => String(number).padStart(5, '0');

/** A store whose keys were written in scattered order, on an engine that reads ahead. */
async function scatteredStore(t, versions = 1) {
  const engine = new MemoryEngine();
  const read = engine.read.bind(engine);
  const fetched = new Set();
  const readAhead = t.mock.fn(async (positions) => {
    await setImmediate();
    for (const position of positions) fetched.add(position);
    return positions.filter(read).map((position) => ({ ...read(position), position }));
  });
  const driver = new StoreDriver(Store.open(Object.assign(engine, { isPersistent: true, readAhead })));
  for (let count = 0; count < versions * keys; count += 1)
    driver.put(keyOf((count * strides[Math.floor(count / keys)]) % keys), `v${count}`);
  await driver.store.sync();
  const { mock: reads } = t.mock.method(engine, 'read');
  return { driver, store: driver.store, engine, fetched, reads, readsAhead: readAhead.mock };
}

async function complete(begin, meanwhile = () => {}) {
  const wait = { until: null };
  const read = begin(wait);
  let step = read.next();
  meanwhile();
  for (; !step.done; step = read.next()) await Promise.resolve(wait.until);
  return step.value;
}

test('a descending page reads its own records ahead, and no others', async (t) => {
  const { store, reads, readsAhead, fetched } = await scatteredStore(t);
  const request = rangeRequest(keyOf(0), keyOf(2300), { limit: 600, sortOrder: SortOrder.DESCEND });
  const { kvs, count } = await complete((wait) => store.reads.range(request, undefined, wait));
  assert.deepEqual(
    kvs.map(({ key }) => text(key)),
    Array.from({ length: 600 }, (_, at) => keyOf(2299 - at)),
  );
  assert.deepEqual([count, readsAhead.callCount(), fetched.size, reads.callCount()], [2300, 2, 600, 0]);
});

test('a page of a list takes one request to the engine, and none the second time', async (t) => {
  const { store, reads, readsAhead, fetched } = await scatteredStore(t);
  const request = rangeRequest(keyOf(700), '\0', { limit: 500 });
  for (let time = 0; time < 2; time += 1) {
    const { kvs, count } = await complete((wait) => store.reads.range(request, undefined, wait));
    assert.deepEqual([kvs.length, count], [500, 2300]);
    assert.deepEqual([readsAhead.callCount(), fetched.size, reads.callCount()], [1, 500, 0]);
  }
});

test('reading ahead changes no answer, whatever is written meanwhile', async (t) => {
  const { driver, store } = await scatteredStore(t);
  const { revision: old } = store;
  driver.delete(keyOf(100), keyOf(900));
  for (const limit of [1, 2, 31, 100, 511, 512, 513, 1024, 0]) {
    for (const revision of [0, old]) {
      const request = rangeRequest(keyOf(0), keyOf(2500), { limit, revision });
      const pinned = { ...request, revision: store.resolveRevision(revision) };
      const change = () => [driver.delete(keyOf(limit + 1)), driver.put(`${keyOf(limit)}+`, 'new')];
      const answer = await complete((wait) => store.reads.range(request, undefined, wait), change);
      assert.deepEqual(answer, { ...store.range(pinned), header: answer.header });
      const part = await complete((wait) => store.reads.part(pinned, 200_000, undefined, wait));
      assert.deepEqual(part, readAtOnce(store.reads.part(pinned, 200_000)));
    }
  }
});

test('a list that is compacted while it waits for the disk begins again', async (t) => {
  const { driver, store } = await scatteredStore(t);
  const request = rangeRequest(keyOf(0), keyOf(100));
  const compact = () => {
    driver.put(keyOf(50), 'new');
    driver.compact(store.revision);
    store.removeCompacted(10 * keys);
  };
  const answer = await complete((wait) => store.reads.range(request, undefined, wait), compact);
  assert.deepEqual(answer, store.range(request));
});

test('compaction removes neighbouring records together, after the engine has fetched them', async (t) => {
  const { driver, store, engine, fetched } = await scatteredStore(t, 4);
  driver.compact(store.revision);
  await store.sync(); // The first few go with the entry itself.
  const commit = engine.commit.bind(engine);
  let [removed, pages, cold] = [0, 0, 0];
  engine.commit = (batch) => {
    removed += batch.removedPositions.length;
    pages += new Set(batch.removedPositions.map((position) => Math.floor(position / 25))).size;
    cold += batch.removedPositions.filter((position) => !fetched.has(position)).length;
    commit(batch);
  };
  while (store.isRemoving) if (!store.tidy()) await setImmediate();
  assert.equal(engine.readFrom(1, 4 * keys).length, keys);
  assert.equal(cold, 0);
  assert(pages < removed / 10, `${removed} removals changed ${pages} pages of 25 records`);
});

test('the parts of a stream ask for each record once, even if the engine returns none', async (t) => {
  const { store, readsAhead } = await scatteredStore(t);
  readsAhead.mockImplementation(async () => []);
  const wait = { until: null };
  const request = rangeRequest(keyOf(0), '\0');
  for (let { key } = request; key !== null; ) {
    key = readAtOnce(store.reads.part({ ...request, key }, 10_000, undefined, wait)).next;
  }
  assert.equal(readsAhead.calls.flatMap((call) => call.arguments[0]).length, keys);
});
