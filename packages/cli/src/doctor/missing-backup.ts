import { Check, type Finding } from '@quorate/admin/findings';
import type { ExaminedMember } from './examination.ts';

/** The line about the backup, if the other `findings` have none. Having no backup is no fault. */
export function showMissingBackup(
  members: readonly ExaminedMember[],
  findings: readonly Finding[],
): readonly Finding[] {
  if (findings.some(({ check }) => check === 'backup')) return [];
  // Scripts take an `ok` of the check `backup` to mean that a continuous backup is running.
  const check = new Check('backup setup');
  const diagnoses = members.flatMap(({ diagnosis }) => diagnosis ?? []);
  if (diagnoses.length === 0) return [check.ok('unknown, because no member has reported on it')];
  const settings = diagnoses.flatMap((each) => each.settings ?? []);
  const folder = settings.find(({ name, argument }) => name === 'backup-dir' && argument !== '')?.argument;
  const text =
    folder === undefined ? 'none is configured' : `snapshots in ${folder}, and no continuous backup`;
  const unasked = members.flatMap(({ name, diagnosis }) => (diagnosis === null ? name : []));
  return [check.ok(unasked.length === 0 ? text : `${text}, but ${unasked.join(', ')} could not be asked`)];
}
