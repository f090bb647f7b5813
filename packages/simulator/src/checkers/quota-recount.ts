import { type Store, thisMember, toKey } from '@quorate/kv';
import type { Violation } from '../cluster/run-observer.ts';
import { rangeRequest, toBytes } from '../workload/requests.ts';

/** Checks that the usage of each quota of a member equals that of the keys which the member returns. */
export function recountQuotas(who: string, store: Store): Violation | null {
  for (const quota of store.quotas.list()) {
    const prefix = toKey(quota.prefix);
    // No key of a run continues a prefix with the highest byte.
    const { kvs } = store.range(
      rangeRequest({ key: quota.prefix, rangeEnd: toBytes(`${prefix}\xff`) }),
      thisMember,
    );
    // A first count has reached only the first keys.
    const counted = quota.isCounting ? kvs.slice(0, quota.keys) : kvs;
    const bytes = counted.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
    if (counted.length === quota.keys && bytes === quota.bytes) continue;
    const claim = `${who} counts ${quota.keys} keys and ${quota.bytes} bytes below ${prefix} after entry ${store.appliedIndex}`;
    return { property: 'quota-recount', explanation: `${claim}, but has ${counted.length} and ${bytes}` };
  }
  return null;
}
