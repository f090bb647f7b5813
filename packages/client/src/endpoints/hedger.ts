import { authService, operationsService } from '@quorate/protocol';
import { setAnswerTimer } from '../clock.ts';
import { rejected } from '../quorate-error.ts';
import type { UnaryResult } from '../transport/connection.ts';
import type { TransportFailure } from '../transport/transport-failure.ts';
import { type CallFailure, type CallKind, refusesAllAttempts } from '../transport/call-failure.ts';
import type { Settings } from '../client-options.ts';
import type { EndpointSet, Route } from './endpoint-set.ts';
import type { HealthTracker } from './health-tracker.ts';
import { HedgeLimits, tickMs } from './hedge-limits.ts';
import { discardSpare } from './hedged-methods.ts';
import type { Sendable } from './sendable.ts';
import { Delivery, Leg, LegList, Race } from './race.ts';
import type { WriteOrder } from '../sessions/write-order.ts';
import { inBackground, start } from '../diagnostics/call-context.ts';
import { publishHedge, traceEndpoint } from '../diagnostics/request-events.ts';

/** What the hedger needs of the sender. */
export interface LegSender {
  readonly settings: Settings;
  readonly health: HealthTracker;
  readonly endpoints: EndpointSet;
  readonly order: WriteOrder;
  pick(to: 'leader', tried: ReadonlySet<Route>): Route;
  transmit(request: Sendable, route: Route, race: Race): Promise<UnaryResult>;
  explain(route: Route, failure: TransportFailure, kind: CallKind): CallFailure;
}

/**
 * How long a request must be unanswered before a copy may be sent on the same connection: one second. If the connection
 * leads to a proxy, the copy may reach another member, but it may also reach the same slow member.
 */
const sameRouteTicks = 1_000 / tickMs;
/**
 * A copy may be sent on the same connection only while the request has fewer than this many copies in flight. The
 * original counts as a copy.
 */
const sameRouteLegsMax = 3;

/**
 * Sends a copy of an overdue request to another member, which is called hedging. The copies of a request form a `Race`,
 * and each copy is a `Leg`.
 *
 * A slow member may be unhealthy. But it may also be slow because the whole cluster is overloaded or leaderless, and
 * then copies do not help. So at first only one of the member's overdue requests is copied at a time. That copy is
 * called a trial, and a budget limits the number of trials. If the trial is answered while the slow member still
 * answers nothing, the member counts as silent, and all its overdue requests are copied.
 *
 * The cluster deduplicates the copies of a write in a client session. A duplicate gets the first result, or is refused
 * once the client has acknowledged that result. So a late copy cannot undo a later write.
 */
export class Hedger {
  readonly #sender: LegSender;
  readonly #limits = new HedgeLimits();
  readonly #legs = new LegList();
  #tick = 0;
  /** The timer runs while requests are in flight, and for one tick longer. */
  #cancelTimer: (() => void) | null = null;
  #isClosed = false;

  constructor(sender: LegSender) {
    this.#sender = sender;
  }

  /** Rejects only on an unexpected error in a connection. An ordinary failure is part of the `Delivery`. */
  send(request: Sendable, route: Route): Promise<Delivery> {
    return new Promise((resolve) => this.#start(new Race(request, resolve), route));
  }

  /** Stops hedging: no further copies are sent. */
  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
  }

  #start(race: Race, route: Route): void {
    const leg = new Leg(race, route, this.#sender.settings.login.token, this.#tick);
    race.legs = race.legs.length === 0 ? [leg] : [...race.legs, leg];
    this.#legs.add(leg);
    route.use();
    if (this.#cancelTimer === null) this.#startTimer();
    this.#sender.transmit(race.request, route, race).then(
      (result) => this.#ended(leg, result),
      (fault: unknown) => {
        this.#remove(leg);
        if (!race.isOver) race.resolve(rejected(fault));
        race.isOver = true;
      },
    );
  }

