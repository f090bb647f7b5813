import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  Compare_CompareResult as Result,
  Compare_CompareTarget as Target,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  type RangeResponse,
  TxnRequest,
} from '@quorate/protocol';
import type { StoredRecord } from './engine/engine.ts';
import { MemoryEngine } from './engine/memory-engine.ts';
import { readAtOnce, type SlicedRead } from './sliced-read.ts';
import { Store } from './store.ts';
import { assertRefused } from './testing/assert-refused.ts';
import { bytes, compare, operation, rangeRequest, StoreDriver, text } from './testing/store-driver.ts';

/** More keys than one slice can read. */
const keyCount = 20_000;

function filled(): StoreDriver {
  const driver = new StoreDriver(Store.open(new MemoryEngine(), { transactionMaxOperations: keyCount }));
  const keys = Array.from({ length: keyCount }, (_, number) => `k${String(number).padStart(5, '0')}`);
  driver.txn({ success: keys.map((key) => operation.put(key, 'old')) });
  return driver;
}

/** Runs a read, and calls `happens` in the first pause. Returns the result and the number of pauses. */
function readAround<Result>(read: SlicedRead<Result>, happens: () => void): [Result, number] {
  assert.equal(read.next().done, false, 'it pauses');
  happens();
  for (let pauses = 1; ; pauses += 1) {
    const step = read.next();
    if (step.done === true) return [step.value, pauses];
  }
}

function valuesOf({ kvs }: RangeResponse): Set<string> {
  return new Set(kvs.map(({ value }) => text(value)));
}

const all = rangeRequest('k', 'l');

describe('a read in slices', () => {
  const driver = filled();
  const { reads } = driver.store;

  test('takes one slice for first pages in either direction, while a command pays for every key', () => {
    // The pauses and the memory of a command are those of release 0.9.0, with which members must agree.
    for (const { sortOrder, pages, pauses, heldBytes } of [
      { sortOrder: SortOrder.ASCEND, pages: 8, pauses: 2, heldBytes: 2120 },
      { sortOrder: SortOrder.DESCEND, pages: 1, pauses: 24, heldBytes: 393 },
    ]) {
      const success = Array(pages).fill(operation.range('k', 'l', { limit: 1, sortOrder }));
      assert.equal(reads.transaction(TxnRequest.create({ success })).next().done, true);
      const weighing = reads.weigh({ $case: 'txn', txn: TxnRequest.create({ success }) });
      assert(weighing !== null);
      assert.deepEqual(
        readAround(weighing, () => undefined),
        [heldBytes, pauses],
      );
    }
  });

  test('takes one slice for the newest keys, while a command sorts all keys', () => {
    const newest = { limit: 2, sortTarget: SortTarget.CREATE, sortOrder: SortOrder.DESCEND };
    const txn = TxnRequest.create({ success: [operation.range('k', 'l', newest)] });
    assert.equal(reads.transaction(txn).next().done, true);
    const weighing = reads.weigh({ $case: 'txn', txn });
    assert(weighing !== null);
    // The memory and the pauses are those of release 1.0.0, with which members must agree.
    assert.deepEqual(
      readAround(weighing, () => undefined),
      [786, 32],
    );
  });

  test('sees and returns one revision in spite of writes in its pauses', () => {
    const { revision } = driver.store;
    const [response, pauses] = readAround(reads.range(all), () => {
      driver.put('k00000', 'new');
      driver.put('k19999', 'new');
      driver.put('k19999a', 'new');
    });
    assert.ok(pauses > 10, `${pauses} pauses`);
    assert.deepEqual([response.header?.revision, response.count], [revision, keyCount]);
    assert.deepEqual(valuesOf(response), new Set(['old']));
    driver.put('k00000', 'old');
    driver.put('k19999', 'old');
    driver.delete('k19999a');
  });

  test('sees one revision in all ranges and comparisons of a transaction', () => {
    const request = TxnRequest.create({ success: [operation.range('k', 'l'), operation.range('k19999')] });
    const [{ responses, header }] = readAround(reads.transaction(request), () => driver.put('k19999', 'new'));
    assert.equal(header?.revision, driver.store.revision - 1);
    const [first, second] = responses.map(({ response }) => {
      assert(response?.$case === 'responseRange');
      return response.responseRange;
    });
    assert(first !== undefined && second !== undefined);
    assert.deepEqual([valuesOf(first), valuesOf(second)], [new Set(['old']), new Set(['old'])]);
    driver.put('k19999', 'old');
  });

  test('starts again when its revision is compacted', () => {
    const [response] = readAround(reads.range(all), () => {
      driver.put('k19999', 'new');
      driver.compact(driver.store.revision);
      driver.store.removeCompacted(Infinity);
    });
    assert.equal(response.header?.revision, driver.store.revision);
    assert.deepEqual(valuesOf(response), new Set(['old', 'new']));
    const past = reads.range({ ...all, revision: driver.store.revision });
    const compactPast = (): void => {
      driver.put('k19999', 'newer');
      driver.compact(driver.store.revision);
    };
    assertRefused(() => readAround(past, compactPast), 'compacted');
  });

  test('needs no more memory than its answer when it sorts', () => {
    const lastByValue = { ...all, sortTarget: 4, sortOrder: 2, limit: 2 } as const;
    driver.put('k10000', 'z');
    const { kvs, count, more } = readAtOnce(reads.range(lastByValue));
    assert.deepEqual(
      kvs.map(({ key }) => text(key)),
      ['k10000', 'k00000'],
    );
    assert.deepEqual([count, more], [keyCount, true]);
  });

  test('can continue where an earlier part ended', () => {
    const first = readAtOnce(reads.part(all, 300));
    assert.deepEqual(
      first.kvs.map(({ key }) => text(key)),
      ['k00000', 'k00001'],
    );
    assert(first.next !== null);
    assert.equal(text(first.next), 'k00002');
    const rest = readAtOnce(reads.part({ ...all, key: first.next }, Infinity));
    assert.deepEqual([rest.kvs.length, rest.next], [keyCount - 2, null]);
  });
});

