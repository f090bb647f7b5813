import { assert } from '@quorate/raft';

/**
 * The number of acknowledgements after which a one-round-trip write is complete: 3 of 3 voters, 3 of 4, 4 of 5, 5 of 6,
 * 6 of 7.
 *
 * A new leader may have the durability logs of a bare majority only. Two things must be certain there:
 *
 * - Most of these logs have the complete write.
 * - Few of them have a write that started later, but has a lower timestamp. Only the voters that did not acknowledge the
 *   first write accept such a write.
 *
 * So the voters that did not acknowledge must be fewer than half of every majority. Skyros (SOSP 2021) needs the same
 * number for a rule of its own.
 */
export function fastQuorum(voters: number): number {
  assert(Number.isSafeInteger(voters) && voters > 0, 'a cluster has voters');
  return voters - Math.ceil(majorityOf(voters) / 2) + 1;
}

/**
 * The least number of the `collected` durability logs in which a complete write appears: all but those of the voters
 * that did not acknowledge it. At least a majority must be collected.
 */
export function recoveryThreshold(collected: number, voters: number): number {
  const missing = voters - fastQuorum(voters);
  assert(Number.isSafeInteger(collected) && collected <= voters, 'only voters have durability logs');
  assert(collected >= majorityOf(voters), 'recovery needs the durability logs of a majority');
  return collected - missing;
}

function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}
