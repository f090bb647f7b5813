import type { MemberDiagnosis } from '@quorate/client';
import { probeLimits } from '@quorate/text/findings';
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

/** Limits that only this command checks. The console shares the others. */
export const doctorLimits = {
  ...probeLimits,
  /** Entries that another member had committed before this one was asked. */
  lagEntries: { warning: 600, failure: Infinity },
} as const;
