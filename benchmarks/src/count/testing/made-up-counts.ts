import type { Counts, Measurement, RowCounts } from '../counts.ts';

/** A row in which the leader has these functions, and the others have 100 steps in functions too small to name. */
export function rowWith(functions: Readonly<Record<string, number>>): RowCounts {
  const total = Object.values(functions).reduce((sum, steps) => sum + steps, 0);
  const other = { total: 100, functions: {} };
  return { client: other, leader: { total, functions }, followers: other };
}

/** A row in which the leader has one function. */
export function rowOf(steps: number): RowCounts {
  return rowWith({ 'raft/core.ts:step': steps });
}

export function measured(counts: Counts, rest: Partial<Measurement> = {}): Measurement {
  const operations = Object.fromEntries(Object.keys(counts).map((row) => [row, 10_000]));
  return { counts, operations, lacking: {}, errors: {}, ...rest };
}
