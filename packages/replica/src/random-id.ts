import { skipOwnershipLeases } from '@quorate/protocol';
import type { Random } from './ports.ts';

/** A new id for a lease, a client session or a timeline. It is positive as a signed number, because clients print and parse it. */
export function randomId(random: Random): bigint {
  return (BigInt(random.integer(2 ** 31)) << 32n) | BigInt(random.integer(2 ** 32 - 1) + 1);
}

/** With 17 decimal digits, an id cannot be taken for a hexadecimal one. Commands read both forms. */
const idMin = 10n ** 16n;
const idMax = 2n ** 63n - 1n;

/**
 * A new id for a lease, a random step above the last one. Leases that begin together mostly end together, and are then
 * neighbours in the engine and in memory.
 */
export function idAfter(last: bigint | null, random: Random): bigint {
  const next = last === null ? null : last + BigInt(random.integer(2 ** 24) + 1);
  if (next !== null && next <= idMax) return skipOwnershipLeases(next);
  const first = randomId(random);
  return first < idMin ? first + idMin : skipOwnershipLeases(first);
}
