export type AlarmType = 'NOSPACE' | 'CORRUPT' | 'UNKNOWN';

/** What to do about an alarm. */
export const alarmAdvice: Readonly<Record<AlarmType, string>> = {
  NOSPACE:
    'Delete keys ("quorate del"), or raise --quota-backend-bytes. With --quota-compaction=false, compact too ("quorate compact"). The alarm then clears itself.',
  CORRUPT:
    'The members compare their data and repair differences. If the alarm persists, see "A member is damaged" in docs/operating/troubleshooting.md.',
  UNKNOWN: 'A newer version of Quorate raised this alarm: run "quorate doctor" of that version.',
};
