import type { Member } from '../member.ts';

/** The line with which probes, the status and the diagnosis name a hung disk. Null while the disk answers. */
export function hungDiskProblem({ health: { diskHungMs } }: Pick<Member, 'health'>): string | null {
  if (diskHungMs === 0) return null;
  return `the disk hangs: a write to the log has had no answer for ${(diskHungMs / 1000).toFixed(1)} s`;
}
