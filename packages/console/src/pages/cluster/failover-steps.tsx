import type { ClusterReport } from '../../api/cluster-report.ts';
import { formatSpan, formatTime } from '../../components/units.ts';
import type { Failover } from './failover.ts';

type FailoverStepsProps = {
  readonly failover: Failover | null;
  readonly report: ClusterReport;
  readonly nowMs: number;
};

/** The latest failover, step by step as it happens. */
export function FailoverSteps({ failover, report, nowMs }: FailoverStepsProps) {
  if (failover === null) return null;
  const { lost, successor, isBack } = failover;
  // The page sees only reports, so the cluster was without a leader for less than this.
  const gapMs = (successor?.timeMs ?? nowMs) - lost.timeMs;
  const gap = gapMs < 60_000 ? `${(Math.ceil(gapMs / 100) / 10).toFixed(1)} s` : formatSpan(gapMs);
  return (
    <ol class="failover" aria-label="Failover">
      <li class="failed">
        <strong>{lost.name} stopped answering</strong>
        It led in term {lost.term}, last seen at {formatTime(lost.timeMs)}.
      </li>
      {successor === null ? (
        <li class="running">
          <strong>Waiting for a leader: {gap}</strong>A majority must vote for one. Writes wait.
        </li>
      ) : (
        <li class="done">
          <strong>
            {successor.name} took over within {gap}
          </strong>
          A majority elected it in term {successor.term}.
        </li>
      )}
      {!report.members.some(({ id }) => id === lost.id) ? (
        <li>
          <strong>{lost.name} was removed</strong>It is no longer a member, and cannot come back with its
          data.
        </li>
      ) : isBack ? (
        <li class="done">
          <strong>{lost.name} is back</strong>It gets what it has missed from the log.
        </li>
      ) : (
        <li>
          <strong>{lost.name} is still away</strong>When it runs again, it catches up by itself.
        </li>
      )}
    </ol>
  );
}
