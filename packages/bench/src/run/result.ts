import type { Latencies } from '../load/latencies.ts';
import type { Pace } from '../load/load-generator.ts';
import type { RequestErrors } from '../load/request-errors.ts';
import type { OperationKind } from '../workload/mixes.ts';
import type { FaultKind, FaultTarget } from './fault.ts';
import type { Recovery } from './recovery.ts';

/** What a result belongs to. */
export type Scenario = {
  /** Such as `quorate pipelined`, or the endpoints of a running cluster. */
  readonly system: string;
  /** Null for a running cluster. */
  readonly members: number | null;
  readonly roundTripMs: number;
  readonly pace: Pace;
};

/** The latencies of one kind of operation, or of all. Times are in microseconds. */
export type OperationFigures = {
  readonly kind: OperationKind | 'all';
  readonly perSecond: number;
  readonly latencies: Latencies;
};

/** The speed of a cluster under load. */
export type SpeedResult = {
  readonly scenario: Scenario;
  /** First all operations together, and then each kind if there are several. */
  readonly operations: readonly [OperationFigures, ...OperationFigures[]];
  /** Latencies of all operations by percentile, for a plot: pairs of percentile and microseconds. */
  readonly distribution: readonly (readonly [percentile: number, latencyUs: number])[];
  /** Answers in each interval of 100 ms. */
  readonly timeline: readonly number[];
  readonly errors: RequestErrors;
  /** Of all members together. Null if they do not tell. */
  readonly cpuUsPerOperation: number | null;
  readonly flushesPerOperation: number | null;
  /** Of the largest member. */
  readonly residentBytes: number | null;
  /** The part of the time in which the busiest thread of the load was busy. Near 1, the load is the limit. */
  readonly loadBusy: number;
};

/** One fault under load. `runBench` sets the optional fields, too. The medians are those of a put every 20 ms. */
export type Outage = Partial<Recovery> & {
  /** The longest time without an answer after the fault. */
  readonly gapMs: number;
  /** The time from the fault to the last answer before the gap. */
  readonly gapStartMs: number;
  /** Whether there was still no answer when the measurement ended. */
  readonly isOpen: boolean;
  readonly answered: number;
  readonly errors: RequestErrors;
  /** Answers in each interval of 10 ms. The fault is after the first second. */
  readonly timeline: readonly number[];
  /** Changes of leader during the fault, as another member counts them. Null if it does not tell. */
  readonly leaderChanges?: number | null;
  /** Whether a client that renews a lease of three seconds still had it when the fault ended. */
  readonly isLeaseKept?: boolean;
};

export type OutageResult = {
  readonly scenario: Scenario;
  readonly fault: FaultKind;
  readonly target: FaultTarget;
  readonly outages: readonly Outage[];
};

/** All results of a run. One of the lists is empty. */
export type BenchResults = {
  readonly speeds: readonly SpeedResult[];
  readonly outages: readonly OutageResult[];
};
