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
  const { voters } = core.configuration;
  const answers: { readonly wallMs: number | null; readonly receivedMs: number }[] = [];
  const skewOf = ({ wallMs, receivedMs }: (typeof answers)[number]): number => {
    const originMs = clock.wallMs() - clock.monotonicMs();
    const skewMs = wallMs === null ? 0 : wallMs - originMs - (sentMs + receivedMs) / 2;
    return Math.abs(skewMs) <= toleranceMs + (receivedMs - sentMs) / 2 ? 0 : Math.round(skewMs);
  };
  const agreed = Promise.withResolvers<void>();
  const asked = voters.map(async (id) => {
    try {
      const call = { deadlineMs: sentMs + electionTimeoutMs };
      const wallMs = id === memberId ? null : (await driver.callPeer(id, { type: 'ping' }, call)).wallMs;
      answers.push({ wallMs, receivedMs: clock.monotonicMs() });
      // If a majority has this member's date, no further answer changes the median.
      if (2 * answers.filter((answer) => skewOf(answer) === 0).length > voters.length) agreed.resolve();
    } catch (error) {
      if (!(error instanceof PeerCallError)) throw error;
    }
  });
  await Promise.race([agreed.promise, Promise.all(asked)]);
  if (2 * answers.length <= voters.length) return null;
  const skews = answers.map(skewOf).sort((a, b) => a - b);
  return { lowMs: skews[(skews.length - 1) >> 1] ?? 0, highMs: skews[skews.length >> 1] ?? 0 };
}
