import type { Driver } from './driver/driver.ts';
import { PeerCallError } from './peers/peer-call.ts';

/** Clocks that differ by less count as equal, because a ping measures no better on a busy host. */
const toleranceMs = 1_000;

/**
 * What to add to this member's date to get the median of the voters' dates, in milliseconds. An even number of answers has
 * two medians: take the one whose error does less harm.
 */
export type ClockSkew = { readonly lowMs: number; readonly highMs: number };

export type SkewDriver = Pick<Driver, 'core' | 'clock' | 'memberId' | 'electionTimeoutMs' | 'callPeer'>;

/**
 * Asks the voters for their dates, so that one wrong clock decides nothing. Waits for at most an election timeout. Null if no
 * majority answers. Rejects with a ReplicaError if this member stops.
 */
export async function askClockSkew(driver: SkewDriver): Promise<ClockSkew | null> {
  const { core, clock, memberId, electionTimeoutMs } = driver;
  const sentMs = clock.monotonicMs();
  const asked = core.configuration.voters.map(async (id) => {
    try {
      const call = { deadlineMs: sentMs + electionTimeoutMs };
      const wallMs = id === memberId ? null : (await driver.callPeer(id, { type: 'ping' }, call)).wallMs;
      return [{ wallMs, receivedMs: clock.monotonicMs() }];
    } catch (error) {
      if (error instanceof PeerCallError) return [];
      throw error;
    }
  });
  const answers = (await Promise.all(asked)).flat();
  if (2 * answers.length <= asked.length) return null;
  const originMs = clock.wallMs() - clock.monotonicMs();
  const skews = answers
    .map(({ wallMs, receivedMs }) => {
      const skewMs = wallMs === null ? 0 : wallMs - originMs - (sentMs + receivedMs) / 2;
      return Math.abs(skewMs) <= toleranceMs + (receivedMs - sentMs) / 2 ? 0 : Math.round(skewMs);
    })
    .sort((a, b) => a - b);
  return { lowMs: skews[(skews.length - 1) >> 1] ?? 0, highMs: skews[skews.length >> 1] ?? 0 };
}