  #remove(leg: Leg): void {
    const { race, route } = leg;
    this.#legs.remove(leg);
    route.release();
    if (leg.overdueTick !== null) route.health.noteOverdueEnded();
    race.legs = race.legs.length === 1 ? noLegs : race.legs.filter((other) => other !== leg);
  }

  #ended(leg: Leg, result: UnaryResult): void {
    const { race, route } = leg;
    this.#remove(leg);
    if (result.ok) {
      this.#limits.answered(this.#tick - leg.sentTick);
      route.health.noteAnswer(this.#tick);
      if (race.isOver) void discardSpare(race.request, result.body, route.latest.connection);
      else this.#finish(leg, result, true);
    } else if (race.isOver) {
      this.#sender.health.reportFailure(route, race.request, result.failure, null);
    } else if (race.legs.length === 0) {
      this.#finish(leg, result, false);
    } else {
      const failure = this.#sender.explain(route, result.failure, race.request.kind);
      if (decides(failure, race.request)) return this.#finish(leg, result, true);
      this.#sender.health.reportFailure(route, race.request, result.failure, null);
      race.failedRoute = route;
      if (failure.error.outcome === 'unknown') race.hasUnknownOutcome = true;
      if (failure.advice === 'give-up') race.copiesLeft = 0;
      // The copies of this write test whether a slow member is silent (see "trial" in the class comment). One copy has
      // failed, so the test has no result yet. Later writes are queued behind this write, so allow one more copy even
      // if `copiesLeft` is 0. Only the hedging budget limits the number of such extra copies.
      else if (race.request.kind === 'session-write' && race.legs[0]?.route.health.trial === race)
        race.copiesLeft ||= 1;
      for (const { route: waiting } of race.legs) waiting.health.noteFailedCopy(race);
    }
  }

  #finish({ race, route, token, sentTick }: Leg, result: UnaryResult, isAnswer: boolean): void {
    race.isOver = true;
    const hasOpenCopy = (race.hasUnknownOutcome || race.legs.length > 0) && race.request.kind !== 'read';
    if (start.hasSubscribers) traceEndpoint(race.request, route);
    race.resolve(new Delivery(route, token, result, hasOpenCopy));
    if (!isAnswer) return;
    // A proxy without health checks keeps sending some calls to a hung member, and hedging all of them would use up the
    // budget. So refund the budget when hedging got past such a member: this copy has been answered, while an older
    // copy on the same connection is still in flight.
    for (const other of race.legs)
      if (other.route === route && other.sentTick < sentTick) this.#limits.refund();
    for (const { overdueTick, route: beaten } of race.legs) {
      if (overdueTick !== null) beaten.health.noteOvertaken(overdueTick);
    }
  }

  #startTimer(): void {
    inBackground('hedging', () => this.#setTimer());
  }

  #setTimer(): void {
    if (this.#isClosed) return;
    this.#cancelTimer = setAnswerTimer(this.#sender.settings.clock, tickMs, () => this.#onTick());
  }

  #onTick(): void {
    this.#tick += 1;
    this.#limits.endTick();
    if (this.#legs.oldest === null) this.#cancelTimer = null;
    else this.#setTimer();
    const latestTick = this.#tick - this.#limits.overdueTicks;
    // Mark all overdue requests before copying any, so that no copy goes to a member that is also late.
    const overdue: Leg[] = [];
    for (let leg = this.#legs.oldest; leg !== null && leg.sentTick <= latestTick; leg = leg.newer) {
      if (leg.overdueTick === null) this.#markOverdue(leg);
      overdue.push(leg);
    }
    for (const route of this.#sender.endpoints.routes) {
      if (route.health.state === 'silent') this.#sender.endpoints.leave(route);
    }
    const suspects = new Set(overdue.filter(({ race }) => !race.isOver).map(({ route }) => route));
    for (const route of suspects) this.#sender.health.reportNoAnswer(route);
    for (const leg of overdue) if (leg.race.copiedTick <= latestTick && this.#mayCopy(leg)) this.#copy(leg);
  }

  #markOverdue(leg: Leg): void {
    leg.overdueTick = this.#tick;
    leg.route.health.noteOverdue(this.#tick);
  }

  #mayCopy(leg: Leg): boolean {
    const { race, route, token } = leg;
    const { login } = this.#sender.settings;
    if (race.isOver || race.copiesLeft === 0 || race.legs.at(-1) !== leg) return false;
    const { state, trial } = route.health;
    if (state === 'overdue' && trial !== null && (trial !== race || !this.#mayShareRoute(leg))) return false;
    // Do not use a write as the trial copy while it waits for an earlier write. The copy would be refused as out of
    // order, and that refusal says nothing about the slow member. The copy would also spend hedging budget that the
    // earlier write needs.
    if (state === 'overdue' && race.request.ticket?.blocker) return false;
    // The client has dropped the token that this request was sent with, and has not logged in again yet. A copy would
    // carry no token, and a member could run it as another user: the one that the client's certificate names.
    if (!login.isReady && token !== login.token) return false;
    // Checking a password is expensive, so avoid needless copies of login requests. A new client has no latency samples
    // yet, and cannot tell whether its login is unusually slow. Without this check, many clients that start together
    // would all copy their login requests. So copy a login request only if one of these holds:
    // - The client has latency samples (`hasAnswers`).
    // - The request's connection is not ready, or the request's route is retired (takes no new calls).
    // - The request has waited for `sameRouteTicks`, and `#mayShareRoute` allows a copy on the same connection.
    const isLogin = race.request.path === authService.methods.authenticate.path;
    return (
      !isLogin ||
      this.#limits.hasAnswers ||
      !route.connection.isReady ||
      route.isRetired ||
      this.#mayShareRoute(leg)
    );
  }

  #mayShareRoute({ race, route, sentTick }: Leg): boolean {
    if (route.connection.spreadsCalls !== true || this.#tick - sentTick < sameRouteTicks) return false;
    // If a write travels on the connection's shared stream, do not copy it on the same connection. The copy would use
    // the same stream, and so reach the same member. A read may still be copied, because the server may be etcd. etcd
    // has no shared stream, and receives each read as a separate call.
    const isPinned = race.request.isOperation && race.request.kind !== 'read';
    return !isPinned && race.legs.length < sameRouteLegsMax;
  }

  #copy(leg: Leg): void {
    const { race, route } = leg;
    const { deadlineMs, retryMinMs, signal } = race.request;
    const nowMs = this.#sender.settings.clock.nowMs();
    if (signal?.aborted === true || nowMs >= deadlineMs - retryMinMs) return;
    const excluded = new Set(race.legs.map((each) => each.route));
    if (
      race.failedRoute !== null &&
      this.#sender.endpoints.routes.filter((each) => !excluded.has(each)).length > 1
    )
      excluded.add(race.failedRoute);
    const target = this.#sender.pick('leader', excluded);
    const isShared = target === route && this.#mayShareRoute(leg);
    if (!isShared && (excluded.has(target) || target.health.isAvoided(nowMs))) return;
    if (!race.request.maySend(this.#sender.order, target)) return;
    if (route.health.state === 'overdue') {
      if (!this.#limits.spend(nowMs)) return;
      route.health.noteTrial(race);
    }
    leg.overdueTick = race.copiedTick = this.#tick;
    race.copiesLeft -= 1;
    publishHedge(race.request, route, target);
    this.#start(race, target);
  }
}

const noLegs: readonly Leg[] = [];

/** Whether this failure should end the race now, instead of waiting for the other copies. */
function decides({ error, advice }: CallFailure, { kind, path }: Sendable): boolean {
  if (advice !== 'give-up') return advice === 'log-in';
  // A permanent failure of a read ends the race, except for `unimplemented`, since another member may have the method.
  // For batched gets (`execute`), `unimplemented` ends the race too, so that the gets are retried as single calls.
  if (kind === 'read')
    return error.code !== 'unimplemented' || path === operationsService.methods.execute.path;
  // `answer-lost` means that this copy was a duplicate of a write whose answer was too large to keep. Wait for the copy
  // that was executed, which may still deliver the full answer.
  if (error.code === 'answer-lost') return false;
  return error.outcome === 'none' && refusesAllAttempts.has(error.code);
}
