import type { Member } from '../member.ts';

/** The message with which probes, the status and the diagnosis report a hung disk. Null while the disk responds. */
export function hungDiskProblem({ health: { diskHungMs } }: Pick<Member, 'health'>): string | null {
  if (diskHungMs === 0) return null;
  return `the disk hangs: a write to the log has had no answer for ${(diskHungMs / 1000).toFixed(1)} s`;
}
