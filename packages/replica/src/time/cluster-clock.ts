import type { MemberId, MonotonicMs } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';
import { PeerCallError } from '../peers/peer-call.ts';

/** Clocks that differ by less count as equal, because a ping measures no better on a busy host. */
export const pingToleranceMs = 1_000;
/** A shorter suspension is not noticed, because the host's uptime may be coarse. */
const suspensionMinMs = 2_000;
/** The uptime is read again after this time, so that its drift does not add up to a suspension. */
const uptimeKeptMs = 60_000;
/** How often one measurement retries its pings. More would use up the calls that may wait for a hung peer. */
const retriesMax = 10;

/** What to add to a monotonic time to get its wall-clock time: at least `lowMs`, and at most `highMs`. They are usually the same. */
export type ClockOffsets = { readonly lowMs: number; readonly highMs: number };

/** One comparison of the voters' clocks, with what this host's clocks showed at its end. */
export type Measurement = ClockOffsets & {
  readonly atMs: MonotonicMs;
  readonly ownMs: number;
  readonly suspendedMs: number;
};

type Answer = {
  readonly wallMs: number | null;
  readonly sentMs: MonotonicMs;
  readonly receivedMs: MonotonicMs;
};

/**
 * Measures the cluster's time, which is the median of the voters' clocks. A voter that does not answer may have any
 * time, so the result is a range. While most clocks are right, the true time is within it. `clock-policies.ts` says
 * which end of the range each user takes.
 */
export class ClusterClock implements Feature {
  readonly #driver: Driver;
  #asking: Promise<Measurement | null> | null = null;
  /** Pings the voters that have not answered the measurement under way. */
  #retry: (() => void) | null = null;
  #ownMs = 0;
  /** This host's uptime minus its monotonic clock, and when that was read. */
  #uptimeLeadMs: number | null = null;
  #uptimeReadMs: MonotonicMs = 0;
  #suspendedMs = 0;

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  /** This host's wall-clock time minus its monotonic clock. */
  ownMs(): number {
    this.#readClocks();
    return this.#ownMs;
  }

  /** For how long this host has been suspended, which its monotonic clock has missed. */
  suspendedMs(): number {
    this.#readClocks();
    return this.#suspendedMs;
  }

  /** A monotonic time that goes on while the host is suspended. */
  elapsedMs(): number {
    return this.#readClocks() + this.#suspendedMs;
  }

  /**
   * Asks the voters.
   * Concurrent callers share one measurement. Takes at most an election timeout. Null if no majority answers. Never
   * rejects.
   */
  async measure(): Promise<Measurement | null> {
    this.#readClocks();
    this.#asking ??= this.#ask().finally(() => {
      this.#asking = null;
    });
    return this.#asking;
  }

  ticked(): void {
    this.#retry?.();
    if (this.#readClocks() - this.#uptimeReadMs < uptimeKeptMs) return;
    this.#uptimeLeadMs = null;
    this.#readClocks();
  }

  async close(): Promise<void> {
    await this.#asking;
  }

  /**
   * Returns the monotonic time. After a jump of the clock, only the uptime can tell a suspension from a clock that was
   * set.
   */
  #readClocks(): MonotonicMs {
    const { clock } = this.#driver;
    const wallMs = clock.wallMs();
    const nowMs = clock.monotonicMs();
    const jumpMs = wallMs - nowMs - this.#ownMs;
    this.#ownMs = wallMs - nowMs;
    if (this.#uptimeLeadMs === null || Math.abs(jumpMs) > suspensionMinMs) {
      const leadMs = clock.uptimeMs === undefined ? 0 : clock.uptimeMs() - nowMs;
      const passedMs = leadMs - (this.#uptimeLeadMs ?? leadMs);
      this.#uptimeLeadMs = leadMs;
      this.#uptimeReadMs = nowMs;
      if (passedMs >= suspensionMinMs) this.#suspendedMs += passedMs;
    }
    return nowMs;
  }

  async #ask(): Promise<Measurement | null> {
    const driver = this.#driver;
    const { clock, memberId } = driver;
    const { voters } = driver.core.configuration;
    const suspendedMs = this.#suspendedMs;
    const call = { deadlineMs: clock.monotonicMs() + driver.electionTimeoutMs };
    const answers = new Map<MemberId, Answer>();
    const decided = Promise.withResolvers<void>();
    const ping = async (id: MemberId): Promise<void> => {
      try {
        const sentMs = clock.monotonicMs();
        const wallMs = id === memberId ? null : (await driver.callPeer(id, { type: 'ping' }, call)).wallMs;
        answers.set(id, { wallMs, sentMs, receivedMs: clock.monotonicMs() });
        // If a majority has this member's wall-clock time, no further answer changes the median.
        const sofar = this.#judge(answers.values(), voters.length);
        const isOwn = sofar !== null && sofar.lowMs === sofar.ownMs && sofar.highMs === sofar.ownMs;
        if (isOwn || answers.size === voters.length) decided.resolve();
      } catch (error) {
        if (!(error instanceof PeerCallError) && !driver.isStopped) driver.fail(error);
      }
    };
    // A new leader times no lease without the wall-clock time, so a lost ping must cost a tick and not the election timeout.
    let retries = 0;
    this.#retry = (): void => {
      if (retries++ < retriesMax) for (const id of voters) if (!answers.has(id)) void ping(id);
    };
    await Promise.race([decided.promise, Promise.all(voters.map(ping))]);
    this.#retry = null;
    const measurement = this.#judge(answers.values(), voters.length);
    // An answer from before a suspension would look like a clock that is behind.
    if (measurement?.suspendedMs !== suspendedMs) return null;
    return measurement;
  }

  /** A majority of all voters has reached the low time, and a majority has not passed the high one. */
  #judge(answers: Iterable<Answer>, voters: number): Measurement | null {
    const atMs = this.#readClocks();
    const ownMs = this.#ownMs;
    const offsets = Array.from(answers, (answer) => offsetOf(answer, ownMs)).sort((a, b) => a - b);
    const majority = Math.floor(voters / 2) + 1;
    const [lowMs, highMs] = [offsets.at(-majority), offsets.at(majority - 1)];
    if (lowMs === undefined || highMs === undefined) return null;
    return { lowMs, highMs, atMs, ownMs, suspendedMs: this.#suspendedMs };
  }
}

/** A voter's wall-clock time minus this host's monotonic clock. It is `ownMs` if the ping cannot tell the two apart. */
function offsetOf({ wallMs, sentMs, receivedMs }: Answer, ownMs: number): number {
  const skewMs = wallMs === null ? 0 : wallMs - ownMs - (sentMs + receivedMs) / 2;
  return Math.abs(skewMs) <= pingToleranceMs + (receivedMs - sentMs) / 2 ? ownMs : ownMs + Math.round(skewMs);
}
