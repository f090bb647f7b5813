import type { UnaryAttempt } from '@quorate/client';
import { kvService, leaseService } from '@quorate/protocol';
import type { Interceptor } from '../clients/client-process.ts';
import type { LeaseRecord } from './lease-record.ts';
import { toText } from './requests.ts';

const { leaseGrant, leaseKeepAlive } = leaseService.methods;
const { txn } = kvService.methods;

/** Reads from the wire what members tell the holders of locks, and their clients keep to themselves. */
export class LockProxy implements Interceptor {
  readonly leases = new Map<bigint, LeaseRecord>();
  /** By value, the revision in the latest answer to its proclamation. */
  readonly revisions = new Map<string, number>();

  answered({ path, body }: UnaryAttempt, answer: Uint8Array, sentUs: number): void {
    if (path === leaseGrant.path) {
      const { ID: id, TTL: ttlSeconds } = leaseGrant.response.decode(answer);
      this.leases.set(id, { id, client: 'a client of the lock', ttlSeconds, promisedUs: [sentUs] });
    } else if (path === leaseKeepAlive.path) {
      const { ID, TTL } = leaseKeepAlive.response.decode(answer);
      if (TTL > 0) this.leases.get(ID)?.promisedUs.push(sentUs);
    } else if (path === txn.path) {
      const request = txn.request.decode(body).success[0]?.request;
      const { succeeded, header } = txn.response.decode(answer);
      if (succeeded && request?.$case === 'requestPut')
        this.revisions.set(toText(request.requestPut.value), header?.revision ?? 0);
    }
  }
}
