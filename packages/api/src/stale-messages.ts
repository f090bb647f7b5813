import { type ClusterTablesOwner, standingStaleReports, type Store } from '@quorate/kv';
import { AlarmType } from '@quorate/protocol';
import { staleMessage } from '@quorate/text/findings';

/** Whether the alarm STALE is raised. */
export function isStale(store: Pick<Store, 'alarms'>): boolean {
  return store.alarms().some(({ alarm }) => alarm === AlarmType.STALE);
}

/** The explanation of each STALE alarm that is raised. */
export function staleMessages(store: Pick<Store, 'alarms'> & ClusterTablesOwner): readonly string[] {
  if (!isStale(store)) return [];
  return standingStaleReports(store).map(({ description }) => staleMessage(description));
}
