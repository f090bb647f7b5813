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
