import type { Api } from '../../../api/api.ts';
import { idOf, numberOf } from '../../../api/json-values.ts';
import { method } from '../../../api/method.ts';
import { type Key, shownKey } from '../../data/store/key.ts';

export type Lease = {
  /** In hexadecimal, as in commands. */
  readonly id: string;
  readonly ttlSeconds: number;
  /** In milliseconds since 1970, by the browser's clock. */
  readonly endsMs: number;
  readonly keyCount: number;
  /** Some of its keys: those that the user may read. */
  readonly keys: readonly Key[];
};

export type LeaseList = { readonly total: number; readonly leases: readonly Lease[] };

type JsonLease = {
  readonly id?: string;
  readonly granted_ttl?: string;
  readonly remaining_ms?: string;
  readonly key_count?: string;
  readonly keys?: readonly string[];
};

const list = method<
  { readonly limit: number },
  { readonly total?: string; readonly leases?: readonly JsonLease[] }
>('quorate/leases/list');
const timeToLive = method<
  { readonly ID: string; readonly keys: boolean },
  { readonly TTL?: string; readonly keys?: readonly string[] }
>('lease/timetolive');
const revoke = method<{ readonly ID: string }, object>('lease/revoke');

/** Reads the leases that end first. */
export async function readLeases(api: Api, limit: number, signal?: AbortSignal): Promise<LeaseList> {
  const { total, leases = [] } = await api.call(list, { limit }, signal);
  const nowMs = Date.now();
  return {
    total: numberOf(total),
    leases: leases.map(({ id, granted_ttl, remaining_ms, key_count, keys = [] }) => ({
      id: idOf(id),
      ttlSeconds: numberOf(granted_ttl),
      endsMs: nowMs + numberOf(remaining_ms),
      keyCount: numberOf(key_count),
      keys: keys.map((key) => atob(key)),
    })),
  };
}

/** All keys of a lease, or null if it has ended. Rejects if the user may not read one of them. */
export async function readKeysOf(
  api: Api,
  lease: string,
  signal?: AbortSignal,
): Promise<readonly string[] | null> {
  const { TTL, keys = [] } = await api.call(timeToLive, { ID: decimal(lease), keys: true }, signal);
  return TTL === '-1' ? null : keys.map((key) => shownKey(atob(key)));
}

/** When the lease ends by the browser's clock. 0 if it has ended. */
export async function readEndMs(api: Api, lease: string, signal?: AbortSignal): Promise<number> {
  const { TTL } = await api.call(timeToLive, { ID: decimal(lease), keys: false }, signal);
  return TTL === '-1' ? 0 : Date.now() + numberOf(TTL) * 1_000;
}

export async function hasEnded(api: Api, lease: string, signal?: AbortSignal): Promise<boolean> {
  return (await readEndMs(api, lease, signal)) === 0;
}

export async function revokeLease(api: Api, lease: string): Promise<void> {
  await api.call(revoke, { ID: decimal(lease) });
}

function decimal(lease: string): string {
  return (lease.startsWith('-') ? -BigInt(`0x${lease.slice(1)}`) : BigInt(`0x${lease}`)).toString();
}
