import { grpcStatus } from '@quorate/grpc/client';
import { backoffDelayMs } from '../backoff.ts';
import { QuorateError, restate } from '../quorate-error.ts';
import { type CallFailure, refusesAllAttempts } from '../transport/call-failure.ts';
import type { Settings } from '../client-options.ts';
import { type EndpointSet, noRoutes, type Route } from '../endpoints/endpoint-set.ts';
import { earlierWriteIsLate } from '../sessions/write-order.ts';
import type { PreparedCall } from './prepared-call.ts';

/**
 * Decides for one call whether and when it is retried, and which error it reports otherwise. A call tries the endpoints
 * in rounds, with a pause after each round.
 */
export class RetryPolicy {
  /** The endpoints tried in this round. */
  tried = noRoutes;
  /** The `unavailable` errors of this round. */
  #unavailable: QuorateError[] = [];
  #pauses = 0;
  #mostUseful: QuorateError | null = null;
  /** The error of the latest attempt that timed out. */
  #timeout: QuorateError | null = null;
  readonly #call: PreparedCall;
  readonly #settings: Settings;
  readonly #endpoints: EndpointSet;

  constructor(call: PreparedCall, settings: Settings, endpoints: EndpointSet) {
    this.#endpoints = endpoints;
    this.#call = call;
    this.#settings = settings;
  }

  /** Returns the pause before the next attempt, or null for none. Throws the call's error if there is no next attempt. */
  pauseAfter(route: Route, { error, advice }: CallFailure): number | null {
    const { backoff, clock, random, retriesMax } = this.#settings;
    const { deadlineMs, differsByRelease, retryMinMs, to, uncertain } = this.#call;
    if (advice === 'follow') {
      // The write waits for its predecessor before the next attempt, and the endpoint is not at fault.
      if (clock.nowMs() < deadlineMs - retryMinMs) return null;
      throw uncertain ?? this.#mostUseful ?? this.#endpoints.waitedTooLong(earlierWriteIsLate);
    }
    if (error.code === 'unimplemented' && differsByRelease) advice = 'next-endpoint';
    // A call to one given endpoint is not retried.
    if (advice === 'give-up' || advice === 'log-in' || typeof to !== 'string') {
      throw error.outcome === 'none' && !refusesAllAttempts.has(error.code) ? (uncertain ?? error) : error;
    }
    this.tried = new Set([...this.tried, route]);
    const mostUseful = uncertain ?? moreUseful(this.#mostUseful, this.#summarize(error));
    this.#mostUseful = mostUseful;
    if (error.code === 'deadline-exceeded') this.#timeout = error;
    const spareMs = deadlineMs - retryMinMs - clock.nowMs();
    if (spareMs <= 0) throw this.#withTimeout(mostUseful);
    if (advice === 'next-endpoint' && this.#endpoints.routes.some((each) => !this.tried.has(each)))
      return null;
    // Every endpoint lacks the method or is down.
    if (advice === 'next-endpoint' && mostUseful.code === 'unimplemented') throw mostUseful;
    this.#pauses += 1;
    const pauseMs = backoffDelayMs(this.#pauses, backoff, random);
    if (this.#pauses > retriesMax || pauseMs >= spareMs) throw this.#withTimeout(mostUseful);
    this.tried = noRoutes;
    this.#unavailable = [];
    return pauseMs;
  }

  /** Appends the timeout at another member to the message, because one member's refusal does not explain the wait. */
  #withTimeout(error: QuorateError): QuorateError {
    const timeout = this.#timeout;
    const isOfOneMember = error.code === 'unavailable' || error.code === 'learner';
    if (timeout === null || !isOfOneMember || timeout.endpoint === error.endpoint) return error;
    return restate(error, `${error.message}; ${timeout.message}`);
  }

  /** The error of the round. If several endpoints were not available, it names all of them. */
  #summarize(last: QuorateError): QuorateError {
    if (last.code !== 'unavailable' || this.#unavailable.push(last) < 2) return last;
    const message = this.#unavailable.map((each) => each.message).join('; ');
    return new QuorateError('unavailable', message, { grpcCode: grpcStatus.unavailable, cause: last });
  }
}

/**
 * Chooses the error to report after several attempts. From most to least useful: any other error, such as a missing
 * leader; an unreachable member; a learner, which says nothing about the voters; a timeout. Of two equally useful
 * errors, the newer one is reported.
 */
function moreUseful(earlier: QuorateError | null, error: QuorateError): QuorateError {
  return earlier === null || rank(error) >= rank(earlier) ? error : earlier;
}

function rank({ code }: QuorateError): number {
  if (code === 'deadline-exceeded') return 0;
  if (code === 'learner') return 1;
  return code === 'unavailable' ? 2 : 3;
}
