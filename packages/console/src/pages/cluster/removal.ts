import type { ClusterReport, MemberReport } from '../../api/cluster-report.ts';
import { counted } from '../../components/units.ts';
import { isAnswering, leaderOf, shownNameOf, quorumOf, spareOf } from './quorum.ts';

/** What happens if a member is removed. */
export type Removal = {
  /** Whether the cluster could not write any more, so that it must not happen. */
  readonly isHarmful: boolean;
  readonly consequences: readonly string[];
};

export function removalOf(member: MemberReport, report: ClusterReport): Removal {
  const { members } = report;
  const name = shownNameOf(member);
  const after = quorumOf(members.filter(({ id }) => id !== member.id));
  const { voters, answering, needed } = after;
  if (spareOf(quorumOf(members)) < 0) {
    const text =
      'Most voters do not answer, and without them the cluster can agree on no change. Start members first.';
    return { isHarmful: true, consequences: [text] };
  }
  if (voters === 0) {
    return { isHarmful: true, consequences: [`${name} is the only voter. Without it, the data is lost.`] };
  }
  if (spareOf(after) < 0) {
    const text = `Without ${name}, ${needed} of ${counted(voters, 'voter')} would be needed, and only ${answering} ${answering === 1 ? 'answers' : 'answer'}: nothing could be written any more. First start the members that do not answer, or remove one of those.`;
    return { isHarmful: true, consequences: [text] };
  }
  const consequences = [
    isAnswering(member)
      ? 'Its process stops, and its data can never be used again.'
      : 'It does not answer now. If it ever starts again, it stops at once: its data can never be used again.',
  ];
  if (leaderOf(report)?.id === member.id) consequences.push('It leads, and first hands over leadership.');
  if (member.isLearner)
    consequences.push('It has no vote, so the others can lose as many members as before.');
  else consequences.push(survival(voters, spareOf(after)));
  return { isHarmful: false, consequences };
}

function survival(voters: number, spare: number): string {
  const left = `${counted(voters, 'voter')} ${voters === 1 ? 'is' : 'are'} left`;
  if (voters === 1) return `Only ${left}: if it is lost, the data is lost.`;
  return spare === 0
    ? `${left}, and one more failure stops writes.`
    : `${left}, of which ${spare} may fail before writes stop.`;
}
