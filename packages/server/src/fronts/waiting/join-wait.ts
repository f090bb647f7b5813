import { ApiError, type IncomingCall, replicaFailure } from '@quorate/api/internal';
import { notJoinedMessage } from '@quorate/protocol/internal/findings';
import type { Clock } from '@quorate/replica';

type CancelSignal = IncomingCall['signal'];

/** Times are in milliseconds. */
const holdLimits = {
  /** The commands of all releases make four attempts, and should go on for their five seconds. */
  minMs: 1_250,
  /** The longest that Quorate's client is kept from trying another member. */
  ownClientMaxMs: 5_000,
  /** The members of a new cluster wait for each other at first, and other clients may not retry meanwhile. */
  ordinaryStartMs: 10_000,
} as const;

/** Why a member waits to join, and the requests that wait with it. The fronts limit their number. */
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

  /** How long a request waits for the member before it is refused. It hears the reason before its own `timeoutMs`. */
  holdMs(timeoutMs: number | null, isOwnClient: boolean): number {
    const { minMs, ownClientMaxMs, ordinaryStartMs } = holdLimits;
    const wantedMs = isOwnClient
      ? Math.min((timeoutMs ?? 0) / 4, ownClientMaxMs)
      : this.#sinceMs + ordinaryStartMs - this.#clock.monotonicMs();
    return Math.min(Math.max(minMs, wantedMs), 0.9 * (timeoutMs ?? Infinity));
  }

  /** Resolves when the wait is over, or after `maxMs` unless that is null. Rejects with an ApiError if `signal` is aborted. */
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
