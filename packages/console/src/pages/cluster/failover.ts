import type { ClusterReport } from '../../api/cluster-report.ts';
import { isAnswering, latestTermOf, leaderOf, lonelyReporterOf, shownNameOf } from './quorum.ts';

/** A leader, and when the page saw it lead. */
type Sighting = {
  readonly id: string;
  readonly name: string;
  readonly term: number;
  readonly timeMs: number;
};

export type Failover = {
  /** The last sighting of the leader that stopped answering. */
  readonly lost: Sighting;
  /** The first sighting of the next leader. Null until there is one. */
  readonly successor: Sighting | null;
  /** Whether the lost leader has answered since. */
  readonly isBack: boolean;
};

/** What the page has seen of leaders: the last one, and the latest failover. */
export type Leadership = { readonly last: Sighting | null; readonly failover: Failover | null };

export const unknownLeadership: Leadership = { last: null, failover: null };

/** Adds what a report shows. A leader that hands over and goes on answering is no failover. */
export function leadershipAfter(before: Leadership, report: ClusterReport, timeMs: number): Leadership {
  if (lonelyReporterOf(report) !== null) return before;
  const leader = leaderOf(report);
  const seen =
    leader !== null && isAnswering(leader)
      ? { id: leader.id, name: shownNameOf(leader), term: latestTermOf(report.members), timeMs }
      : null;
  const isSilent = ({ id }: Sighting): boolean =>
    report.members.some((each) => each.id === id && !isAnswering(each));
  const last = seen ?? before.last;
  const isNew = before.last !== null && isSilent(before.last);
  const known = isNew ? { lost: before.last, successor: null, isBack: false } : before.failover;
  // The same leader in the same term was only slow to report.
  if (known === null || (known.successor === null && seen?.term === known.lost.term))
    return { last, failover: null };
  const isBack =
    known.isBack || report.members.some((each) => each.id === known.lost.id && isAnswering(each));
  return { last, failover: { lost: known.lost, successor: known.successor ?? seen, isBack } };
}
