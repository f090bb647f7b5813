import type { ClusterMember, MemberDiagnosis, MemberStatus } from '@quorate/client';
import type { Level } from '@quorate/console/advice';

/** The answers of one member, or the reason why there are none. */
export type ExaminedMember = {
  readonly name: string;
  /** Null if the member cannot be asked. */
  readonly endpoint: string | null;
  readonly member: ClusterMember;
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

export function ok(check: string, member: string | null, text: string): Finding {
  return { check, member, severity: 'ok', text, advice: null };
}

export function finding(
  severity: Exclude<Severity, 'ok'>,
  check: string,
  member: string | null,
  text: string,
  advice: string,
): Finding {
  return { check, member, severity, text, advice };
}
