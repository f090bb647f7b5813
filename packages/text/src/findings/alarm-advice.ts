import { shellWord } from '../shell-word.ts';

export type AlarmType = 'NOSPACE' | 'CORRUPT' | 'STALE' | 'UNKNOWN';

/** What to do about an alarm. */
export const alarmAdvice: Readonly<Record<AlarmType, string>> = {
  NOSPACE:
    'Delete keys ("quorate del"), or raise --quota-backend-bytes. With --quota-compaction=false, compact too ("quorate compact"). The alarm then clears itself. From cluster version 7 on, a reserve keeps locks and leaders working meanwhile: see docs/operating/space.md#the-reserve.',
  CORRUPT:
    'The members compare their data and repair differences. If the alarm persists, see "A member is damaged" in docs/operating/troubleshooting.md.',
  STALE:
    'Compare both sides first: the alarm describes them, and "quorate backup list" shows each chain. If another cluster, such as staging or a clone, shares the backup URL, nothing may be missing here. Delete no data directory and no backup before you have chosen. To keep the writes that the cluster lacks, stop all members, and start them on the data that has those writes, or restore the backup that has them. To keep the data of the cluster and give up those writes, run "quorate alarm disarm". See docs/operating/troubleshooting.md#the-alarm-stale.',
  UNKNOWN: 'A newer version of Quorate raised this alarm: run "quorate doctor" of that version.',
};

/** What to do about the alarm NOSPACE of a member that does not answer. */
export function silentAlarmAdvice(name: string): string {
  return `${name} does not answer, so it cannot clear its alarm, which blocks writes that need space on all members. Start it, remove it ("quorate member remove ${shellWord(name)}"), or run "quorate alarm disarm".`;
}

const stalePrefix = 'alarm STALE: the cluster serves nothing, because ';

/** Explains an alarm STALE by the description of its report. A member has this text among the errors of its status. */
export function staleMessage(description: string): string {
  return stalePrefix + description;
}

export function isStaleMessage(text: string): boolean {
  return text.startsWith(stalePrefix);
}
