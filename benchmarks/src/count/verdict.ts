import assert from 'node:assert/strict';
import { type Counts, type Measurement, roles, type RowCounts } from './counts.ts';
import { formatCauses, formatChange } from './report.ts';
import { trendOf } from './tolerance.ts';

/** The result of one row. `lines` say why it has not passed. */
export type Verdict = {
  readonly row: string;
  readonly outcome: 'passed' | 'failed' | 'not compared';
  readonly lines: readonly string[];
};

/** A row fails if it has grown, or if the record is out of date. */
export function judgeByRecord(record: Counts, now: Measurement): Verdict[] {
  const verdicts = Object.keys(now.counts).map((row) => {
    const recorded = record[row];
    if (recorded === undefined) return verdictOf(row, ['The record lacks this row. Add it with --record.']);
    return verdictOf(row, [...growth(row, recorded, now), ...falls(row, recorded, now)]);
  });
  return [...verdicts, ...uncounted(now), ...dropped(record, now)];
}

/** The recorded rows that no longer exist, as failures. */
export function dropped(record: Counts, { counts, lacking, errors }: Measurement): Verdict[] {
  return Object.keys(record)
    .filter((row) => !(row in counts || row in lacking || row in errors))
    .map((row) => verdictOf(row, ['This row is no longer counted. Drop it with --record --reason.']));
}

/** A row fails if it has grown. It is not compared if the other version lacks a method for it. */
export function judgeByVersion(name: string, other: Measurement, now: Measurement): Verdict[] {
  const verdicts = Object.keys(now.counts).map((row): Verdict => {
    const [before, method] = [other.counts[row], other.lacking[row]];
    if (before !== undefined) return verdictOf(row, growth(row, before, now));
    if (method === undefined) return verdictOf(row, [`It does not work with ${name}: ${other.errors[row]}`]);
    return { row, outcome: 'not compared', lines: [`The client of ${name} has no method ${method}.`] };
  });
  return [...verdicts, ...uncounted(now)];
}

/** The rows that have no counts, as failures. */
export function uncounted({ lacking, errors }: Measurement): Verdict[] {
  return [
    ...Object.entries(lacking).map(([row, method]) =>
      verdictOf(row, [`The client has no method ${method}.`]),
    ),
    ...Object.entries(errors).map(([row, error]) => verdictOf(row, [error])),
  ];
}

/** The lines about each role that has grown beyond the tolerance. */
export function growth(row: string, before: RowCounts, now: Measurement): string[] {
  return changes(row, before, now)
    .filter(({ trend }) => trend === 'grown')
    .flatMap(({ role, text, steps }) => [text, ...formatCauses(before[role], steps)]);
}

export function verdictOf(row: string, faults: readonly string[]): Verdict {
  return { row, outcome: faults.length === 0 ? 'passed' : 'failed', lines: faults };
}

function falls(row: string, before: RowCounts, now: Measurement): string[] {
  return changes(row, before, now)
    .filter(({ trend }) => trend === 'fallen')
    .map(({ text }) => `${text}. Keep the gain with --record.`);
}

function changes(row: string, before: RowCounts, now: Measurement) {
  const [counts, operations] = [now.counts[row], now.operations[row]];
  assert(counts !== undefined && operations !== undefined, `${row} was not counted`);
  return roles.map((role) => {
    const [from, steps] = [before[role].total, counts[role]];
    const trend = trendOf(from, steps.total, role, operations);
    return { role, steps, trend, text: `${role}: ${formatChange(from, steps.total)}` };
  });
}
