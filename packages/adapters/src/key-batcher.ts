import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';
import { type Clock, QuorateError } from '@quorate/client';

/** The most requests that wait for one key. It is above the client's default limits, which apply to all keys together. */
export const waitingMax = 50_000;
/** The errors that a single request can cause. Nothing has been written after them. */
const refusals: ReadonlySet<string> = new Set(['invalid-argument', 'invalid-value', 'request-too-large']);

type KeyCalls<Request, Result> = {
  /** Gets one or more requests for the same key, and returns their results in the same order. */
  readonly commit: (requests: readonly Request[]) => Promise<Result[]>;
  /** A call on the request's key that changes nothing, and finds out whether the cluster answers again. */
  readonly probe: (request: Request) => Promise<unknown>;
  /** The client's timeout of one call. */
  readonly timeoutMs: () => number;
};

type BatcherClock = Pick<Clock, 'nowMs' | 'setTimer'>;

type Waiter<Request, Result> = {
  readonly request: Request;
  readonly arrivedMs: number;
  readonly resolve: (result: Result) => void;
  readonly reject: (reason: unknown) => void;
};

type Batch<Request, Result> = {
  /** In the order of arrival. Null once the batch has started. */
  waiting: Waiter<Request, Result>[] | null;
  /** The outcome of its last request. Undefined if all its requests have failed before it started. */
  readonly ended: Promise<PromiseSettledResult<Result> | undefined>;
};

/**
 * Group commit for requests that read and then write one key. A key has one batch under way, and the next batch takes
 * all requests that have arrived meanwhile. So a busy key costs one call of the client at a time.
 *
 * After a batch has failed in an outage, the next one starts only when a probe has succeeded. Until then, a request's
 * whole wait counts towards its timeout, so that it does not wait for one timeout after the other.
 */
export class KeyBatcher<Request, Result> {
  readonly #calls: KeyCalls<Request, Result>;
  readonly #clock: BatcherClock;
  readonly #latest = new Map<string, Batch<Request, Result>>();

  constructor(calls: KeyCalls<Request, Result>, clock: BatcherClock = processClock) {
    this.#calls = calls;
    this.#clock = clock;
  }

  /**
   * Rejects with the error of the request's batch, with that of an outage in which the request has timed out, or with
   * `client-overloaded` if `waitingMax` requests wait already.
   */
  async add(key: string, request: Request): Promise<Result> {
    const waiting = this.#latest.get(key)?.waiting ?? this.#open(key);
    if (waiting.length >= waitingMax)
      throw new QuorateError('client-overloaded', `${waitingMax} requests are waiting for one key already`);
    const arrivedMs = this.#clock.nowMs();
    return new Promise((resolve, reject) => waiting.push({ request, arrivedMs, resolve, reject }));
  }

  #open(key: string): Waiter<Request, Result>[] {
    const waiting: Waiter<Request, Result>[] = [];
    const ended = Promise.resolve(this.#latest.get(key)?.ended).then(async (previous) => {
      let outage = previous?.status === 'rejected' ? outageOf(previous.reason) : null;
      while (outage !== null && waiting.length > 0) outage = await this.#probe(waiting, outage);
      batch.waiting = null;
      const requests = waiting.map(({ request }) => request);
      const outcomes = requests.length > 0 ? await this.#settle(requests) : [];
      if (this.#latest.get(key) === batch) this.#latest.delete(key);
      for (const [index, outcome] of outcomes.entries()) {
        const { resolve, reject } = waiting[index] as Waiter<Request, Result>;
        if (outcome.status === 'fulfilled') resolve(outcome.value);
        else reject(outcome.reason);
      }
      return outcomes.at(-1);
    });
    const batch: Batch<Request, Result> = { waiting, ended };
    this.#latest.set(key, batch);
    return waiting;
  }

  /**
   * Probes once, and meanwhile rejects each request whose time is up. If the outage goes on, rejects the requests that
   * have waited for the whole probe, and returns the error. Any other failure is left to the batch, which meets it too.
   */
  async #probe(waiting: Waiter<Request, Result>[], outage: QuorateError): Promise<QuorateError | null> {
    const startMs = this.#clock.nowMs();
    const { request } = waiting[0] as Waiter<Request, Result>;
    let cancelTimer: (() => void) | undefined;
    const timeoutMs = this.#calls.timeoutMs();
    const expire = (): void => {
      const overdueMs = this.#clock.nowMs() - timeoutMs;
      rejectUntil(waiting, overdueMs, outage);
      if (waiting[0]) cancelTimer = this.#clock.setTimer(waiting[0].arrivedMs - overdueMs, expire);
    };
    expire();
    try {
      await this.#calls.probe(request);
      return null;
    } catch (reason) {
      const error = outageOf(reason);
      if (error !== null) rejectUntil(waiting, startMs, error);
      return error;
    } finally {
      cancelTimer?.();
    }
  }

  async #settle(requests: readonly Request[]): Promise<PromiseSettledResult<Result>[]> {
    try {
      return (await this.#calls.commit(requests)).map((value) => ({ status: 'fulfilled', value }));
    } catch (reason) {
      if (requests.length === 1 || !(reason instanceof QuorateError && refusals.has(reason.code)))
        return requests.map(() => ({ status: 'rejected', reason }));
      // Split the batch, so that an invalid request does not fail the valid ones.
      const half = Math.floor(requests.length / 2);
      return [
        ...(await this.#settle(requests.slice(0, half))),
        ...(await this.#settle(requests.slice(half))),
      ];
    }
  }
}

/** Removes and rejects the requests that had arrived by `arrivedMs`. */
function rejectUntil<Request, Result>(
  waiting: Waiter<Request, Result>[],
  arrivedMs: number,
  error: QuorateError,
): void {
  const later = waiting.findIndex((waiter) => waiter.arrivedMs > arrivedMs);
  for (const { reject } of waiting.splice(0, later === -1 ? waiting.length : later)) reject(error);
}

/** The error for the requests that wait behind a failed call, or null if the failure was no outage. */
function outageOf(reason: unknown): QuorateError | null {
  if (!(reason instanceof QuorateError)) return null;
  if (reason.isOutage) return reason;
  if (reason.outcome !== 'unknown') return null;
  // Those requests were never sent, so their outcome is known.
  const message = 'the cluster has not answered since an earlier write of the same key';
  return new QuorateError('deadline-exceeded', message, { cause: reason });
}

const processClock: BatcherClock = {
  nowMs: () => performance.now(),
  setTimer(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    return () => clearTimeout(timer);
  },
};
