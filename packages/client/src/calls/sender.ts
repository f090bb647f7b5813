import { grpcStatus } from '@quorate/grpc/client';
import { QuorateError, rejected } from '../quorate-error.ts';
import type { UnaryAnswer, UnaryResult } from '../transport/connection.ts';
import { type CallFailure, type CallKind, judgeFailure } from './call-failure.ts';
import type { Settings } from './client-options.ts';
import { EndpointSet, noRoutes, type Route } from './endpoint-set.ts';
import { LeaderTracker } from './leader-tracker.ts';
import { Pauses } from './pauses.ts';
import type { PreparedCall } from './prepared-call.ts';
import type { TransportFailure } from '../transport/transport-failure.ts';

/** How an attempt at an endpoint has ended, and the token that it had. */
export type EndedAttempt = { readonly route: Route; readonly token: string | null } & (
  | { readonly answer: UnaryAnswer; readonly failure: null }
  | { readonly answer: null; readonly failure: CallFailure }
);

/** Makes single attempts, and learns from their results which endpoints work and which one is the leader's. */
export class Sender {
  readonly settings: Settings;
  readonly endpoints: EndpointSet;
  readonly leader: LeaderTracker;
  readonly pauses: Pauses;

  constructor(settings: Settings) {
    this.settings = settings;
    this.endpoints = new EndpointSet(settings);
    this.leader = new LeaderTracker(this.endpoints, settings);
    this.pauses = new Pauses(settings);
  }

  /** The endpoint for the next attempt, preferably a healthy one that is not in `tried`. */
  pick(to: PreparedCall['to'], tried = noRoutes): Route {
    if (typeof to !== 'string') return to;
    return this.endpoints.pick(to === 'any' ? this.endpoints.next() : this.leader.route(), tried);
  }

  /** Makes an attempt, and connects first if necessary. */
  async attempt(call: PreparedCall, route: Route): Promise<EndedAttempt> {
    const { clock, connectTimeoutMs, login } = this.settings;
    if (!route.connection.isReady) {
      // For a call to one given endpoint, connect at once, although that may have failed just now: it may have started.
      if (typeof call.to !== 'string') route.connection.forgetFailure();
      const waitMs = Math.min(connectTimeoutMs, call.deadlineMs - clock.nowMs());
      const failure = await this.connect(route, Math.max(1, waitMs), call.signal);
      if (failure !== null) return { route, token: null, answer: null, failure };
    }
    const { token } = login;
    return this.judge(call, route, token, await this.send(call, route));
  }

  /** Resolves to a failure if connecting takes too long. If it fails, the connection tells why when it is used. */
  async connect(route: Route, waitMs: number, signal: AbortSignal | undefined): Promise<CallFailure | null> {
    if ((await route.connection.connect(waitMs, signal)) !== 'gave-up') return null;
    this.noteUnavailable(route);
    const endpoint = route.endpoint.address;
    const message = `${endpoint} is not available: no connection in time`;
    return { error: new QuorateError('unavailable', message, { endpoint }), advice: 'next-endpoint' };
  }

  /** Never throws, because the call would keep its slot. Rejects only if the connection has a fault. */
  send(call: PreparedCall, route: Route): Promise<UnaryResult> {
    try {
      return route.connection.unary(call.attempt(this.settings.clock.nowMs(), this.endpoints.routes.length));
    } catch (error) {
      return rejected(error);
    }
  }

  /** Notes whether the endpoint works, and translates a failure. */
  judge(call: PreparedCall, route: Route, token: string | null, result: UnaryResult): EndedAttempt {
    if (result.ok) {
      this.endpoints.succeeded(route);
      return { route, token, answer: result, failure: null };
    }
    const { grpcCode } = result.failure;
    // Any other status is an answer, so the endpoint works.
    if (grpcCode === grpcStatus.unavailable || grpcCode === grpcStatus.deadlineExceeded)
      this.noteUnavailable(route);
    const failure = this.explain(route, result.failure, call.kind, call.decodeRequest());
    return { route, token, answer: null, failure };
  }

  /** Translates a failure, with what the connection knows of its member. See `judgeFailure`. */
  explain(
    { connection, endpoint }: Route,
    failure: TransportFailure,
    kind: CallKind,
    request = {},
  ): CallFailure {
    const known = { condition: connection.condition?.(), ...failure };
    return judgeFailure(known, kind, endpoint.address, this.settings.responseMaxBytes, request);
  }

  /** Throws `server-error` if the answer is malformed. */
  decode<Response extends object>(call: PreparedCall<Response>, answer: UnaryAnswer, route: Route): Response {
    const response = call.decodeResponse(answer, route.endpoint.address);
    this.leader.observe(route, response);
    return response;
  }

  noteUnavailable(route: Route): void {
    this.endpoints.failed(route);
    this.leader.lost(route);
  }
}
