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
  /** Whether a failover disturbs it. */
  readonly isExcused: boolean;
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
    // The writes that were called during a failover end up to a timeout after it.
    const isExcused = failovers.some(
      ({ atMs, forMs }) => atMs < fromMs + timeoutMs && fromMs < atMs + forMs + timeoutMs,
    );
    return { fromMs, isExcused, done, refused, late: ended.length - done - refused };
  });
}

/** Checks that writes succeed at a steady rate outside of failovers, and that the others are refused early. */
export function checkSteadyRate(plan: OverloadPlan, periods: readonly Period[]): Violation | null {
  const judged = periods.filter(({ isExcused }) => !isExcused);
  const doneMin = Math.ceil((successesMin * plan.capacityPerSecond * plan.timeoutMs) / 1000);
  const story = `succeeded/refused/late in each ${plan.timeoutMs} ms, failovers in brackets: ${periods.map(textOf).join(' ')}`;
  const poor = judged.find(({ done }) => done < doneMin);
  if (poor !== undefined) {
    const explanation = `${poor.done} writes succeeded in the period from ${poor.fromMs} ms, but ${doneMin} must; ${story}`;
    return { property: 'steady-rate', explanation };
  }
  const late = judged.reduce((sum, period) => sum + period.late, 0);
  const all = judged.reduce((sum, { done, refused }) => sum + done + refused, late);
  if (late <= all * lateMax) return null;
  const explanation = `${late} of ${all} writes failed at their deadline or with an unknown outcome; ${story}`;
  return { property: 'early-refusal', explanation };
}

/** A period in a few characters. */
export function textOf({ isExcused, done, refused, late }: Period): string {
  return isExcused ? `(${done}/${refused}/${late})` : `${done}/${refused}/${late}`;
}
