import type { Violation } from '../cluster/run-observer.ts';
import type { ClusterPlan } from '../plan/plan.ts';

/** Members do not correct a wall-clock time that is off by less. */
export const wallTimeToleranceMs = 2000;
/** The precision of a leader's deadlines. */
const slotMs = 100;
/** Members hold requests after a longer time in which no key could be deleted (docs/reference/limits.md, "Key expiry"). */
const lapseMinMs = 500;
const lapseMinHeartbeats = 3;
/** The election timeouts for two round trips and a flush, of which one may have to be repeated. */
const commitTimeouts = 2;
/** A member that holds requests lets them go on after so many election timeouts in which it has deleted no key. */
const holdTimeouts = 5;

type Timing = Pick<ClusterPlan, 'tickMs' | 'heartbeatTicks' | 'electionTimeoutTicks'>;

/** A key with a TTL. Times are true milliseconds. */
export type ExpiringKey = {
  readonly name: string;
  readonly ttlMs: number;
  /** When its put was sent, and when that was answered. */
  readonly askedMs: number;
  readonly answeredMs: number;
};

/** What a linearizable read or a write has learned about a key that nobody has deleted. */
export type Sighting = {
  readonly by: string;
  readonly isFound: boolean;
  readonly askedMs: number;
  readonly answeredMs: number;
};

/** What the members could know about the time since the put of a key. */
export type TimeKnowledge = Timing &
  Pick<ClusterPlan, 'clockRates'> & {
    readonly isAnyClockWrong: boolean;
    /** For how long no process existed. That time is measured by the wall clock, which does not drift. */
    readonly stoppedMs: number;
    /** Before this, the running members could not tell a clock that is behind from the right one. */
    readonly wallTimeKnownMs: number;
  };

/** How far the deletions had come when a member answered a call. */
export type DeletionProgress = {
  /** When the outage ended for this member. */
  readonly backMs: number;
  /** When this member has applied the end of a lease or a snapshot, in ascending order. */
  readonly appliedMs: readonly number[];
  /** The time for which the key's deletion was in the log of its leader, and not committed. Null if no leader has logged it. */
  readonly uncommitted: { readonly sinceMs: number; readonly untilMs: number } | null;
};

/**
 * Whether a key that expired in an outage was found only because no majority has taken its deletion in time. The leader has logged
 * the deletion, its commit is overdue, and the member has held its requests for as long as the manual says.
 */
export function isDeletionStalled(
  key: ExpiringKey,
  { isFound, askedMs, answeredMs }: Sighting,
  time: TimeKnowledge,
  { backMs, appliedMs, uncommitted }: DeletionProgress,
): boolean {
  if (!isFound || key.answeredMs + key.ttlMs > backMs || uncommitted === null) return false;
  const timeoutMs = time.electionTimeoutTicks * time.tickMs;
  const { sinceMs, untilMs } = uncommitted;
  if (askedMs > untilMs || Math.min(untilMs, answeredMs) - sinceMs <= commitTimeouts * timeoutMs)
    return false;
  const holdMs = (holdTimeouts * timeoutMs) / Math.max(1, ...time.clockRates);
  const progressMs = [backMs, ...appliedMs.filter((ms) => ms > backMs)];
  return progressMs.some((ms, at) => (progressMs[at + 1] ?? answeredMs) - ms >= holdMs);
}

/** How long a key may outlast its TTL, apart from the drift of clocks. It depends neither on the TTL nor on any downtime. */
function lateMaxMs(
  { tickMs, heartbeatTicks, electionTimeoutTicks }: Timing,
  isAnyClockWrong: boolean,
): number {
  const lapseMs = Math.max(lapseMinMs, lapseMinHeartbeats * heartbeatTicks * tickMs);
  const deletionMs = slotMs + tickMs + commitTimeouts * electionTimeoutTicks * tickMs;
  return lapseMs + deletionMs + (isAnyClockWrong ? wallTimeToleranceMs : 0);
}

/** Checks that a key lasts for its TTL and no longer, by the true time, while a majority of the clocks is right. */
export function checkKeyExpiry(key: ExpiringKey, sighting: Sighting, time: TimeKnowledge): Violation | null {
  const { name, ttlMs } = key;
  const driftingMs = Math.min(ttlMs, Math.max(0, sighting.answeredMs - key.askedMs - time.stoppedMs));
  if (sighting.isFound) {
    const dueMs = key.answeredMs + ttlMs;
    const driftMs = driftingMs * (1 / Math.min(1, ...time.clockRates) - 1);
    const limitMs = Math.max(dueMs + driftMs, time.wallTimeKnownMs) + lateMaxMs(time, time.isAnyClockWrong);
    if (sighting.askedMs <= limitMs) return null;
    return {
      property: 'key-expiry',
      explanation: `${sighting.by} found ${name} ${Math.round(sighting.askedMs - dueMs)} ms after its TTL of ${ttlMs} ms had ended, and the bound is ${Math.round(limitMs - dueMs)} ms`,
    };
  }
  const driftMs = driftingMs * (Math.max(1, ...time.clockRates) - 1);
  const earlyMs = key.askedMs + ttlMs - sighting.answeredMs;
  if (earlyMs <= driftMs + (time.isAnyClockWrong ? wallTimeToleranceMs : 0)) return null;
  return {
    property: 'key-expiry',
    explanation: `${sighting.by} missed ${name} ${Math.round(earlyMs)} ms before its TTL of ${ttlMs} ms had ended`,
  };
}
