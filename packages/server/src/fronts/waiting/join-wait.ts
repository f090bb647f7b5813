import { ApiError, type IncomingCall, replicaFailure } from '@quorate/api';
import { notJoinedMessage } from '@quorate/text/findings';
import type { Clock } from '@quorate/replica';

type CancelSignal = IncomingCall['signal'];

/** How long requests are held before they are refused, in milliseconds. */
const holdLimits = {
  /** The CLI commands of all releases make four attempts, which together should last for their five-second timeout. */
  minMs: 1_250,
  /** The longest that Quorate's client is kept from trying another member. */
  ownClientMaxMs: 5_000,
  /**
   * The time allowed for a normal start, in which the members of a new cluster wait for each other. Third-party clients
   * may not retry, so their requests are held until this time has passed.
   */
  ordinaryStartMs: 10_000,
} as const;

/** The reason why a member is waiting to join, and the requests held meanwhile. The fronts limit their number. */
export class JoinWait {
  reason: string;
  readonly #clock: Clock;
  readonly #sinceMs: number;
  readonly #held = new Set<() => void>();
  #isOver = false;

  constructor(clock: Clock, reason: string) {
    this.#clock = clock;
    this.#sinceMs = clock.monotonicMs();
    this.reason = reason;
  }

  /** The answer to a request that cannot be served yet. */
  refusal(): ApiError {
    return new ApiError('unavailable', notJoinedMessage(this.reason), 'none');
  }

  /** How long to hold a request before refusing it. The client gets the reason before its own `timeoutMs` expires. */
  holdMs(timeoutMs: number | null, isOwnClient: boolean): number {
    const { minMs, ownClientMaxMs, ordinaryStartMs } = holdLimits;
    const wantedMs = isOwnClient
      ? Math.min((timeoutMs ?? 0) / 4, ownClientMaxMs)
      : this.#sinceMs + ordinaryStartMs - this.#clock.monotonicMs();
    return Math.min(Math.max(minMs, wantedMs), 0.9 * (timeoutMs ?? Infinity));
  }

  /**
   * Resolves when the wait is over, or after `maxMs` unless that is null. Rejects with an ApiError if `signal` is
   * aborted.
   */
  async hold(maxMs: number | null, signal: CancelSignal): Promise<void> {
    if (!this.#isOver && !signal.aborted) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const release = (): void => resolve();
      const timer = maxMs === null ? null : this.#clock.setTimer(maxMs, release);
      signal.addEventListener('abort', release, { once: true });
      this.#held.add(release);
      await promise;
      this.#held.delete(release);
      signal.removeEventListener('abort', release);
      timer?.cancel();
    }
    if (signal.aborted) throw replicaFailure('cancelled');
  }

  /** Releases all requests, in the order of their arrival. */
  end(): void {
    this.#isOver = true;
    for (const release of this.#held) release();
  }
}
