import type { diagnostics } from '@quorate/protocol';
import type { Replica } from '@quorate/replica';
import { setting, sizeText } from '@quorate/text';
import { alarmAdvice, isStaleMessage } from '@quorate/text/findings';
import type { Expiry } from '../../network/tls/credentials.ts';

export type Condition = {
  readonly nowMs: number;
  readonly expiries: readonly Expiry[];
  readonly isIsolated: boolean;
  /** The explanation of each STALE alarm. */
  readonly stale?: readonly string[];
  /** The use of the reserve, while the alarm NOSPACE is raised. */
  readonly reserve?: ReturnType<Replica['reserveUse']>;
  /** Whether the member trusts two cluster secrets. */
  readonly isRotating: boolean;
  /**
   * Whether the member would look for its cluster after losing its data, but its initial cluster lists no other member.
   */
  readonly listsNoPeer?: boolean;
  /** Whether the member has the option `start-empty`. */
  readonly startsEmpty?: boolean;
  /** What the member keeps warning about. */
  readonly warnings: readonly string[];
};

/** How long before its expiry a certificate is a concern. Neither the log nor the alert warns earlier. */
const expiryWarningMs = 30 * 86_400_000;

const isolation: diagnostics.Concern = {
  check: 'data',
  isFailure: true,
  text: 'serves nothing, because its data is wrong',
  advice:
    'It repairs itself within minutes if a majority has the right data. Otherwise see "A member is damaged" in docs/operating/troubleshooting.md.',
};

const rotation: diagnostics.Concern = {
  check: 'secret',
  isFailure: false,
  text: 'trusts two cluster secrets',
  advice: 'Complete the rotation: see "quorate help secret". Until then, the old secret gives full access.',
};

const loneList: diagnostics.Concern = {
  check: 'settings',
  isFailure: false,
  text: 'lists no other member: without its data, and cut off from them, it would bootstrap a second cluster',
  advice: 'Name all members in its configuration, and restart it.',
};

const emptyStart: diagnostics.Concern = {
  check: 'settings',
  isFailure: false,
  text: `has the option ${String(setting('start-empty'))}: after a loss of all data, it would serve an empty store although there is a backup`,
  advice: 'Remove the option, and restart the member. Only the first start needs it.',
};

/** What is wrong with a member right now, by its own knowledge. */
export function concernsOf({
  nowMs,
  expiries,
  isIsolated,
  stale = [],
  reserve = null,
  isRotating,
  listsNoPeer = false,
  startsEmpty = false,
  warnings,
}: Condition): diagnostics.Concern[] {
  const ending = expiries.filter(({ untilMs }) => untilMs - nowMs <= expiryWarningMs);
  return [
    ...stale.map((text) => ({ check: 'alarms', isFailure: true, text, advice: alarmAdvice.STALE })),
    ...(isIsolated && stale.length === 0 ? [isolation] : []),
    ...(reserve === null ? [] : [reserveConcern(reserve.usedBytes, reserve.sizeBytes)]),
    ...(isRotating ? [rotation] : []),
    ...(listsNoPeer ? [loneList] : []),
    ...(startsEmpty ? [emptyStart] : []),
    ...ending.map(({ file, untilMs }) => ({
      check: 'certificate',
      isFailure: untilMs <= nowMs,
      text: `${file} ${untilMs <= nowMs ? 'expired' : 'expires'} on ${new Date(untilMs).toISOString()}`,
      advice:
        'Renew it with "quorate certs renew", and copy the files. The member uses them without a restart, and cannot start or connect with expired ones.',
    })),
    ...warnings
      .filter((text) => !isStaleMessage(text))
      .map((text) => ({
        check: 'log',
        isFailure: false,
        text,
        advice: "Fix the cause. The member's log has the details.",
      })),
  ];
}

/** This is no failure, because the alarm is one already. */
function reserveConcern(usedBytes: number, sizeBytes: number): diagnostics.Concern {
  return {
    check: 'reserve',
    isFailure: false,
    text: `${sizeText(usedBytes)} of ${sizeText(sizeBytes)} in use`,
    advice:
      "Free space soon. BullMQ's workers stop when half of the reserve is in use, and locks and elections when all is.",
  };
}
