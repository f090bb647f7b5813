import { expiringService, OperationMethod } from '@quorate/protocol';
import type { Bytes } from '../bytes.ts';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { type PutOptions, type PutResult, toExpiringPut, toPutResult } from './operation.ts';
import { withJson } from '../with-json.ts';

/** Grants a lease and puts a key that is attached to it, in one write. */
export async function putExpiring(
  caller: Caller,
  key: Bytes,
  value: Bytes,
  ttlSeconds: number,
  options: PutOptions & CallOptions,
): Promise<PutResult> {
  const request = toExpiringPut(key, value, ttlSeconds, options);
  // If the cluster checks the write order, use the operation stream. A proxy keeps a stream at one member, so that
  // member sees this write together with the client's earlier writes.
  const operation = caller.sender.order.isChecked ? OperationMethod.EXPIRING_PUT : undefined;
  const method = expiringService.methods.put;
  const answer = await caller.call(
    { method, request, kind: 'session-write', to: 'leader', operation },
    options,
  );
  return withJson({ ...toPutResult(answer), lease: answer.lease });
}
