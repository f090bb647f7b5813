import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { PutRequest, TxnRequest, WatchRequest, watchService } from '@quorate/protocol';
import { GuardedMember } from '../testing/guarded-member.ts';

const key = Buffer.from('ada/1');

/** The bytes that ada has written in the last minute, and her refused requests. */
function countsOfAda({ frontend: { connected, clock } }: GuardedMember): readonly number[] {
  const { writtenBytes, refused } = connected.trafficOf(
    { connection: { remoteAddress: '127.0.0.1' } },
    'ada',
  );
  return [writtenBytes.read(clock.monotonicMs()), refused.read(clock.monotonicMs())];
}

test('a transaction counts as written only if the branch that ran writes', async () => {
  await using member = await GuardedMember.open();
  const { kv } = member.frontend.client;
  const read = { request: { $case: 'requestRange', requestRange: { key } } };
  const write = { request: { $case: 'requestPut', requestPut: PutRequest.create({ key }) } };
  await kv.txn(TxnRequest.create({ success: [read] }), member.ada);
  await kv.txn(TxnRequest.create({ success: [read], failure: [write] }), member.ada);
  assert.deepEqual(countsOfAda(member), [0, 0]);
  const writing = TxnRequest.create({ success: [read, write] });
  await kv.txn(writing, member.ada);
  assert.deepEqual(countsOfAda(member), [TxnRequest.encode(writing).finish().length, 0]);
});

test('a forbidden watcher and a malformed HTTP request count as refused', async () => {
  await using member = await GuardedMember.open();
  const { client, url } = member.frontend;
  const stream = client.openStream(watchService.methods.watch.path, member.ada);
  const requestUnion = { $case: 'createRequest', createRequest: { key: Buffer.from('secret') } };
  stream.write(Buffer.from(WatchRequest.encode(WatchRequest.create({ requestUnion })).finish()));
  await once(stream, 'data');
  assert.deepEqual(countsOfAda(member), [0, 1]);
  stream.cancel();
  const { groups: before } = await member.frontend.connected.report({ memberId: 0n, after: 0 });
  assert.equal((await fetch(`${url}/kv/a?unknown=1`, { method: 'PUT' })).status, 400);
  const { groups: after } = await member.frontend.connected.report({ memberId: 0n, after: 0 });
  assert.deepEqual(
    [before, after].map((groups) => groups.find(({ user }) => user === '').refused),
    [0, 1],
  );
});
