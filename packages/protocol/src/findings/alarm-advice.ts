export type AlarmType = 'NOSPACE' | 'CORRUPT' | 'UNKNOWN';

/** What to do about an alarm. */
export const alarmAdvice: Readonly<Record<AlarmType, string>> = {
  NOSPACE:
    'Delete keys ("quorate del"), or raise --quota-backend-bytes. With --quota-compaction=false, compact too ("quorate compact"). The alarm then clears itself.',
  CORRUPT:
    'The members compare their data and repair differences. If the alarm persists, see "A member is damaged" in docs/operating/troubleshooting.md.',
  UNKNOWN: 'A newer version of Quorate raised this alarm: run "quorate doctor" of that version.',
};

/** What to do about the alarm NOSPACE of a member that does not answer. */
export function silentAlarmAdvice(name: string): string {
  return `${name} does not answer, so it cannot clear its alarm, which blocks writes on all members. Start it, remove it ("quorate member remove ${name}"), or run "quorate alarm disarm".`;
}
