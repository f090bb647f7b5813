import type { Histogram, StatusName } from '@quorate/api';
import type { diagnostics } from '@quorate/protocol';
import type { Clock, Timer } from '@quorate/replica';
import type { MetricSources } from '../metrics/member-metrics.ts';

/** The counters that alerts watch, and the gauge `pendingWrites`. */
export type Counts = ReturnType<typeof readCounts>;

const serverFaults: readonly StatusName[] = [
  'unknown',
  'deadline-exceeded',
  'resource-exhausted',
  'internal',
  'unavailable',
  'data-loss',
];

export function readCounts({ replica, calls }: Pick<MetricSources, 'replica' | 'calls'>, flushes: Histogram) {
  const { leaderChanges, writesFailed, pendingWrites } = replica.measures();
  const { handovers } = replica.health;
  const handled = [...calls.all()].map((method) => method.handled);
  return {
    leaderChanges,
    writesFailed,
    pendingWrites,
    handovers: sum(Object.values(handovers)) - handovers.priority,
    backupGaps: replica.backupStatus()?.chainsGivenUp ?? 0,
    calls: sum(handled.flatMap((counts) => [...counts.values()])),
    callsFailed: sum(handled.flatMap((counts) => serverFaults.map((status) => counts.get(status) ?? 0))),
    writes: countAbove(calls.writes, 0),
    slowWrites: countAbove(calls.writes, 0.5),
    flushes: countAbove(flushes, 0),
    slowFlushes: countAbove(flushes, 0.1),
  };
}

/**
 * Counts the values above `seconds`. Includes the bucket that contains the limit, as an alert's quantile estimate may.
 */
function countAbove({ counts, bounds }: Histogram, seconds: number): number {
  return sum([...counts].filter((_, index) => (bounds[index] ?? Infinity) > seconds));
}

function sum(values: readonly number[]): number {
  return values.reduce((total, each) => total + each, 0);
}

type Rule = {
  readonly check: string;
  readonly count: keyof Counts;
  /** If set, `above` is a share of this count. */
  readonly of?: keyof Counts;
  readonly above: number;
  readonly minutes: number;
  readonly what: string;
  readonly advice: string;
};

/** The limits are those of deploy/monitoring/rules.yaml. */
const rules: readonly Rule[] = [
  {
    check: 'elections',
    count: 'leaderChanges',
    above: 4,
    minutes: 15,
    what: 'leader changes',
    advice:
      'Unless you restarted members, look for a slow disk, a busy CPU or a bad network. A longer election timeout helps slow networks.',
  },
  {
    check: 'handovers',
    count: 'handovers',
    above: 0,
    minutes: 15,
    what: 'times that it was too slow to lead',
    advice: 'Its log has the delay. Check its disk and its CPU.',
  },
  {
    check: 'failed writes',
    count: 'writesFailed',
    above: 5,
    minutes: 10,
    what: 'writes without an answer from the cluster',
    advice: 'The member did not reach a majority in time. Check the network and the disks.',
  },
  {
    check: 'backup gaps',
    count: 'backupGaps',
    above: 0,
    minutes: 60,
    what: 'new gaps in the backup',
    advice: 'Run "quorate backup list" to see which moments cannot be restored. The log has the cause.',
  },
  {
    check: 'failed calls',
    count: 'callsFailed',
    of: 'calls',
    above: 0.05,
    minutes: 5,
    what: 'calls with a server-side error',
    advice: 'Read its log. The metric grpc_server_handled_total has the errors by their code.',
  },
  {
    check: 'slow writes',
    count: 'slowWrites',
    of: 'writes',
    above: 0.01,
    minutes: 5,
    what: 'writes of about 0.5 s or more',
    advice: 'Compare the disks and the CPU of the members.',
  },
  {
    check: 'slow flushes',
    count: 'slowFlushes',
    of: 'flushes',
    above: 0.01,
    minutes: 5,
    what: 'flushes of about 0.1 s or more',
    advice: 'Give the member a disk of its own, preferably an SSD.',
  },
];

const minutesMax = Math.max(...rules.map(({ minutes }) => minutes));
const queue = { above: 100, minutes: 5 };

/** Finds problems that show only over time. Samples the counters every minute, until `stop`. */
export class Trends {
  readonly #clock: Clock;
  readonly #read: () => Counts;
  /** The newest first. */
  #past: readonly Counts[] = [];
  #timer: Timer;

  constructor(clock: Clock, read: () => Counts) {
    this.#clock = clock;
    this.#read = read;
    this.#timer = this.#sample();
  }

  concerns(): readonly diagnostics.Concern[] {
    const now = this.#read();
    return [...rules.flatMap((rule) => this.#judge(rule, now)), ...this.#judgeQueue(now)];
  }

  stop(): void {
    this.#timer.cancel();
  }

  #judge({ check, count, of, above, minutes, what, advice }: Rule, now: Counts): diagnostics.Concern[] {
    // A ratio is judged only over a full period, because the first calls after a start are slow or fail.
    const before = this.#past[minutes] ?? (of === undefined ? this.#past.at(-1) : undefined);
    if (before === undefined) return [];
    const added = now[count] - before[count];
    const total = of === undefined ? 1 : now[of] - before[of];
    if (added <= above * total) return [];
    const text = `${what} in the last ${minutes} minutes: ${added}${of === undefined ? '' : ` of ${total}`}`;
    return [{ check, isFailure: false, text, advice }];
  }

  #judgeQueue(now: Counts): diagnostics.Concern[] {
    const period = [now, ...this.#past.slice(0, queue.minutes)];
    const least = Math.min(...period.map(({ pendingWrites }) => pendingWrites));
    if (least <= queue.above) return [];
    const text = `at least ${least} writes have been waiting for minutes`;
    const advice = 'Clients write faster than the cluster can. Look for a slow disk, or write less.';
    return [{ check: 'write queue', isFailure: false, text, advice }];
  }

  #sample(): Timer {
    this.#past = [this.#read(), ...this.#past.slice(0, minutesMax)];
    return this.#clock.setTimer(60_000, () => {
      this.#timer = this.#sample();
    });
  }
}
