import { type ClusterFacts, type Finding, judgeCluster, type MemberFacts } from '@quorate/admin/findings';
import { checkSharedBackup } from './agreement-checks.ts';
import { answerToPeers, type ExaminedMember, runsUnasked, type Surroundings } from './examination.ts';
import { checkHistory } from './history-check.ts';
import { checkIdentity } from './identity-check.ts';
import { namesHungDisk } from './service.ts';
import { adviceByPeers, adviceForOtherTimeline, adviceForRunning } from './silence-advice.ts';
import type { Answer } from './survey.ts';

/** Checks the cluster as a whole: by the shared rules, and by those that need an answer from each member. */
export function checkCluster(
  members: readonly ExaminedMember[],
  found: Partial<ClusterFacts> = {},
  otherEndpoints: readonly Answer[] = [],
  hasSecret = false,
): readonly Finding[] {
  return [
    ...judgeCluster({ ...clusterFacts({ members, hasSecret }), ...found }),
    ...checkSharedBackup(members),
    ...checkIdentity(members, otherEndpoints, hasSecret),
    ...checkHistory(members),
  ];
}

export const route = 'this host can reach the client URLs';

/** The answers of the members, for the rules that the command shares with the console. */
export function clusterFacts(around: Surroundings): ClusterFacts {
  return { ...around, route, members: around.members.map((each) => memberFacts(each, around)) };
}

export function memberFacts(examined: ExaminedMember, { members, hasSecret }: Surroundings): MemberFacts {
  const { member, status, diagnosis, service, endpoint } = examined;
  const isUnasked = runsUnasked(examined, members);
  const otherTimeline = adviceForOtherTimeline(examined, members);
  const advice = adviceForRunning(examined, hasSecret) ?? otherTimeline ?? adviceByPeers(examined, members);
  const silence = { problem: examined.problem ?? '', where: endpoint ? ` at ${endpoint}` : '', advice };
  const serves = service?.kind === 'serves' || (service?.kind === 'unknown' && isUnasked);
  return {
    ...status,
    ...(diagnosis && { backup: null, ...diagnosis }),
    ...member,
    name: examined.name,
    otherTimeline,
    silence: status === null && !isUnasked ? silence : null,
    // A member whose disk hangs answers the doctor, but not its leader.
    isOut: service?.kind === 'out' || status?.errors.some(namesHungDisk) === true,
    // At an address that members share, any of them answers for this one. It may also have no address.
    servesUnseen: serves && status?.memberId !== member.id,
    release: (isUnasked ? answerToPeers(member.id, members) : diagnosis)?.version || undefined,
  };
}
