/**
 * An *ownership lease* belongs to a lock, a leader, a registration or a job, and counts downtime. It is granted `for_keys`,
 * so that a member without a renewal file logs its end. Only its id tells it from the TTL of keys: these 2^40 ids are reserved for it.
 * The range is in stored data, so it cannot change.
 */
const firstId = 0x6c6f_6300_0000_0000n;
const idCount = 2n ** 40n;

export function isOwnershipLease(id: bigint): boolean {
  return id >= firstId && id < firstId + idCount;
}

/** The id of an ownership lease, made of the low 40 bits of a number. */
export function ownershipLeaseId(number: bigint): bigint {
  return firstId + (number % idCount);
}

/** Moves an id that a member has chosen out of the reserved range. */
export function skipOwnershipLeases(id: bigint): bigint {
  return isOwnershipLease(id) ? id + idCount : id;
}
