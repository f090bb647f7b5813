import assert from 'node:assert/strict';
import { AlarmType, type Lineage, type StaleReport } from '@quorate/protocol';
import type { LogClock, TimeTable } from '../time/time-table.ts';
import type { AlarmTable } from './alarm-table.ts';
import type { TermTable } from './term-table.ts';

type ClusterTables = { readonly alarms: AlarmTable; readonly terms: TermTable; readonly times: TimeTable };

/** For each Store, the tables that it has no methods for, because that class is public. */
export const clusterTables = new WeakMap<object, ClusterTables>();

/** The starts of the latest terms that a Store has applied. */
export function lineageOf(store: object): Lineage {
  return tablesOf(store).terms.lineage;
}

/** The timestamps that a Store has applied in this cluster. Null before the first. */
export function logClockOf(store: object): Readonly<LogClock> | null {
  return tablesOf(store).times.clock;
}

/** Whether a Store has applied the report with this id. Its alarm may be cleared by now. */
export function hasStaleReport(store: object, id: string): boolean {
  return tablesOf(store).alarms.staleReports.some((report) => report.id === id);
}

/** The reason for each alarm STALE that is raised in a Store. */
export function standingStaleReports(store: object): readonly StaleReport[] {
  const { all, staleReports } = tablesOf(store).alarms;
  return all
    .filter(({ alarm }) => alarm === AlarmType.STALE)
    .flatMap(({ memberID }) => staleReports.findLast(({ memberId }) => memberId === memberID) ?? []);
}

function tablesOf(store: object): ClusterTables {
  const tables = clusterTables.get(store);
  assert(tables !== undefined, 'only a store has these tables');
  return tables;
}
