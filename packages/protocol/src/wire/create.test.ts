import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LeaseGrantRequest, PutRequest, TxnRequest } from '../index.ts';
import * as peer from '../generated/quorate/peer/v1/peer.ts';

const key = new TextEncoder().encode('greeting');

test('create completes the messages in a oneof', () => {
  const txn = TxnRequest.create({
    compare: [{ key, targetUnion: { $case: 'lease', lease: 7 } }],
    success: [
      { request: { $case: 'requestPut', requestPut: { key } } },
      { request: { $case: 'requestPut' } },
    ],
  });
  assert.deepEqual(txn.compare[0]?.targetUnion, { $case: 'lease', lease: 7n });
  assert.deepEqual(txn.success, [
    { request: { $case: 'requestPut', requestPut: PutRequest.create({ key }) } },
    { request: undefined },
  ]);
  assert.equal(TxnRequest.decode(TxnRequest.encode(txn).finish()).success.length, 2);
});

test('create takes ids as numbers and as text, and null for an absent field', () => {
  const grants = [{ ID: 5 }, { ID: '9007199254740993' }, {}].map(LeaseGrantRequest.create);
  assert.deepEqual(
    grants.map(({ ID }) => ID),
    [5n, 9007199254740993n, 0n],
  );
  assert.deepEqual(peer.Configuration.create({ voters: [1, '2'] }).voters, [1n, 2n]);
  assert.deepEqual(peer.Call.create({ id: null, request: null } as never), peer.Call.create());
});
