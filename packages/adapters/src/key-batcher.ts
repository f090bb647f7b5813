import { performance } from 'node:perf_hooks';
import { clearTimeout, setTimeout } from 'node:timers';
import { type Clock, QuorateError } from '@quorate/client';

/** The most requests that wait for one key. It is above the client's default limits, which apply to all keys together. */
export const waitingMax = 50_000;
/** The errors that a single request can cause. Nothing has been written after them. */
const refusals: ReadonlySet<string> = new Set(['invalid-argument', 'invalid-value', 'request-too-large']);
/** A call that fails sooner has hardly delayed the requests behind it, and its duration is not taken for a timeout. */
const timeoutMinMs = 100;

type KeyCalls<Request, Result> = {
  /**
   * Gets one or more requests for the same key, and returns their results in the same order. `hasWaited` says that they
   * have arrived while the key's previous batch was under way.
   */
  readonly commit: (requests: readonly Request[], hasWaited: boolean) => Promise<Result[]>;
  /** Reads the request's key, to find out whether the cluster answers. */
  readonly probe: (request: Request) => Promise<unknown>;
};

type BatcherClock = Pick<Clock, 'nowMs' | 'setTimer'>;

type Waiter<Request, Result> = {
  readonly request: Request;
  readonly arrivedMs: number;
  readonly resolve: (result: Result) => void;
  readonly reject: (reason: unknown) => void;
};

/** A call has failed after `timeoutMs`, because the cluster did not answer. `error` is for the requests behind it. */
type Outage = { readonly error: QuorateError; readonly timeoutMs: number };

type Batch<Request, Result> = {
  /** In the order of arrival. Null once the batch has started. */
  waiting: Waiter<Request, Result>[] | null;
  readonly ended: Promise<Outage | null>;
};

/**
 * Group commit for requests that read and then write one key. A key has one batch under way, and the next batch takes
 * all requests that have arrived meanwhile. So a busy key costs one call of the client at a time.
 *
 * In an outage, the wait for the previous batch counts towards a request's timeout, so that the request fails as soon
 * as a call of its own would.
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
    const previous = this.#latest.get(key)?.ended;
    const ended = Promise.resolve(previous).then(async (outage) => {
      while (outage && waiting.length > 0) outage = await this.#probe(waiting, outage);
      batch.waiting = null;
      const startMs = this.#clock.nowMs();
      const requests = waiting.map(({ request }) => request);
      const outcomes = requests.length > 0 ? await this.#settle(requests, previous !== undefined) : [];
      if (this.#latest.get(key) === batch) this.#latest.delete(key);
      for (const [index, outcome] of outcomes.entries()) {
        const { resolve, reject } = waiting[index] as Waiter<Request, Result>;
        if (outcome.status === 'fulfilled') resolve(outcome.value);
        else reject(outcome.reason);
      }
      const last = outcomes.at(-1);
      return last?.status === 'rejected' ? outageOf(last.reason, this.#clock.nowMs() - startMs) : null;
    });
    const batch: Batch<Request, Result> = { waiting, ended };
    this.#latest.set(key, batch);
    return waiting;
  }

  /**
   * Reads the key once, and meanwhile removes and rejects each request that has waited for the outage's timeout.
   * Returns null if the outage is over. Any other failure of the read is left to the batch, which reads the key too.
   */
  async #probe(waiting: Waiter<Request, Result>[], { error, timeoutMs }: Outage): Promise<Outage | null> {
    const clock = this.#clock;
    const startMs = clock.nowMs();
    const { request } = waiting[0] as Waiter<Request, Result>;
    let cancelTimer: (() => void) | undefined;
    const expire = (): void => {
      const overdueMs = clock.nowMs() - timeoutMs;
      const next = waiting.findIndex(({ arrivedMs }) => arrivedMs > overdueMs);
      for (const { reject } of waiting.splice(0, next === -1 ? waiting.length : next)) reject(error);
      if (waiting[0]) cancelTimer = clock.setTimer(waiting[0].arrivedMs - overdueMs, expire);
    };
    expire();
    try {
      await this.#calls.probe(request);
      return null;
    } catch (reason) {
      return outageOf(reason, clock.nowMs() - startMs);
    } finally {
      cancelTimer?.();
    }
  }

  async #settle(requests: readonly Request[], hasWaited: boolean): Promise<PromiseSettledResult<Result>[]> {
    try {
      return (await this.#calls.commit(requests, hasWaited)).map((value) => ({ status: 'fulfilled', value }));
    } catch (reason) {
      if (requests.length === 1 || !(reason instanceof QuorateError && refusals.has(reason.code)))
        return requests.map(() => ({ status: 'rejected', reason }));
      // Split the batch, so that an invalid request does not fail the valid ones.
      const half = Math.floor(requests.length / 2);
      return [
        ...(await this.#settle(requests.slice(0, half), hasWaited)),
        ...(await this.#settle(requests.slice(half), hasWaited)),
      ];
    }
  }
}

/** The client does not tell its `timeoutMs`, so the duration of the failed call stands for it. */
function outageOf(reason: unknown, timeoutMs: number): Outage | null {
  if (!(reason instanceof QuorateError) || timeoutMs < timeoutMinMs) return null;
  if (reason.isOutage) return { error: reason, timeoutMs };
  if (reason.outcome !== 'unknown') return null;
  // The requests behind that write were never sent, so their outcome is known.
  const message = 'the cluster has not answered since an earlier write of the same key';
  return { error: new QuorateError('deadline-exceeded', message, { cause: reason }), timeoutMs };
}

const processClock: BatcherClock = {
  nowMs: () => performance.now(),
  setTimer(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    return () => clearTimeout(timer);
  },
};
