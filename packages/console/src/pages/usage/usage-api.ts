import { numberOf } from '../../api/json-values.ts';
import { method } from '../../api/method.ts';
import { addressOf } from '../../navigation/location.ts';
import { type Key, shownKey } from '../data/store/key.ts';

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
