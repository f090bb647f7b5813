import { expiringService, OperationMethod } from '@quorate/protocol/internal';
import type { Bytes } from '../bytes.ts';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { type PutOptions, type PutResult, toExpiringPut, toPutResult } from './operation.ts';
import { withJson } from '../with-json.ts';

/** Grants a lease and puts a key with it, in one write. */
export async function putExpiring(
  caller: Caller,
  key: Bytes,
  value: Bytes,
  ttlSeconds: number,
  options: PutOptions & CallOptions,
): Promise<PutResult> {
  const request = toExpiringPut(key, value, ttlSeconds, options);
  // A proxy keeps the stream at one member, which then sees the write together with its predecessors.
  const operation = caller.sender.order.isChecked ? OperationMethod.EXPIRING_PUT : undefined;
  const method = expiringService.methods.put;
  const answer = await caller.call(
    { method, request, kind: 'session-write', to: 'leader', operation },
    options,
  );
  return withJson({ ...toPutResult(answer), lease: answer.lease });
}
