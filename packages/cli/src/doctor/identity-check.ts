import { Check, type Finding, partiesBy } from '@quorate/admin/findings';
import type { LocatedMember } from '../connection/located-member.ts';
import { formatId } from '../format/units.ts';
import { commonHistoryId, findTwoTimelines } from './history-id-check.ts';
import { adviceForRunning } from './silence-advice.ts';
import type { Answer } from './survey.ts';

const splitAdvice =
  'Stop the clients: each cluster accepts writes of its own. If an endpoint or URL is wrong, correct it. Otherwise save a snapshot of each cluster, stop the members of one, and add them to the other with empty data directories.';

/** Checks that the members and the other given endpoints are one cluster. The first finding says whether they are. */
export function checkIdentity(
  members: readonly (LocatedMember & Answer)[],
  others: readonly Answer[],
  hasSecret = false,
): readonly [Finding, ...Finding[]] {
  const answers = [...members, ...others];
  const silent = others.filter(({ status }) => status === null);
  return [
    findTwoTimelines(answers) ?? checkOneCluster(answers),
    ...members.flatMap(checkAddress),
    ...silent.map((answer) =>
      new Check('endpoints').found(
        'warning',
        `no member advertises ${answer.name}, and it does not answer: ${answer.problem}`,
        adviceForRunning(answer, hasSecret) ??
          'Start the member at that address, or remove it from the endpoints of your clients.',
      ),
    ),
  ];
}

function checkOneCluster(answers: readonly Answer[]): Finding {
  const check = new Check('identity');
  const clusters = partiesBy(answers, ({ status }) => status && formatId(status.clusterId));
  if (clusters.size > 1) {
    return check.found('failure', `members belong to different clusters (${clusters.text})`, splitAdvice);
  }
  const lists = partiesBy(answers, ({ memberIds }) => memberIds?.map(formatId).sort().join(' ') ?? null);
  if (lists.size <= 1) {
    const history = commonHistoryId(answers);
    return check.ok(
      `cluster ${clusters.first ?? 'unknown'}${history === null ? '' : `, history ${history}`}`,
    );
  }
  // A copy or a recovered member may have kept the id of its cluster.
  const leaders = answers.map(({ status }) => status?.leader ?? 0n).filter((id) => id !== 0n);
  const isSplit = answers.some(
    ({ status, memberIds = leaders }) =>
      status?.leader !== 0n && leaders.some((id) => !memberIds.includes(id)),
  );
  if (isSplit) {
    return check.found(
      'failure',
      `different clusters have the same id, with these members (${lists.text})`,
      splitAdvice,
    );
  }
  const advice = 'A member has missed a membership change. If that persists, read its log.';
  return check.found('warning', `the lists of members differ (${lists.text})`, advice);
}

function checkAddress({ name, endpoint, member, status }: LocatedMember & Answer): readonly Finding[] {
  if (status === null || status.memberId === member.id) return [];
  const text = `${name} advertises ${endpoint}, but the member ${formatId(status.memberId)} answers there`;
  const advice =
    'Begin its --advertise-client-urls with an address that reaches only this member. Until then, its results are those of the other one.';
  return [new Check('identity', name).found('warning', text, advice)];
}
