import type { MemberDiagnosis } from '@quorate/client';
import { type Level, probeLimits } from '@quorate/text/findings';
import { lacksClientAddress, type LocatedMember } from '../connection/located-member.ts';
import type { Service } from './service.ts';
import type { Answer } from './survey.ts';

/** The answers of one member, or the reason why there are none. */
export type ExaminedMember = LocatedMember &
  Answer & {
    readonly diagnosis: MemberDiagnosis | null;
    /** Only for a voter that answers, or that has no address at which it could be asked. */
    readonly service?: Service | undefined;
  };

/** Whether a member runs, although the command has no address at which to ask it. The other members tell. */
export function runsUnasked(
  { member, endpoint, service }: ExaminedMember,
  members: readonly ExaminedMember[],
): boolean {
  if (endpoint !== null || !lacksClientAddress(member)) return false;
  return service?.kind === 'serves' || answerToPeers(member.id, members) !== undefined;
}

/** The answer of a member to the ping of any other. Undefined if none has reached it. */
export function answerToPeers(
  id: bigint,
  members: readonly ExaminedMember[],
): MemberDiagnosis['peers'][number] | undefined {
  const peers = members.flatMap(({ diagnosis }) => diagnosis?.peers ?? []);
  return peers.find(({ memberId, problem }) => memberId === id && problem === null);
}

/** What the advice for one member depends on besides that member. */
export type Surroundings = { readonly members: readonly ExaminedMember[]; readonly hasSecret: boolean };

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
  ...probeLimits,
  /** Entries that another member had committed before this one was asked. */
  lagEntries: { warning: 600, failure: Infinity },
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

/** Groups the members that have told a value by that value. `text` is such as `n1, n2: A; n3: B`. */
export function partiesBy<Member extends { readonly name: string }>(
  members: readonly Member[],
  valueOf: (member: Member) => string | null,
): { readonly size: number; readonly first: string | null; readonly text: string } {
  const groups = [...Map.groupBy(members, valueOf)].filter(([value]) => value !== null);
  const parties = groups.map(([value, group]) => `${group.map(({ name }) => name).join(', ')}: ${value}`);
  return { size: groups.length, first: groups[0]?.[0] ?? null, text: parties.join('; ') };
}
