import { expiringService } from '@quorate/protocol/internal';
import type { Bytes } from '../bytes.ts';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import { toLeaseRequest } from './lease.ts';
import { type PutOptions, type PutResult, toPutRequest, toPutResult } from './operation.ts';
import { QuorateError } from '../quorate-error.ts';

/** Grants a lease and puts a key with it, in one write. */
export async function putExpiring(
  caller: Caller,
  key: Bytes,
  value: Bytes,
  ttlSeconds: number,
  options: PutOptions & CallOptions,
): Promise<PutResult> {
  if (options.lease !== undefined || options.keepLease === true) {
    throw new QuorateError('invalid-argument', 'ttlSeconds cannot be combined with lease or keepLease');
  }
  const { ID: lease, TTL: ttl } = toLeaseRequest({ ttlSeconds });
  const { key: keyBytes, value: valueBytes, prevKv } = toPutRequest(key, value, options);
  const request = { key: keyBytes, value: valueBytes, prevKv, lease, ttl };
  const answer = await caller.write(expiringService.methods.put, request, options);
  return { ...toPutResult(answer), lease: answer.lease };
}
