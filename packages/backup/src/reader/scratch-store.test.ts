import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeCommand, thisMember, toKey } from '@quorate/kv';
import { type BatchedWrite, IncrementRequest, RangeRequest, TxnRequest } from '@quorate/protocol';
import { openDiskScratch } from '../node/disk-scratch.ts';
import { ScratchStore } from './scratch-store.ts';

test('a counter is restored to a revision within an entry, with the lease of its first increment', async () => {
  const key = Buffer.from('n');
  const writes = [1, 10, 100].map((by): BatchedWrite => {
    const requestIncrement = IncrementRequest.create({ key, by, ttl: 60, lease: BigInt(by) });
    const txn = TxnRequest.create({
      success: [{ request: { $case: 'requestIncrement', requestIncrement } }],
    });
    return { operation: { $case: 'txn', txn }, session: undefined, author: undefined };
  });
  const body = { $case: 'writeBatch', writeBatch: { writes, isAcknowledged: false } } as const;
  const data = encodeCommand({ requestId: undefined, body });
  await using scratchStore = await ScratchStore.open({ openScratch: openDiskScratch });
  await scratchStore.applyThroughRevision([{ index: 1, term: 1, data }], 3);
  const { kvs } = scratchStore.store.range(RangeRequest.create({ key }), thisMember);
  assert.deepEqual(
    kvs.map(({ value, lease }) => [toKey(value), lease]),
    [['11', 1n]],
  );
  assert.equal(scratchStore.store.lease(1n)?.ttlSeconds, 60);
});
