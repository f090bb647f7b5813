import { firstOf, type Lease, type SlicedRead, type Store } from '@quorate/kv';
import type { LeaseQuestion, LeaseTime } from '../peers/peer-call.ts';

/** Answers a question about many leases, in steps. The result is sorted by remaining time, shortest first. */
export function* leaseTimes(
  store: Pick<Store, 'lease' | 'leases'>,
  { ids, soonest }: LeaseQuestion,
  remainingMs: (lease: Lease) => number,
): SlicedRead<readonly LeaseTime[]> {
  const wanted = new Map<bigint, LeaseTime>();
  const timeOf = (lease: Lease): LeaseTime => ({ id: lease.id, remainingMs: remainingMs(lease) });
  for (const id of ids) {
    const lease = store.lease(id);
    if (lease !== undefined) wanted.set(id, timeOf(lease));
  }
  if (soonest > 0) {
    const times = Iterator.from(store.leases()).map(timeOf);
    for (const time of yield* firstOf(times, soonest, byEnd)) wanted.set(time.id, time);
  }
  return [...wanted.values()].sort(byEnd);
}

function byEnd(one: LeaseTime, other: LeaseTime): number {
  return one.remainingMs - other.remainingMs;
}
