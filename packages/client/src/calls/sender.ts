import { QuorateError, rejected } from '../quorate-error.ts';
import type { UnaryAnswer, UnaryResult } from '../transport/connection.ts';
import { type CallFailure, type CallKind, judgeFailure } from '../transport/call-failure.ts';
import type { Settings } from '../client-options.ts';
import { areDifferent, ClusterGuard } from '../endpoints/cluster-guard.ts';
import { Discovery, type MemberLister } from '../endpoints/discovery.ts';
import { EndpointSet, noRoutes, type Route } from '../endpoints/endpoint-set.ts';
import { HealthTracker } from '../endpoints/health-tracker.ts';
import { promptMethods } from '../endpoints/hedged-methods.ts';
import { Hedger, type LegSender } from '../endpoints/hedger.ts';
import { LeaderTracker } from '../endpoints/leader-tracker.ts';
import { Pauses } from '../endpoints/pauses.ts';
import { PreparedCall } from './prepared-call.ts';
import type { Sendable } from '../endpoints/sendable.ts';
import { Delivery, type Race } from '../endpoints/race.ts';
import { RouteRepair } from '../endpoints/route-repair.ts';
import { lateConnection, type TransportFailure } from '../transport/transport-failure.ts';
import { WriteOrder } from '../sessions/write-order.ts';
import type { WriteTicket } from '../sessions/write-ticket.ts';
import { WriteWindow } from './write-window.ts';
import { start } from '../diagnostics/call-context.ts';
import { EndpointTrail, traceEndpoint } from '../diagnostics/request-events.ts';

/** The result of one attempt at an endpoint, and the auth token that the attempt used. */
export type EndedAttempt = { readonly route: Route; readonly token: string | null } & (
  | { readonly answer: UnaryAnswer; readonly failure: null }
  | { readonly answer: null; readonly failure: CallFailure }
);

const notConnected: UnaryResult = { ok: false, failure: lateConnection };

/** Sends one attempt of a call to one endpoint, and reports the result to `HealthTracker` and `LeaderTracker`. */
export class Sender implements LegSender {
  readonly settings: Settings;
  readonly endpoints: EndpointSet;
  readonly cluster: ClusterGuard;
  readonly leader: LeaderTracker;
  readonly pauses: Pauses;
  readonly order: WriteOrder;
  readonly window: WriteWindow;
  readonly repair: RouteRepair;
  readonly discovery: Discovery;
  readonly health: HealthTracker;
  /** Null if hedging is off, or if there can never be a second connection to hedge on. */
  readonly hedger: Hedger | null;
  readonly #trail = new EndpointTrail();

  constructor(settings: Settings, members: MemberLister) {
    this.settings = settings;
    this.endpoints = new EndpointSet(settings);
    this.cluster = new ClusterGuard(settings.login);
    this.leader = new LeaderTracker(this.endpoints, settings);
    this.pauses = new Pauses(settings, this.endpoints);
    this.order = new WriteOrder(settings, this.endpoints);
    this.window = new WriteWindow(settings);
    this.repair = new RouteRepair(settings, this.endpoints, this.pauses);
    this.discovery = new Discovery(settings, this.endpoints, members);
    this.health = new HealthTracker(this.endpoints, this.leader, this.repair, this.discovery, settings.clock);
    const { routes } = this.endpoints;
    const hasChoice =
      routes.length > 1 || settings.followMembers || routes[0]?.connection.isReplaceable === true;
    this.hedger = settings.hedging && hasChoice ? new Hedger(this) : null;
  }

  /** The endpoint for the next attempt, preferably a healthy one that is not in `tried`. */
  pick(to: PreparedCall['to'], tried = noRoutes): Route {
    if (typeof to !== 'string') return to.latest;
    return this.endpoints.pick(to === 'any' ? this.endpoints.next() : this.leader.route(), tried);
  }

