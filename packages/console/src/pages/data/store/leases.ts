import type { Api } from '../../../api/api.ts';
import { numberOf } from '../../../api/json-values.ts';
import { method } from '../../../api/method.ts';

export type LeaseTime = {
  readonly remainingSeconds: number;
  readonly grantedSeconds: number;
  /** Whether it is only the TTL of keys, and no lease that a program has granted. */
  readonly isForKeys: boolean;
};

const timeToLive = method<
  { readonly ID: string },
  { readonly TTL?: string; readonly grantedTTL?: string; readonly for_keys?: boolean }
>('lease/timetolive');

/** Ids are decimal. Returns null if the lease has ended. */
export async function readLease(api: Api, lease: string, signal?: AbortSignal): Promise<LeaseTime | null> {
  const { TTL, grantedTTL, for_keys: isForKeys = false } = await api.call(timeToLive, { ID: lease }, signal);
  const remainingSeconds = numberOf(TTL);
  return remainingSeconds < 0 ? null : { remainingSeconds, grantedSeconds: numberOf(grantedTTL), isForKeys };
}

/** A lease id as in commands, and in the names of keys for locks. */
export function hexOfLease(lease: string): string {
  return BigInt(lease).toString(16);
}
