import type { Recovery } from '../run/recovery.ts';
import type { Outage, OutageResult, SpeedResult } from '../run/result.ts';
import { scenarioColumns } from './scenario-columns.ts';

export type Table = {
  readonly headings: readonly string[];
  readonly rows: readonly (readonly string[])[];
  /** The position of the first column with numbers. */
  readonly numbersFrom: number;
};

/** One row for each scenario, and below it one for each kind of operation, if there are several. */
export function speedTable(speeds: readonly SpeedResult[]): Table {
  const columns = scenarioColumns(speeds.map(({ scenario }) => scenario));
  const hasKinds = speeds.some(({ operations }) => operations.length > 1);
  const headings = [
    ...columns.map(({ heading }) => heading),
    ...(hasKinds ? ['OPERATION'] : []),
    ...['OPS/S', 'P50 MS', 'P90', 'P99', 'P99.9', 'MAX', 'CPU US/OP', 'FSYNCS/OP', 'MIB'],
  ];
  const rows = speeds.flatMap(({ scenario, operations, ...usage }) =>
    operations.map(({ kind, perSecond, latencies }, index) => [
      ...columns.map(({ cell }) => (index === 0 ? cell(scenario) : '')),
      ...(hasKinds ? [kind] : []),
      perSecond.toFixed(0),
      ...[latencies.p50, latencies.p90, latencies.p99, latencies.p999, latencies.max].map(milliseconds),
      ...(index === 0 ? usageCells(usage) : []),
    ]),
  );
  return { headings, rows, numbersFrom: columns.length + (hasKinds ? 1 : 0) };
}

/** One row for each scenario and fault. */
export function outageTable(results: readonly OutageResult[]): Table {
  const columns = scenarioColumns(results.map(({ scenario }) => scenario));
  const headings = [
    ...columns.map(({ heading }) => heading),
    ...['FAULT', 'TIMES', 'MEDIAN GAP', 'SHORTEST', 'LONGEST', 'FAILED', 'ANSWERED'],
    ...['P50 BEFORE', 'P50 AFTER', 'BACK AFTER', 'NEW LEADERS', 'LEASES LOST'],
  ];
  const rows = results.map(({ scenario, fault, target, outages }) => {
    const byGap = outages.toSorted((one, other) => one.gapMs - other.gapMs);
    return [
      ...columns.map(({ cell }) => cell(scenario)),
      `${fault} ${target}`,
      String(outages.length),
      ...[byGap[Math.floor(byGap.length / 2)], byGap[0], byGap.at(-1)].map(gapText),
      String(sum(outages.flatMap(({ errors }) => Object.values(errors).map(({ count }) => count)))),
      String(sum(outages.map(({ answered }) => answered))),
      ...recoveryCells(outages),
    ];
  });
  return { headings, rows, numbersFrom: columns.length + 1 };
}

/** What all members used for an operation, and the memory of the largest. Empty if they do not tell. */
function usageCells({
  cpuUsPerOperation,
  flushesPerOperation,
  residentBytes,
}: Pick<SpeedResult, 'cpuUsPerOperation' | 'flushesPerOperation' | 'residentBytes'>): readonly string[] {
  return [
    cpuUsPerOperation?.toFixed(0) ?? '',
    flushesPerOperation?.toFixed(2) ?? '',
    residentBytes === null ? '' : (residentBytes / 2 ** 20).toFixed(0),
  ];
}

/** The latencies are the medians over the outages, the time until they are back is the longest, and the counts are sums. */
function recoveryCells(outages: readonly Outage[]): readonly string[] {
  const sorted = (field: keyof Recovery): number[] =>
    outages.map((outage) => outage[field] ?? Number.POSITIVE_INFINITY).sort((one, other) => one - other);
  const text = (ms: number | undefined, otherwise: string): string =>
    Number.isFinite(ms) ? `${ms} ms` : otherwise;
  const middle = Math.floor(outages.length / 2);
  const changes = sum(outages.map(({ leaderChanges }) => leaderChanges ?? Number.NaN));
  return [
    text(sorted('medianBeforeMs')[middle], 'failed'),
    text(sorted('medianAfterMs')[middle], 'failed'),
    text(sorted('backAfterMs').at(-1), 'not back'),
    Number.isNaN(changes) ? '' : String(changes),
    String(outages.filter(({ isLeaseKept }) => isLeaseKept === false).length),
  ];
}

function gapText(outage: Outage | undefined): string {
  if (outage === undefined) return '';
  return `${outage.isOpen ? '> ' : ''}${outage.gapMs} ms`;
}

function milliseconds(microseconds: number): string {
  return (microseconds / 1000).toFixed(2);
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