  /**
   * Makes one attempt of a call. If the call must follow earlier writes to its keys, the attempt first waits for those
   * writes. If the endpoint is not connected, the attempt connects before sending.
   */
  async attempt(call: PreparedCall, route: Route, tried = noRoutes): Promise<EndedAttempt> {
    const { order } = this;
    if (route.isRetired) route = this.pick(call.to, tried);
    while (call.ticket !== null && !call.maySend(order, route)) {
      const { ticket } = call;
      const earlier = order.routeToFollow(ticket);
      const followed = this.endpoints.routes.find((each) => each === earlier) ?? route;
      // Prefer the endpoint that got the earlier write to the same keys. There, this write can sometimes go out without
      // waiting for the earlier one. But skip that endpoint if this call has already tried it. A call backs off only
      // after it has tried all endpoints, so a call that kept returning to one endpoint would retry without any pause.
      if (!tried.has(followed) && call.maySend(order, followed)) {
        route = followed;
      } else {
        await this.#awaitEarlier(call, ticket);
        route = this.pick(call.to, tried);
      }
    }
    // A call to a specific endpoint reconnects at once, even right after a failure: the member may have started since.
    if (typeof call.to !== 'string' && !route.connection.isReady) route.connection.forgetFailure();
    return this.judge(call, await this.send(call, route));
  }

