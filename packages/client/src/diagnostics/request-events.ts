/** Publishes retries, hedged copies and changes of endpoint. No message is built for a channel without a subscriber. */
import { type Channel, channel } from 'node:diagnostics_channel';
import type { QuorateError } from '../quorate-error.ts';
import {
  type EndpointMessage,
  type RetryMessage,
  type TracedCall,
  type TracedError,
  toTracedError,
} from './messages.ts';

const retries = channel('quorate:retry');
const hedges = channel('quorate:hedge');
const endpointChanges = channel('quorate:endpoint');

export interface TracedRequest {
  /** The published calls that the request serves. */
  tracedCalls(): readonly TracedCall[];
}

type RequestTarget = { readonly endpoint: { readonly address: string } };

const tooFewVoters: TracedError = Object.freeze({
  name: 'QuorateError',
  code: 'unavailable',
  outcome: 'unknown',
  message: 'too few voters have acknowledged the write',
});

export function publishRetry(
  request: TracedRequest,
  at: RequestTarget,
  cause: QuorateError,
  pauseMs: number,
): void {
  if (!retries.hasSubscribers) return;
  const [calls, error] = [request.tracedCalls(), toTracedError(cause)];
  retries.publish({ calls, endpoint: at.endpoint.address, error, pauseMs } satisfies RetryMessage);
}

/** Publishes that a write that went to all voters is retried at the leader. */
export function publishRetryAtLeader(request: TracedRequest): void {
  if (!retries.hasSubscribers) return;
  const calls = request.tracedCalls();
  retries.publish({ calls, endpoint: null, error: tooFewVoters, pauseMs: 0 } satisfies RetryMessage);
}

export function publishHedge(request: TracedRequest, from: RequestTarget, to: RequestTarget): void {
  publishMove(hedges, request, from, to);
}

/**
 * Sets `endpoint` on the traced calls of a request. This is on the path of every request, so the caller first checks
 * `start.hasSubscribers`.
 */
export function traceEndpoint(
  request: TracedRequest,
  at: RequestTarget & { readonly connection: object },
): void {
  // The endpoint of a member in this thread is only a placeholder.
  if ('isLocal' in at.connection) return;
  for (const call of request.tracedCalls()) call.endpoint = at.endpoint.address;
}

/** Publishes on `quorate:endpoint` when a client's requests switch to another connection. */
export class EndpointTrail {
  #last: RequestTarget | null = null;

  /**
   * Only requests for the leader count. Requests for a given endpoint, and round-robin requests, do not show which
   * endpoint the client prefers.
   */
  note(request: TracedRequest & { readonly to: unknown }, place: RequestTarget): void {
    if (place === this.#last || request.to !== 'leader') return;
    const last = this.#last;
    this.#last = place;
    if (last !== null) publishMove(endpointChanges, request, last, place);
  }
}

function publishMove(moves: Channel, request: TracedRequest, from: RequestTarget, to: RequestTarget): void {
  if (!moves.hasSubscribers) return;
  const calls = request.tracedCalls();
  moves.publish({ calls, from: from.endpoint.address, to: to.endpoint.address } satisfies EndpointMessage);
}
