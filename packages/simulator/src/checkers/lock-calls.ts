import type { Violation } from '../cluster/run-observer.ts';
import { dataKey, dataValue, type LockRecords } from '../workload/lock-record.ts';

/** The writes are 100 ms apart. So many outlast one attempt to delete the key, and the pause after it. */
const timesFoundMax = 30;

/**
 * Checks what docs/guides/locks.md promises beyond fencing: `lock(name, fn)` resolves only if it had the lock to the end, a
 * waiter that gave up leaves the queue when the cluster works, and data never owns a name.
 */
export function checkLockCalls({ turns, finished, withdrawals, sightings }: LockRecords): Violation | null {
  for (const { client, token, endedUs } of finished) {
    const next = turns.find((turn) => turn.token > token && turn.toldUs < endedUs);
    if (next !== undefined)
      return violation(
        `the function of ${client} under ${token} ended at ${endedUs} us and its call resolved, but ${next.client} had the lock at ${next.toldUs} us`,
      );
  }
  const kept = withdrawals.find(({ timesFound }) => timesFound > timesFoundMax);
  if (kept !== undefined)
    return violation(`${kept.client} gave up, and its key ${kept.key} stays in the queue`);
  const misled = sightings.find(({ value }) => value === dataValue);
  return misled === undefined ? null : violation(`${misled.client} was told that the data ${dataKey} leads`);
}

function violation(explanation: string): Violation {
  return { property: 'lock-fencing', explanation };
}
