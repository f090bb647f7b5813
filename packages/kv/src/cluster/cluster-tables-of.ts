import { AlarmType, type Lineage, type StaleReport } from '@quorate/protocol';
import type { LogClock, TimeTable } from '../time/time-table.ts';
import type { AlarmTable } from './alarm-table.ts';
import type { TermTable } from './term-table.ts';

export type ClusterTables = {
  readonly alarms: AlarmTable;
  readonly terms: TermTable;
  readonly times: TimeTable;
};

/** A Store. */
export type ClusterTablesOwner = {
  /** @internal */
  readonly clusterTables: ClusterTables;
};

/** The starts of the latest terms that a Store has applied. */
export function lineageOf(store: ClusterTablesOwner): Lineage {
  return store.clusterTables.terms.lineage;
}

/** The state of the timestamps that a Store has applied in this cluster. Null before the first timestamp. */
export function logClockOf(store: ClusterTablesOwner): Readonly<LogClock> | null {
  return store.clusterTables.times.clock;
}

/** Whether a Store has applied the report with this id. Its alarm may be cleared by now. */
export function hasStaleReport(store: ClusterTablesOwner, id: string): boolean {
  return store.clusterTables.alarms.staleReports.some((report) => report.id === id);
}

/** The latest report behind each STALE alarm that is raised in a Store. */
export function standingStaleReports(store: ClusterTablesOwner): readonly StaleReport[] {
  const { all, staleReports } = store.clusterTables.alarms;
  return all
    .filter(({ alarm }) => alarm === AlarmType.STALE)
    .flatMap(({ memberID }) => staleReports.findLast(({ memberId }) => memberId === memberID) ?? []);
}
