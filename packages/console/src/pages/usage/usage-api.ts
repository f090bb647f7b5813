import { type NamedQuota, quotasAround } from '@quorate/admin/findings';
import { shortName } from '@quorate/text';
import { ApiError, unimplemented } from '../../api/api-error.ts';
import type { Api } from '../../api/api.ts';
import { numberOf } from '../../api/json-values.ts';
import { method } from '../../api/method.ts';
import { addressOf } from '../../navigation/location.ts';
import { bytesOfKey, type Key, shownKey } from '../data/store/key.ts';

export const addressOfPrefix = (prefix: Key): string => addressOf('usage', { prefix: shownKey(prefix) });

export type RowJson = Partial<
  Record<'prefix' | 'keys' | 'live_bytes' | 'history_bytes' | 'writes', string>
> & {
  readonly is_key?: boolean;
};

type StoreJson = Partial<
  Record<'leases' | 'lease_bytes' | 'client_sessions' | 'client_session_bytes' | 'overhead_bytes', string>
>;

type UsageJson = {
  readonly header?: { readonly revision?: string };
  readonly rows?: readonly RowJson[];
  readonly rest?: RowJson;
  readonly rest_rows?: string;
  readonly total?: RowJson;
  readonly store?: StoreJson;
  readonly window_ms?: number;
  readonly is_partial?: boolean;
};

export const usage = method<{ prefix: string; separator: string; limit: number }, UsageJson>(
  'quorate/browse/usage',
);
export const largest = method<object, UsageJson>('quorate/browse/largest');
export const compact = method<{ readonly revision: string; readonly physical: boolean }, object>(
  'kv/compaction',
);

export type Row = Readonly<Record<'keys' | 'liveBytes' | 'historyBytes' | 'writes', number>> & {
  /** Empty in a sum. */
  readonly name: Key;
  readonly isKey: boolean;
};

export function toRow(row: RowJson = {}): Row {
  return {
    name: atob(row.prefix ?? ''),
    isKey: row.is_key === true,
    keys: numberOf(row.keys),
    liveBytes: numberOf(row.live_bytes),
    historyBytes: numberOf(row.history_bytes),
    writes: numberOf(row.writes),
  };
}

/** What counts toward the quota besides keys and values. */
type StoreUsage = Record<
  'leases' | 'leaseBytes' | 'clientSessions' | 'clientSessionBytes' | 'overheadBytes',
  number
>;

export function toStoreUsage(store: StoreJson): StoreUsage {
  return {
    leases: numberOf(store.leases),
    leaseBytes: numberOf(store.lease_bytes),
    clientSessions: numberOf(store.client_sessions),
    clientSessionBytes: numberOf(store.client_session_bytes),
    overheadBytes: numberOf(store.overhead_bytes),
  };
}

type QuotaJson = Partial<Record<'prefix' | 'max_bytes' | 'max_keys' | 'bytes' | 'keys', string>> & {
  readonly is_counting?: boolean;
};

const listQuotas = method<object, { readonly quotas?: readonly QuotaJson[] }>('quorate/quotas/list', {
  timeoutMs: 10_000,
});

export type Quota = NamedQuota & {
  readonly prefix: Key;
  readonly maxBytes: number | null;
  readonly maxKeys: number | null;
};

/** The quotas that the user may read and that limit some key below `prefix`, the fullest first. None below cluster version 7. */
export async function readQuotas(api: Api, signal: AbortSignal, prefix: Key = ''): Promise<Quota[]> {
  try {
    const { quotas = [] } = await api.call(listQuotas, {}, signal);
    return quotasAround(quotas.map(toQuota), prefix, (quota) => quota.prefix);
  } catch (error) {
    if (error instanceof ApiError && error.code === unimplemented) return [];
    throw error;
  }
}

function toQuota(quota: QuotaJson): Quota {
  const prefix = atob(quota.prefix ?? '');
  return {
    prefix,
    name: shortName(bytesOfKey(prefix)),
    bytes: numberOf(quota.bytes),
    keys: numberOf(quota.keys),
    maxBytes: quota.max_bytes === undefined ? null : numberOf(quota.max_bytes),
    maxKeys: quota.max_keys === undefined ? null : numberOf(quota.max_keys),
    isCounting: quota.is_counting === true,
  };
}
