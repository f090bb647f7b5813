import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  Compare_CompareResult as Result,
  Compare_CompareTarget as Target,
  TxnRequest,
  TxnResponse,
} from '@quorate/protocol';
import { encodeCommand } from '../commands/command.ts';
import { readAtOnce } from '../sliced-read.ts';
import { assertRefused } from '../testing/assert-refused.ts';
import { compare, deleteRequest, operation, StoreDriver } from '../testing/store-driver.ts';

const megabyte = 'v'.repeat(1_000_000);
const everything = operation.range('\0', '\0');

function weigh(driver: StoreDriver, request: Partial<TxnRequest>): number | null {
  const weighing = driver.store.reads.weigh({ $case: 'txn', txn: TxnRequest.create(request) });
  return weighing === null ? null : readAtOnce(weighing);
}

describe('the cost of a write', () => {
  const driver = new StoreDriver();
  for (const key of ['a', 'b', 'c']) driver.put(key, megabyte);

  test('is not checked if it reads only a few single keys', () => {
    assert.equal(weigh(driver, { success: [operation.put('x'), operation.range('a')] }), null);
    const deleteRange = deleteRequest('a', 'z');
    assert.equal(driver.store.reads.weigh({ $case: 'deleteRange', deleteRange }), null);
  });

  test('includes the answers of both lists and previous values', () => {
    const [put, removal] = [
      operation.put('a', '', { prevKv: true }),
      operation.delete('a', 'z', { prevKv: true }),
    ];
    for (const operations of [[everything], [removal], [operation.txn({ failure: [everything] })]]) {
      const bytes = weigh(driver, { failure: [put, ...operations] });
      assert(bytes !== null && bytes > 4_000_000 && bytes < 4_100_000, `${bytes}`);
    }
  });

  test('is refused if the answer would be too large', () => {
    assertRefused(() => weigh(driver, { success: Array(12).fill(everything) }), 'answer-too-large');
  });

  test('is refused if every member would be busy for too long', () => {
    const values = { $case: 'value', value: new Uint8Array(0) } as const;
    const comparison = compare('\0', Result.GREATER, Target.VALUE, values, '\0');
    assert.equal(weigh(driver, { compare: [comparison] }), 0);
    assertRefused(() => weigh(driver, { compare: Array(100).fill(comparison) }), 'reads-too-much');
  });

  test('is accepted for the largest transaction that can be configured', () => {
    const roomy = StoreDriver.withOptions({ transactionMaxOperations: 10_000 });
    roomy.put('k');
    const exists = compare('k', Result.GREATER, Target.VERSION, { $case: 'version', version: 0 });
    const success = Array.from({ length: 10_000 }, (_, number) => operation.put(`${number}`));
    const failure = Array(10_000).fill(operation.range('k'));
    assert.notEqual(weigh(roomy, { compare: Array(10_000).fill(exists), success, failure }), null);
  });
});

describe('executing a command', () => {
  const txn = TxnRequest.create({
    success: [
      operation.put('a', '', { prevKv: true }),
      everything,
      operation.delete('b', 'c', { prevKv: true }),
    ],
  });

  test('builds no answer if no client waits for it', () => {
    const driver = new StoreDriver();
    for (const key of ['a', 'b']) driver.put(key, megabyte);
    const data = encodeCommand({ requestId: { member: 1n, sequence: 9 }, body: { $case: 'txn', txn } });
    const [result] = driver.store.apply([{ index: 3, term: 1, data }], { awaits: () => false });
    assert(result?.outcome.ok === true && result.outcome.response.$case === 'txn');
    assert.ok(TxnResponse.encode(result.outcome.response.txn).finish().length < 100);
    assert.deepEqual(driver.keys('\0', '\0'), ['a'], 'but does all the rest');
  });

  test('succeeds without its answer if that is too large', () => {
    const driver = new StoreDriver();
    for (const key of ['a', 'b']) driver.put(key, megabyte);
    const ranges = Array(127).fill(everything);
    const body = {
      $case: 'txn',
      txn: TxnRequest.create({ success: [operation.put('x'), ...ranges] }),
    } as const;
    assertRefused(() => driver.apply(body), 'answer-lost');
    assert.deepEqual(driver.keys('x'), ['x']);
    assert.equal(driver.put('a', '', { prevKv: true }).prevKv?.value.length, 1_000_000);
  });
});