  async #awaitEarlier(call: PreparedCall, ticket: WriteTicket): Promise<void> {
    const { signal, uncertain } = call;
    try {
      await this.order.wait(ticket, call, signal);
    } catch (error) {
      if (uncertain === null) throw error;
      this.pauses.throwIfEnded(signal, uncertain, uncertain);
      throw uncertain;
    }
  }

  /**
   * Connects to an endpoint. Resolves to a failure only if connecting times out, and otherwise to null. Other
   * connection errors are reported later, when the connection is used.
   */
  async connect(route: Route, waitMs: number, signal: AbortSignal | undefined): Promise<CallFailure | null> {
    const startMs = this.settings.clock.nowMs();
    if ((await route.connection.connect(waitMs, signal)) !== 'gave-up') return null;
    this.health.reportTimeout(route, startMs);
    const endpoint = route.endpoint.address;
    const { member = endpoint, trouble = null } = route.connection.condition?.() ?? {};
    const message = `${member} ${trouble?.cause ?? 'is not available: no connection in time'}`;
    const details = {
      endpoint,
      ...(trouble !== null && { hint: trouble.hint, hasMemberStopped: trouble.hasStopped }),
    };
    return { error: new QuorateError('unavailable', message, details), advice: 'next-endpoint' };
  }

  /**
   * Sends a request, and hedges it to other members if the first member is slow to answer. Never throws synchronously,
   * because the call's concurrency slot would then never be released. Rejects only in two cases:
   * - A connection has an unexpected error.
   * - The request commits a transaction, and the cluster was restored from a backup after that transaction's reads.
   */
  send(request: Sendable, route: Route): Promise<Delivery> {
    this.#trail.note(request, route);
    if (start.hasSubscribers) traceEndpoint(request, route);
    if (request instanceof PreparedCall) {
      request.named = this.cluster.current;
      if (request.readIn !== undefined && areDifferent(request.readIn, request.named))
        return rejected(
          request.uncertain ??
            new QuorateError('conflict', 'the cluster was restored after the transaction had read'),
        );
    }
    if (this.hedger !== null && typeof request.to === 'string' && promptMethods.has(request.path))
      return this.hedger.send(request, route);
    const { token } = this.settings.login;
    route.use();
    return this.transmit(request, route, null).then((result) => {
      route.release();
      return new Delivery(route, token, result, false);
    });
  }

  /** Sends a request to one endpoint, and connects first if necessary. Never throws. */
  transmit(request: Sendable, route: Route, race: Race | null): Promise<UnaryResult> {
    try {
      if (!route.connection.isReady) return this.#connectAndAsk(request, route, race);
      request.noteSent(this.order, route);
      return this.#ask(request, route);
    } catch (error) {
      return rejected(error);
    }
  }

  #ask(request: Sendable, route: Route): Promise<UnaryResult> {
    const nowMs = this.settings.clock.nowMs();
    this.discovery.refreshIfDue(nowMs);
    // An attempt's timeout is normally only a share of the call's remaining time, which leaves time to fail over. Under
    // heavy write load, an attempt to write gets all the remaining time instead, provided that hedging is on. A slow
    // write is then probably just queued, and failing over would only add a duplicate to the log. The hedger still
    // detects a hung member.
    const staysHere = this.window.isBusy && this.hedger !== null && request.kind !== 'read';
    return route.connection.unary(
      request.attempt(nowMs, staysHere ? 1 : this.endpoints.routes.length, this.order),
    );
  }

  async #connectAndAsk(request: Sendable, route: Route, race: Race | null): Promise<UnaryResult> {
    const { clock, connectTimeoutMs } = this.settings;
    this.discovery.refreshIfDue(clock.nowMs());
    const waitMs = Math.max(1, Math.min(connectTimeoutMs, request.deadlineMs - clock.nowMs()));
    const isLate = (await route.connection.connect(waitMs, request.signal)) === 'gave-up';
    if (isLate || race?.isOver === true) return notConnected;
    if (route.connection.isReady) request.noteSent(this.order, route);
    return this.#ask(request, route);
  }

  /** Reports the result of an attempt to the health tracker, and translates a transport failure into a call failure. */
  judge(call: PreparedCall, { route, token, result, hasOpenCopy }: Delivery): EndedAttempt {
    if (result.ok) result = this.#checkCluster(call, route, result);
    if (result.ok) {
      this.health.reportSuccess(route, call.isOperation && call.to === 'leader');
      return { route, token, answer: result, failure: null };
    }
    if (call.ticket !== null) this.order.unsent(call.ticket);
    if (hasOpenCopy) {
      const message = 'a member did not answer a write, which may or may not have taken effect';
      call.uncertain ??= new QuorateError('unknown-outcome', message);
    }
    const failure = this.explain(route, result.failure, call.kind, call.decodeRequest());
    this.health.reportFailure(route, call, result.failure, failure);
    if (call.ticket !== null && failure.advice === 'follow') this.order.refusedOutOfOrder(call.ticket);
    if (call.ticket !== null && failure.error.code === 'overloaded') this.window.halve(call.ticket);
    return { route, token, answer: null, failure };
  }

  #checkCluster(call: PreparedCall, { endpoint }: Route, answer: UnaryAnswer): UnaryResult {
    if (call.isForAnyCluster) return answer;
    const failure = this.cluster.check(endpoint, call.headerOf(answer), call.named);
    return failure === null ? answer : { ok: false, failure };
  }

  /** Translates a transport failure, adding what the connection knows about its member. See `judgeFailure`. */
  explain(
    { connection, endpoint, health }: Route,
    failure: TransportFailure,
    kind: CallKind,
    request = {},
  ): CallFailure {
    this.cluster.noteFailure(endpoint, failure);
    const known = { condition: connection.condition?.(), ...failure };
    // `tls-mismatch` suggests that only one side speaks TLS. But if a member has answered at this endpoint before, the
    // TLS settings are right, and the endpoint must be a load balancer that now has no member behind it. Report
    // `unavailable` in that case.
    if (known.connectionCode === 'tls-mismatch' && health.hasWorked) known.connectionCode = 'unavailable';
    return judgeFailure(known, kind, endpoint.address, this.settings.responseMaxBytes, request);
  }

  /** Throws `server-error` if the answer is malformed. */
  decode<Response extends object>(call: PreparedCall<Response>, answer: UnaryAnswer, route: Route): Response {
    const response = call.decodeResponse(answer, route.endpoint.address);
    this.leader.observe(route, response);
    return response;
  }
}
