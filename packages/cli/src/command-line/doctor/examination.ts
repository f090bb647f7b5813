import type { MemberDiagnosis, MemberStatus } from '@quorate/client';
import type { Level } from '@quorate/console/advice';
import type { LocatedMember } from '../connection/located-member.ts';

/** The answers of one member, or the reason why there are none. */
export type ExaminedMember = LocatedMember & {
  readonly status: MemberStatus | null;
  readonly diagnosis: MemberDiagnosis | null;
  /** Why `status` or `diagnosis` is null; null if neither is. */
  readonly problem: string | null;
};

/** `failure`: something does not work, or will soon fail. `warning`: it works, but should be changed. */
export type Severity = Level;

export type Finding = {
  readonly check: string;
  /** The name of the member; null if the finding concerns the whole cluster. */
  readonly member: string | null;
  readonly severity: Severity;
  readonly text: string;
  /** What to do about it; null if the severity is `ok`. */
  readonly advice: string | null;
};

/** Limits that only this command checks. The console shares the others. */
export const doctorLimits = {
  /** Each write waits until a majority has flushed it, and a slow disk also delays heartbeats. */
  flushMs: { warning: 10, failure: 100 },
  /** Only logs and leases depend on the clocks. Such an offset means that no time service sets them. */
  clockOffsetMs: { warning: 500, failure: 10_000 },
} as const;

/** Makes the findings of one check, about a member or else about the whole cluster. */
export class Check {
  readonly #subject: Pick<Finding, 'check' | 'member'>;

  constructor(check: string, member: string | null = null) {
    this.#subject = { check, member };
  }

  ok(text: string): Finding {
    return this.found('ok', text, '');
  }

  /** The advice counts only if the severity is not `ok`. */
  found(severity: Severity, text: string, advice: string): Finding {
    return { ...this.#subject, severity, text, advice: severity === 'ok' ? null : advice };
  }
}
