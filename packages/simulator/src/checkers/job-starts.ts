import type { Violation } from '../cluster/run-observer.ts';
import type { JobStart } from '../workload/job-worker.ts';

/**
 * Checks that no due time of a job runs twice, unless the job allows another attempt. Runs with later due times or attempts
 * must have greater fencing tokens.
 */
export function checkJobStarts(starts: readonly JobStart[], attemptsMax: number): Violation | null {
  const inOrder = starts.toSorted((one, other) => one.dueMs - other.dueMs || one.attempt - other.attempt);
  for (const [position, start] of inOrder.entries()) {
    if (start.attempt > attemptsMax) return violation(`${textOf(start)}, but the job allows ${attemptsMax}`);
    const before = inOrder[position - 1];
    if (before === undefined) continue;
    const isTwice = before.dueMs === start.dueMs && before.attempt === start.attempt;
    if (isTwice || before.fencingToken >= start.fencingToken)
      return violation(`${textOf(before)}, and ${textOf(start)}`);
  }
  return null;
}

function textOf({ worker, dueMs, attempt, fencingToken }: JobStart): string {
  return `${worker} ran ${new Date(dueMs).toISOString()} as attempt ${attempt} under token ${fencingToken}`;
}

function violation(explanation: string): Violation {
  return { property: 'job-once', explanation };
}
