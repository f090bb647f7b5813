import assert from 'node:assert/strict';
import { test } from 'node:test';
import { grpcStatus } from '@quorate/grpc/client';
import { kvService, operationsService, TxnRequest } from '@quorate/protocol';
import type { UnaryAttempt, UnaryResult } from './connection.ts';
import { askInOwnCall } from './own-operations.ts';

const { path } = kvService.methods.txn;
const ownPath = operationsService.methods.txn.path;
const requestPutWithTtl = {
  key: Uint8Array.of(1),
  value: Uint8Array.of(2),
  ttl: 5,
  lease: 0n,
  prevKv: false,
};
const requestTxn = TxnRequest.create({
  success: [{ request: { $case: 'requestPutWithTtl', requestPutWithTtl } }],
});
const nested = TxnRequest.create({ failure: [{ request: { $case: 'requestTxn', requestTxn } }] });

/** The methods that are called at a server without `Operations/Txn`. */
async function calledFor(request: TxnRequest, statedOutcome: 'none' | null): Promise<readonly string[]> {
  const called: string[] = [];
  const body = TxnRequest.encode(request).finish();
  const failure = {
    grpcCode: grpcStatus.unimplemented,
    details: '',
    isStated: true,
    statedOutcome,
    neverSent: false,
  };
  const askAlone = async (attempt: UnaryAttempt): Promise<UnaryResult> => {
    called.push(attempt.path);
    return attempt.path === path ? { ok: true, body } : { ok: false, failure };
  };
  await askInOwnCall(
    { askAlone },
    { path, body, timeoutMs: 1, signal: undefined, session: null, operation: null },
    null,
  );
  return called;
}

test("Quorate's own operations are never sent in etcd's method", async () => {
  assert.deepEqual(await calledFor(nested, null), [ownPath]);
  assert.deepEqual(await calledFor(nested, 'none'), [ownPath]);
  assert.deepEqual(await calledFor(TxnRequest.create({}), null), [path]);
});

test("a member's reason for a refusal is kept, and etcd's is explained", async () => {
  const body = TxnRequest.encode(nested).finish();
  const detailsOf = async (statedOutcome: 'none' | null) => {
    const failure = { grpcCode: grpcStatus.unimplemented, details: 'too low', statedOutcome };
    const askAlone = async () => ({ ok: false, failure });
    return (await askInOwnCall({ askAlone }, { path, body }, null)).failure.details;
  };
  assert.equal(await detailsOf('none'), 'too low');
  assert.match(await detailsOf(null), /has no increments/);
});
