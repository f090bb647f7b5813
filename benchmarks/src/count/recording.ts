import { byRole, type Counts, type Measurement, roles, type RowCounts } from './counts.ts';
import { formatChange } from './report.ts';
import { dropped, growth, uncounted, type Verdict, verdictOf } from './verdict.ts';

export type Recording = {
  readonly verdicts: readonly Verdict[];
  /** The new record. Null if a row has failed. */
  readonly record: Counts | null;
  /** The lines for the commit's message. Empty if no number rises. */
  readonly message: readonly string[];
};

/**
 * Decides what to record. No number rises without a reason, or many small rises would add up unseen. So without one, a count
 * within the tolerance keeps its lower number, and a count beyond it fails.
 */
export function planRecording(old: Counts, now: Measurement, reason: string | null): Recording {
  const verdicts = uncounted(now);
  const record: Record<string, RowCounts> = {};
  const rises: string[] = [];
  if (reason === null) verdicts.push(...dropped(old, now));
  else rises.push(...dropped(old, now).map(({ row }) => `- ${row}: no longer counted`));
  for (const [row, counts] of Object.entries(now.counts)) {
    const before = old[row] ?? counts;
    const higher = roles.filter((role) => counts[role].total > before[role].total);
    if (reason === null) {
      record[row] = byRole((role) => (higher.includes(role) ? before[role] : counts[role]));
    } else {
      record[row] = counts;
      rises.push(
        ...higher.map((role) => `- ${row}, ${role}: ${formatChange(before[role].total, counts[role].total)}`),
      );
    }
    verdicts.push(verdictOf(row, reason === null ? growth(row, before, now) : []));
  }
  if (verdicts.some(({ outcome }) => outcome === 'failed')) return { verdicts, record: null, message: [] };
  return { verdicts, record, message: rises.length === 0 ? [] : [`Raises counts: ${reason}`, ...rises] };
}
