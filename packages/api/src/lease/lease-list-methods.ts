import { type Key, type SlicedRead, toBytes } from '@quorate/kv';
import { leasesService, type LeaseSummary } from '@quorate/protocol';
import type { LeaseTime } from '@quorate/replica';
import { mayReadAllKeys, mayReadKey, visibleLeases } from '../auth/lease-rights.ts';
import { unary, type Method } from '../method.ts';
import { readsData } from '../rules.ts';
import type { CallContext } from '../calls/call-context.ts';
import { listQueues } from '../concurrency/queue-list.ts';
import { listLimit } from '../calls/list-limit.ts';
import { currentHeader, type Member } from '../member.ts';

/** The maximum number of keys that are listed for a lease. */
const keysMax = 10;
/** The number of keys that are examined between two yields. */
const stepKeys = 1_000;
/** The maximum number of leases in one request to the leader for their remaining times. */
const askedMax = 10_000;

const { methods } = leasesService;

/** Quorate's own Leases service, which the console calls. It leaves out what the user may not read. */
export const leaseListMethods: readonly Method[] = [
  unary({
    rpc: methods.list,
    ...readsData,
    routes: ['/v3/quorate/leases/list'],
    handle: async ({ member }, { limit }, context) => {
      const { total, times } = await soonestVisible(member, listLimit(limit), context);
      const leases = await member.readTurns.run(summaries(member, times, context), context);
      return { header: currentHeader(member), total, leases };
    },
  }),
  unary({
    rpc: methods.queues,
    ...readsData,
    routes: ['/v3/quorate/leases/queues'],
    handle: async ({ member }, { limit }, context) => {
      const { total, queues } = await listQueues(member, listLimit(limit), context);
      return { header: currentHeader(member), total, queues };
    },
  }),
];

/** The leases that end first among those that the user may see. `total` also counts those beyond `limit`. */
async function soonestVisible(
  member: Member,
  limit: number,
  context: CallContext,
): Promise<{ readonly total: number; readonly times: readonly LeaseTime[] }> {
  await member.linearize(context);
  const rights = member.store.auth.rightsOf(context.author);
  if (mayReadAllKeys(rights)) {
    const times = await member.leases.times({ ids: [], soonest: limit }, context);
    return { total: member.store.sizes.leases, times };
  }
  const { ids } = await member.readTurns.run(visibleLeases(member, rights), context);
  let times: readonly LeaseTime[] = [];
  for (let start = 0; start < ids.length; start += askedMax) {
    const more = await member.leases.times({ ids: ids.slice(start, start + askedMax), soonest: 0 }, context);
    times = [...times, ...more].sort((one, other) => one.remainingMs - other.remainingMs).slice(0, limit);
  }
  return { total: ids.length, times };
}

/** Leaves out leases that have ended. */
function* summaries(
  { store }: Member,
  times: readonly LeaseTime[],
  { author }: CallContext,
): SlicedRead<LeaseSummary[]> {
  const rights = store.auth.rightsOf(author);
  const mayReadAll = mayReadAllKeys(rights);
  const listed: LeaseSummary[] = [];
  let looked = 0;
  for (const { id, remainingMs } of times) {
    const lease = store.lease(id);
    if (lease === undefined) continue;
    const keys: Key[] = mayReadAll ? [...lease.keys.values().take(keysMax)] : [];
    let keyCount = mayReadAll ? lease.keys.size : 0;
    for (const key of mayReadAll ? [] : lease.keys) {
      looked += 1;
      if (looked % stepKeys === 0) yield;
      if (!mayReadKey(rights, key)) continue;
      keyCount += 1;
      if (keys.length < keysMax) keys.push(key);
    }
    listed.push({ id, grantedTtl: lease.ttlSeconds, remainingMs, keyCount, keys: keys.sort().map(toBytes) });
  }
  return listed;
}
