import type { Random } from './ports.ts';

/** A new id for a lease or a client session. It is positive as a signed number, because clients print and parse it. */
export function randomId(random: Random): bigint {
  return (BigInt(random.integer(2 ** 31)) << 32n) | BigInt(random.integer(2 ** 32 - 1) + 1);
}
