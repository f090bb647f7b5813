import type { ClusterMember } from '@quorate/client';
import { counted, formatId } from '../format/units.ts';

/** A member of the cluster, as the decision needs it. */
export type Standing = {
  readonly member: Pick<ClusterMember, 'id' | 'isLearner'>;
  readonly name: string;
  /** Why it is not in service. Null if it is, or if it is a learner or the member to stop. */
  readonly problem: string | null;
  /** The members that it is known not to reach. */
  readonly unreached: readonly bigint[];
};

/** `wait`: it is not safe now. `never`: it cannot become safe without a change of members. */
export type StopVerdict = { readonly kind: 'safe' | 'wait' | 'never'; readonly reason: string };

/** One look at the cluster. `needless`: it is a pod, and its waiting would keep no majority. */
export type SafetyCheck = {
  readonly kind: StopVerdict['kind'] | 'needless';
  readonly reason: string;
  /** It differs when the members or their votes do. */
  readonly membership?: string;
  /** An address that knows the current members, if the one that was asked does not. */
  readonly betterEndpoint?: string | undefined;
  /** Whether the member to stop is known to serve nothing. */
  readonly isOut?: boolean;
};

/** Whether `which` is the name or the id of the member. A member and its replacement may have the same name. */
export function isNamed({ name, member }: Pick<Standing, 'name' | 'member'>, which: string): boolean {
  return name === which || formatId(member.id) === which;
}

/** Decides whether the voters other than `which` are a majority that is in service, and could elect a leader. */
export function judgeStop(members: readonly Standing[], which: string): StopVerdict {
  const voters = members.filter(({ member }) => !member.isLearner);
  const others = voters.filter((each) => !isNamed(each, which));
  const needed = Math.floor(voters.length / 2) + 1;
  const all = counted(voters.length, 'voter');
  if (others.length < needed) {
    // A learner may be about to get its vote, as in a replacement.
    const kind = members.length > voters.length ? 'wait' : 'never';
    return { kind, reason: `a cluster of ${all} has no majority without it` };
  }
  const serving = others.filter(({ problem }) => problem === null);
  const names = serving.map(({ name }) => name).join(', ');
  if (serving.length < needed) {
    const problems = others.flatMap(({ name, problem }) => (problem === null ? [] : `${name} ${problem}`));
    return { kind: 'wait', reason: `${needed} of ${all} must stay in service, but ${problems.join('; ')}` };
  }
  // Voters that follow the same leader need not reach each other, which shows only when it stops.
  const isLinked = (one: Standing, other: Standing): boolean =>
    !one.unreached.includes(other.member.id) && !other.unreached.includes(one.member.id);
  if (!serving.some((one) => serving.filter((other) => isLinked(one, other)).length >= needed)) {
    return { kind: 'wait', reason: `the other voters (${names}) do not reach each other` };
  }
  return { kind: 'safe', reason: `${serving.length} of ${all} stay in service (${names})` };
}
