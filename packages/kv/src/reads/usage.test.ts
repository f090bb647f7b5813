import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UsageRequest, type UsageResponse } from '@quorate/protocol';
import { describeUsage } from '@quorate/text';
import { readAtOnce } from '../sliced-read.ts';
import { bytes, StoreDriver, text } from '../testing/store-driver.ts';

function begin(driver: StoreDriver, request: Partial<UsageRequest> = {}, revision = 1) {
  return driver.store.reads.usage(UsageRequest.create(request), { revision, windowMs: 1_000 });
}

/** Name, keys, live bytes, bytes of history and writes. */
function rowsOf({ rows }: UsageResponse): string[] {
  return rows.map((row) =>
    [text(row.prefix), row.keys, row.liveBytes, row.historyBytes, row.writes].join(' '),
  );
}

test('usage sums keys, bytes and writes by prefix, the largest first', () => {
  const driver = new StoreDriver();
  for (const key of ['a', 'a/b/1', 'a/b/1', 'a/c', 'gone/x']) driver.put(key, '1234567890');
  driver.delete('gone/x');
  const rows = (request = {}, revision = 1) => rowsOf(readAtOnce(begin(driver, request, revision)));
  assert.deepEqual(rows(), ['a/ 2 28 15 3', 'gone/ 0 0 22 2', 'a 1 11 0 1']);
  assert.deepEqual(rows({ prefix: bytes('a/') }, 3), ['a/b/ 1 15 15 1', 'a/c 1 13 0 1']);
  assert.deepEqual(rows({ depth: 2, limit: 2 }), ['a/b/ 1 15 15 2', 'gone/x 0 0 22 2']);
  assert.deepEqual(rows({ separator: bytes('/b'), limit: 1 }), ['a/b 1 15 15 2']);
  const { rest, restRows, total } = readAtOnce(begin(driver, { limit: 1 }));
  assert.deepEqual([restRows, rest?.liveBytes, rest?.historyBytes, total?.keys], [2, 11, 22, 3]);
  driver.put('a', '1234567890');
  driver.compact(driver.store.revision);
  assert.deepEqual(rows({}, driver.store.revision), ['a/ 2 28 0 0', 'a 1 11 0 0']);
});

test('usage pauses within a key, and goes on although each pause has a compaction', () => {
  const driver = new StoreDriver();
  const value = 'x'.repeat(300_000);
  for (let count = 0; count < 9; count += 1) driver.put('a', value);
  assert.equal(begin(driver).next().done, false);
  assert.deepEqual(rowsOf(readAtOnce(begin(driver))), ['a 1 300001 2400008 9']);
  for (let count = 0; count < 9; count += 1) driver.put(`b/${count}`, value);
  const read = begin(driver);
  let step = read.next();
  for (let pauses = 0; step.done !== true; pauses += 1, step = read.next()) {
    assert(pauses < 10, 'the read starts again and again');
    driver.put('a', '');
    driver.compact(driver.store.revision);
    while (!driver.store.removeCompacted(1_000));
  }
  assert.deepEqual([step.value.total?.keys, step.value.windowMs], [10, 0]);
});

test('the usage of the whole store has its leases and client sessions', () => {
  const driver = new StoreDriver();
  driver.put('a', 'b');
  for (let id = 1n; id <= 2_000n; id++) driver.grant(id);
  driver.apply({ $case: 'openSession', openSession: { id: 1n, idleMs: 1_000 } });
  const usage = readAtOnce(begin(driver));
  assert.partialDeepStrictEqual(usage.store, { leases: 2_000, clientSessions: 1 });
  assert.match(describeUsage(usage), /a \(2 B\)\. Larger than the present keys: 2000 leases \(/);
  assert.equal(readAtOnce(begin(driver, { prefix: bytes('a') })).store, undefined);
});
