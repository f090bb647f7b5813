import type { Violation } from '../cluster/run-observer.ts';
import type { OverloadPlan } from '../plan/plan.ts';
import type { KeyWrite } from '../workload/key-writes.ts';

/** The share of the capacity that must succeed in each period. Some writes take several entries of the log. */
const successesMin = 0.5;
/** The share of the writes that may end late. A queue needs a moment to notice an overload, and its estimates are not exact. */
const lateMax = 0.03;

/** How the writes ended in one period. */
export type Period = {
  readonly fromMs: number;
  /** For how much of it the cluster may have had no leader. */
  readonly failoverMs: number;
  /** Whether writes that were called during a failover may end in it. A new leader takes them before it knows its rate. */
  readonly hasBacklog: boolean;
  readonly done: number;
  /** Failed before their deadline, with the outcome `none`. */
  readonly refused: number;
  /** Failed at their deadline or with an unknown outcome, or were still under way after their deadline. */
  readonly late: number;
};

/** Counts each write in the period in which it ended. A period is as long as the timeout. */
export function measurePeriods(plan: OverloadPlan, writes: readonly KeyWrite[]): readonly Period[] {
  const { timeoutMs, failovers } = plan;
  const endOf = ({ askedMs, endedMs }: KeyWrite): number => endedMs ?? askedMs + timeoutMs;
  const byPeriod = Map.groupBy(writes, (write) => Math.floor((endOf(write) - plan.fromMs) / timeoutMs));
  return Array.from({ length: Math.floor(plan.forMs / timeoutMs) }, (_, number) => {
    const fromMs = plan.fromMs + number * timeoutMs;
    const ended = byPeriod.get(number) ?? [];
    const done = ended.filter(({ outcome }) => outcome === 'done').length;
    const refused = ended.filter(
      (write) => write.outcome === 'none' && endOf(write) - write.askedMs < timeoutMs - 1,
    ).length;
    const failoverMs = failovers
      .map(({ atMs, forMs }) => Math.min(atMs + forMs, fromMs + timeoutMs) - Math.max(atMs, fromMs))
      .reduce((sum, overlapMs) => sum + Math.max(0, overlapMs), 0);
    const hasBacklog = failovers.some(
      ({ atMs, forMs }) => atMs < fromMs + timeoutMs && fromMs < atMs + forMs + timeoutMs,
    );
    return { fromMs, failoverMs, hasBacklog, done, refused, late: ended.length - done - refused };
  });
}

/** Checks that writes succeed at a steady rate in every period, less the time of its failovers, and that the others are refused early. */
export function checkSteadyRate(plan: OverloadPlan, periods: readonly Period[]): Violation | null {
  const doneMin = ({ failoverMs }: Period): number =>
    Math.ceil((successesMin * plan.capacityPerSecond * (plan.timeoutMs - failoverMs)) / 1000);
  const story = `succeeded/refused/late in each ${plan.timeoutMs} ms, failovers in brackets: ${periods.map(textOf).join(' ')}`;
  const poor = periods.find((period) => period.done < doneMin(period));
  if (poor !== undefined) {
    const explanation = `${poor.done} writes succeeded in the period from ${poor.fromMs} ms, but ${doneMin(poor)} must; ${story}`;
    return { property: 'steady-rate', explanation };
  }
  const settled = periods.filter(({ hasBacklog }) => !hasBacklog);
  const late = settled.reduce((sum, period) => sum + period.late, 0);
  const all = settled.reduce((sum, { done, refused }) => sum + done + refused, late);
  if (late <= all * lateMax) return null;
  const explanation = `${late} of ${all} writes failed at their deadline or with an unknown outcome; ${story}`;
  return { property: 'early-refusal', explanation };
}

/** Checks that no write fails, for a load within the capacity. */
export function checkAllSucceed(periods: readonly Period[]): Violation | null {
  const failed = periods.reduce((sum, { refused, late }) => sum + refused + late, 0);
  if (failed === 0 && periods.every(({ done }) => done > 0)) return null;
  const story = `succeeded/refused/late in each period: ${periods.map(textOf).join(' ')}`;
  return {
    property: 'steady-rate',
    explanation: `${failed} writes failed, although the cluster had room for all; ${story}`,
  };
}

/** A period in a few characters. */
export function textOf({ failoverMs, done, refused, late }: Period): string {
  return failoverMs > 0 ? `(${done}/${refused}/${late})` : `${done}/${refused}/${late}`;
}
