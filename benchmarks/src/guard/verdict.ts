import { describeFailures } from '../comparison/comparison-report.ts';
import type { RowResult } from '../comparison/comparison-run.ts';
import { median } from '../comparison/figures.ts';
import { successRateUnit } from '../comparison/sample.ts';

/** In each round, the candidate comes first and the baseline second. */
export type MeasuredRow = Pick<RowResult, 'name' | 'rounds'>;

/** A row that fails the guard. */
export type Finding = { readonly row: string; readonly reason: string };

/** Measures rows on new clusters. `pass` counts from 1. */
export type Measure = (rows: readonly string[], pass: number) => Promise<readonly MeasuredRow[]>;

/** The candidate may need a fifth more CPU time than the baseline, and the baseline may have a fifth more successes. */
const ratioMax = 1.2;
/** Lower than the limit, because noise can hide a loss as well as feign one. */
const suspectRatio = 1.1;
const passesMax = 3;

/**
 * Finds the rows that got worse. A suspect is measured again on new clusters, because a process keeps its luck with the
 * compiler and the heap through all its rounds. It is worse if two of up to three passes say so.
 */
export async function findLosses(rows: readonly string[], measure: Measure): Promise<Finding[]> {
  const findings: Finding[] = [];
  const complaints = new Map<string, string[]>();
  let open = rows;
  for (let pass = 1; open.length > 0 && pass <= passesMax; pass += 1) {
    const undecided: string[] = [];
    for (const row of await measure(open, pass)) {
      const reasons = [...(complaints.get(row.name) ?? []), complaintAbout(row, ratioMax)].filter(
        (each) => each !== null,
      );
      complaints.set(row.name, reasons);
      const isSuspect = reasons.length === 1 || (pass === 1 && complaintAbout(row, suspectRatio) !== null);
      if (reasons.length === 2) findings.push({ row: row.name, reason: reasons.join(', then ') });
      else if (isSuspect) undecided.push(row.name);
    }
    open = undecided;
  }
  return findings;
}

function complaintAbout(row: MeasuredRow, limit: number): string | null {
  const failures = describeFailures(row, 0);
  if (failures !== null) return failures;
  // A baseline whose requests have all failed has no cost to compare with.
  const rounds = row.rounds.filter(
    ([, baseline]) => baseline?.loads?.some(({ requests, errors }) => requests === 0 && errors > 0) !== true,
  );
  for (const unit of Object.keys(rounds[0]?.[0]?.values ?? {})) {
    if (unit !== successRateUnit && !unit.startsWith('CPU')) continue;
    const ratio = medianRatio(rounds, unit);
    if (ratio === null) return `${unit} is unknown`;
    const loss = unit === successRateUnit ? 1 / ratio : ratio;
    if (loss > limit) return `${ratio.toFixed(2)} times the ${unit}`;
  }
  return null;
}

/** The median of the rounds' ratios, because the two turns of a round meet the machine in the same state. */
function medianRatio(rounds: MeasuredRow['rounds'], unit: string): number | null {
  return median(
    rounds.map((round) => {
      const [candidate = Number.NaN, baseline = Number.NaN] = round.map(({ values }) => values[unit]);
      if (!Number.isFinite(candidate + baseline)) return null;
      return candidate === baseline ? 1 : candidate / baseline; // Both can be 0.
    }),
  );
}
