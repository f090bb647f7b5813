import { grpcStatus } from '@quorate/grpc/client';
import { sendQueue } from '@quorate/grpc/send-queue';
import { type Clock, defer, wasMostlyBlocked } from '../clock.ts';
import { inBackground } from '../diagnostics/call-context.ts';
import { type CallFailure, isTimeout } from '../transport/call-failure.ts';
import type { TransportFailure } from '../transport/transport-failure.ts';
import type { Discovery } from './discovery.ts';
import type { EndpointSet, Route } from './endpoint-set.ts';
import type { LeaderTracker } from './leader-tracker.ts';
import { probe } from './probe.ts';
import type { RouteRepair } from './route-repair.ts';
import type { Sendable } from './sendable.ts';

/**
 * Receives what calls, batches, logins and streams have observed on a route. Updates the `RouteHealth`, and notifies
 * `EndpointSet`, `LeaderTracker`, `RouteRepair` and `Discovery` as needed.
 */
export class HealthTracker {
  readonly #endpoints: EndpointSet;
  readonly #leader: LeaderTracker;
  readonly #repair: RouteRepair;
  readonly #discovery: Discovery;
  readonly #clock: Clock;
  readonly #probed = new Set<Route>();
  #loginRoute: Route | null = null;

  constructor(
    endpoints: EndpointSet,
    leader: LeaderTracker,
    repair: RouteRepair,
    discovery: Discovery,
    clock: Clock,
  ) {
    this.#endpoints = endpoints;
    this.#leader = leader;
    this.#repair = repair;
    this.#discovery = discovery;
    this.#clock = clock;
  }

  /** A request was answered. `neededLeader`: it was an operation that no member can execute alone. */
  reportSuccess(route: Route, neededLeader: boolean): void {
    this.#endpoints.succeeded(route);
    if (neededLeader) route.health.noteServed();
  }

  /** A request has failed. `judged` is null for a hedged copy whose failure does not end its attempt. */
  reportFailure(
    route: Route,
    request: Sendable,
    failure: TransportFailure,
    judged: CallFailure | null,
  ): void {
    if (isTimeout(failure)) this.reportTimeout(route, request.deadlineMs - request.timeoutMs);
    else if (failure.grpcCode === grpcStatus.unavailable) this.reportUnavailable(route);
    // Any other status is an answer, so the endpoint works. But a learner or a corrupt member makes a connection useless.
    else if (judged?.advice === 'next-endpoint') this.#suspect(route);
  }

  /** A stream has failed. It has no deadline that a member could miss. */
  reportStreamFailure(route: Route, { grpcCode }: TransportFailure, { error, advice }: CallFailure): void {
    route.health.noteError(error);
    // A healthy member ends a stream as unavailable when its login has ended, so that etcd's clients open another.
    if (advice === 'log-in') return;
    if (grpcCode === grpcStatus.unavailable) this.reportUnavailable(route);
    else if (error.code === 'learner' || error.code === 'corrupt') this.#suspect(route);
  }

  /**
   * A call that began at `startMs` got no connection or no answer in time. That says nothing about the member if this
   * process was blocked for most of that time, and a needless change of member could cost a lock. A probe decides then.
   */
  reportTimeout(route: Route, startMs: number): void {
    if (!wasMostlyBlocked(this.#clock, startMs)) this.reportUnavailable(route);
    else if (route.connection.isReady && !this.#probed.has(route))
      void inBackground('connection', () => this.#probe(route));
  }

  /** A call cannot use the route, as when its member neither accepts a token nor issues one. */
  reportUnavailable(route: Route): void {
    this.#endpoints.failed(route);
    this.#leader.lost(route);
    this.#suspect(route);
  }

  /** A call or a stream still waits for an answer that is overdue. */
  reportNoAnswer(route: Route): void {
    this.#suspect(route);
  }

  /** An attempt to log in has ended. `failure` is null if it succeeded. */
  reportLogin(route: Route, failure: CallFailure | null): void {
    route.health.noteLogin(failure);
  }

  /** A member has refused a new token. If its clock differs much from the others', it accepts only its own tokens. */
  reportRefusedToken(route: Route): void {
    this.#loginRoute = route;
  }

  /** The route that has refused a new token since the last login began, and so gets the next login. */
  takeLoginRoute(): Route | null {
    const route = this.#loginRoute;
    this.#loginRoute = null;
    return route;
  }

  /** The probe leaves at once from a callback of its own, and takes one round trip, so no block can make it late. */
  async #probe(route: Route): Promise<void> {
    this.#probed.add(route);
    await new Promise<void>((resolve) => defer(this.#clock, resolve));
    sendQueue.hurry();
    const found = await probe(route.connection, this.#repair.probedKey);
    this.#probed.delete(route);
    if (found === 'fails' && route.connection.isReady) this.reportUnavailable(route);
  }

  /** Looks for a better connection than this one, and for new endpoints. */
  #suspect(route: Route): void {
    this.#repair.suspect(route);
    this.#discovery.refreshEarly();
  }
}
