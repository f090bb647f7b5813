import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeService,
  health,
  KVDefinition,
  kvService,
  LeaseGrantRequest,
  PutRequest,
  peer,
  TxnRequest,
} from './index.ts';

const key = new TextEncoder().encode('greeting');

test('a definition has the form of ts-proto, and describes the same service', () => {
  assert.deepEqual([KVDefinition.name, KVDefinition.fullName], ['KV', 'etcdserverpb.KV']);
  assert.equal(KVDefinition.methods.put.name, 'Put');
  assert.equal(KVDefinition.methods.put.requestType, PutRequest);
  assert.deepEqual(describeService(KVDefinition), kvService);
  assert.equal(health.HealthDefinition.methods.watch.responseStream, true);
});

for (const method of ['create', 'fromPartial'] as const) {
  test(`${method} completes the messages in a oneof`, () => {
    const txn = TxnRequest[method]({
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

  test(`${method} takes ids as numbers and as text, and null for an absent field`, () => {
    const grants = [{ ID: 5 }, { ID: '9007199254740993' }, {}].map(LeaseGrantRequest[method]);
    assert.deepEqual(
      grants.map(({ ID }) => ID),
      [5n, 9007199254740993n, 0n],
    );
    assert.deepEqual(peer.Configuration[method]({ voters: [1, '2'] }).voters, [1n, 2n]);
    assert.deepEqual(peer.Call[method]({ id: null, request: null } as never), peer.Call.create());
  });
}
