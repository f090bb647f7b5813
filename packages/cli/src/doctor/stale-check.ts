import { Check, type Finding } from '@quorate/admin/findings';
import type { MemberStatus } from '@quorate/client';
import { alarmAdvice, isStaleMessage } from '@quorate/text/findings';

/** A failure for each alarm STALE. The member that has applied most decides, because another may have missed the alarm's end. */
export function findStale(answers: readonly { readonly status: MemberStatus | null }[]): readonly Finding[] {
  const [newest] = answers
    .flatMap(({ status }) => status ?? [])
    .sort((a, b) => b.appliedIndex - a.appliedIndex);
  return (newest?.errors ?? [])
    .filter(isStaleMessage)
    .map((text) => new Check('alarms').found('failure', text.replaceAll(/\p{Cc}/gu, ' '), alarmAdvice.STALE));
}