test('is refused before its answer takes too much memory', () => {
  const driver = new StoreDriver();
  const value = 'v'.repeat(1_000_000);
  for (const key of ['a', 'b', 'c']) driver.put(key, value);
  const everything = Array.from({ length: 100 }, () => operation.range('a', 'z'));
  const request = TxnRequest.create({ success: everything });
  assertRefused(() => readAtOnce(driver.store.reads.transaction(request)), 'answer-too-large');
});

test('a read of the oldest key is refused at the same memory as a sort', () => {
  const oldest = { ...all, limit: 1, sortTarget: SortTarget.CREATE };
  const small = StoreDriver.withOptions({ readsMaxBytes: 10_000 });
  for (let each = 0; each < 100; each += 1) small.put(`k${each}`);
  assertRefused(() => readAtOnce(small.store.reads.range(oldest)), 'answer-too-large');

  // An answer may have 4,800,000 bytes. A candidate counts 128, and an entry 256 besides its key and value.
  const driver = StoreDriver.withOptions({ readsMaxBytes: 6_000_000 });
  const valueMaxBytes = 4_800_000 - 128 - 256 - 1;
  driver.put('k', 'v'.repeat(valueMaxBytes));
  assert.equal(readAtOnce(driver.store.reads.range(oldest)).kvs.length, 1);
  driver.put('k', 'v'.repeat(valueMaxBytes + 1));
  assertRefused(() => readAtOnce(driver.store.reads.range(oldest)), 'answer-too-large');
});

test('also pauses between the single keys of a transaction', () => {
  const driver = StoreDriver.withOptions({ transactionMaxOperations: 10_000 });
  driver.put('k', 'v'.repeat(1_000_000));
  const isNotEmpty = compare('k', Result.NOT_EQUAL, Target.VALUE, { $case: 'value', value: bytes('') });
  const comparisons = TxnRequest.create({ compare: Array(1_000).fill(isNotEmpty) });
  const [{ succeeded }, pauses] = readAround(driver.store.reads.transaction(comparisons), () => undefined);
  assert.deepEqual([succeeded, pauses > 900], [true, true], `${pauses} pauses`);
  const gets = TxnRequest.create({ success: Array(10_000).fill(operation.range('absent')) });
  const [{ responses }] = readAround(driver.store.reads.transaction(gets), () => undefined);
  assert.equal(responses.length, 10_000);
});

test('reads that begin while the memory is full hold nothing until there is room, and short ones go on', () => {
  const driver = StoreDriver.withOptions({ readsMaxBytes: 10_000_000 });
  const value = 'v'.repeat(1_000_000);
  for (const key of ['k1', 'k2', 'k3']) driver.put(key, value);
  driver.put('short', 'v');
  const { reads, revision } = driver.store;
  const running = Array.from({ length: 6 }, () => reads.range(all));
  for (const read of running) read.next();
  assert.equal(reads.range(rangeRequest('s', 't')).next().done, true);
  driver.put('short', 'w');
  // Those that had to drop their first slice have begun again, after the write.
  const revisions = running.map((read) => readAtOnce(read).header?.revision);
  assert.deepEqual(revisions, [revision, revision, revision + 1, revision + 1, revision + 1, revision + 1]);
  for (const key of ['k4', 'k5', 'k6', 'k7', 'k8']) driver.put(key, value);
  assertRefused(() => readAtOnce(reads.range(all)), 'answer-too-large');
});

/** Counts the records that are read, as if they lay on a disk. */
class CountingEngine extends MemoryEngine {
  override readonly isPersistent = true;
  reads = 0;

  override read(position: number): StoredRecord | null {
    this.reads += 1;
    return super.read(position);
  }
}

test('what is read often stays in memory, whatever long lists there are', async () => {
  const engine = new CountingEngine();
  const driver = new StoreDriver(Store.open(engine));
  driver.put('often', 'x');
  for (let each = 0; each < 600; each += 1) driver.put(`k${each}`, 'x'.repeat(10_000));
  await driver.store.sync();
  driver.get('often');
  const { kvs } = readAtOnce(driver.store.reads.range(all));
  assert.equal(kvs.length, 600);
  const before = engine.reads;
  driver.get('often');
  assert.equal(engine.reads, before);
});
