import {
  type Author,
  type CheckpointLeases,
  ephemeralKeysVersion,
  ephemeralTtlMaxSeconds,
  type ExpireLeases,
  type LeaseGrantRequest,
  type LeaseGrantResponse,
  type LeaseRevokeResponse,
  type PutResponse,
  type PutWithTtl,
  type RevokeLease,
} from '@quorate/protocol';
import type { CommandAnswer } from './command-answer.ts';
import type { Lease } from '../leases/lease-table.ts';
import { checkQuotasOfPut } from '../quotas/quota-rules.ts';
import { sortInSlices } from '../reads/sliced-sort.ts';
import { responseHeader } from '../response-header.ts';
import type { SlicedRead } from '../sliced-read.ts';
import { StoreError } from '../store-error.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';
import { checkPutTo, executePut } from './write.ts';

/** Throws `lease-exists`. */
export function executeGrant(
  map: VersionedMap,
  { ID, TTL, forKeys }: LeaseGrantRequest,
  author: Author | null,
  clusterVersion: number,
): LeaseGrantResponse {
  const recordsUser = clusterVersion >= ephemeralKeysVersion && TTL > ephemeralTtlMaxSeconds;
  const user = recordsUser ? (author?.user ?? '') : undefined;
  map.leases.grant(ID, TTL, forKeys === true ? 'shared' : 'holder', user);
  return { header: responseHeader(map.revision), ID, TTL, error: '' };
}

/**
 * Ends a lease and deletes its keys, in order and in one revision. Throws `lease-not-found`.
 *
 * A leader's decision that a lease has expired takes effect only in an entry of that leader's term. Otherwise a deposed
 * leader's decision, which is proposed again to the new leader, could end a lease that was renewed since.
 */
export function* executeRevoke(
  map: VersionedMap,
  { id, expiredInTerm }: RevokeLease,
  term: number,
): SlicedRead<LeaseRevokeResponse> {
  if (expiredInTerm === 0 || expiredInTerm === term) {
    const lease = map.leases.get(id);
    if (lease !== undefined) yield* endLease(map, lease);
    else if (map.leases.hasExpired(id) || !map.leases.emptied.remove(id))
      throw new StoreError('lease-not-found');
  }
  return { header: responseHeader(map.revision) };
}

/** Ends leases like `executeRevoke`, and calls `endRevision` after each. Skips those that do not exist. */
export function* executeExpiry(
  map: VersionedMap,
  expiry: ExpireLeases,
  term: number,
  endRevision: () => SlicedRead<void>,
): SlicedRead<void> {
  if (expiry.term !== term) return;
  for (const id of expiry.ids) {
    map.leases.emptied.remove(id);
    const lease = map.leases.get(id);
    if (lease === undefined) continue;
    yield* endLease(map, lease);
    yield* endRevision();
  }
}

function* endLease(map: VersionedMap, lease: Lease): SlicedRead<void> {
  const keys = yield* sortInSlices([...lease.keys], (one, other) => (one < other ? -1 : 1));
  yield* map.deleteKeys(keys);
  map.leases.remove(lease.id);
}

/**
 * Stores the remaining times of leases. A leader's checkpoint takes effect only in an entry of that leader's term,
 * because the leases may have been renewed since a deposed leader measured them.
 */
export function executeLeaseCheckpoint(map: VersionedMap, checkpoint: CheckpointLeases, term: number): void {
  if (checkpoint.term === term) {
    for (const { id, remainingMs } of checkpoint.leases) {
      map.leases.checkpoint(id, remainingMs, map.revision);
    }
  }
}

/** Throws `lease-exists` or `key-not-found`, and changes nothing then. */
export function executePutWithTtl(
  map: VersionedMap,
  { put, ttl }: Required<PutWithTtl>,
  answer: CommandAnswer,
): PutResponse {
  if (put === undefined) {
    throw new StoreError('key-not-provided');
  }
  checkPutTo(map, put);
  if (map.quotas.size > 0) checkQuotasOfPut(map, put);
  map.leases.grant(put.lease, ttl, 'key');
  return executePut(map, put, answer);
}
