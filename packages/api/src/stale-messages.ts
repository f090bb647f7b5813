import type { Store } from '@quorate/kv';
import { type ClusterTablesOwner, standingStaleReports } from '@quorate/kv/internal';
import { AlarmType } from '@quorate/protocol';
import { staleMessage } from '@quorate/protocol/internal/findings';

/** Whether the alarm STALE is raised. */
export function isStale(store: Pick<Store, 'alarms'>): boolean {
  return store.alarms().some(({ alarm }) => alarm === AlarmType.STALE);
}

/** The explanation of each STALE alarm that is raised. */
export function staleMessages(store: Pick<Store, 'alarms'> & ClusterTablesOwner): readonly string[] {
  if (!isStale(store)) return [];
  return standingStaleReports(store).map(({ description }) => staleMessage(description));
}
