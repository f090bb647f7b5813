import { expiringService } from '@quorate/protocol/internal';
import type { Bytes } from '../bytes.ts';
import type { Caller, CallOptions } from '../calls/caller.ts';
import { KeyValue } from '../key-value.ts';
import { toLeaseRequest } from './lease.ts';
import { type PutOptions, toPutRequest } from './operation.ts';
import type { PutResult } from '../calls/put-result.ts';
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
  const method = expiringService.methods.put;
  const answer = await caller.call({ method, request, kind: 'session-write', to: 'leader' }, options);
  const previous = answer.prevKv === undefined ? null : new KeyValue(answer.prevKv);
  return { revision: answer.header?.revision ?? 0, previous, lease: answer.lease };
}
