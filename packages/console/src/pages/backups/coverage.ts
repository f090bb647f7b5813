import type { BackupState } from '@quorate/admin/findings';
import { formatCount, formatSpan } from '../../components/units.ts';

/** Says which changes the backup lacks. Only its writer knows that. `revision` is the latest one of that member. */
export function coverageOf({ isWriter, ageMs, newest, problem }: BackupState, revision: number): string {
  if (!isWriter) return 'Unknown: no member that answers writes the backup.';
  if (newest === null) return 'The latest state is not known to be restorable.';
  if (ageMs === 0 && newest.revision >= revision)
    return problem === null ? 'It has all changes.' : 'Unknown: the last attempt to use the backup failed.';
  const age = ageMs < 1_000 ? '' : `, for at least ${formatSpan(ageMs)}`;
  return `It lacks the changes after revision ${formatCount(newest.revision)}${age}.`;
}
