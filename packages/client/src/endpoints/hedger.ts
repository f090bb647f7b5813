import { authService, operationsService } from '@quorate/protocol/internal';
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

/** A proxy may give a copy on the same connection to another member. It may also be the same, so such copies are rare. */
const sameRouteTicks = 1_000 / tickMs;
const sameRouteLegsMax = 3;

/**
 * Sends a copy of an overdue request to another member, which is called hedging.
 *
 * A member that is late may be unhealthy, or the whole cluster may be overloaded or without a leader. So only one of its overdue
 * requests is copied at a time, as a trial, and a budget limits the trials. If the copy is answered while the member
 * answers nothing, its silence is proven, and all its overdue requests are copied.
 *
 * The cluster executes one copy of a write in a client session. It answers another with the same result, and refuses it
 * once the client has acknowledged that result, so a late copy cannot undo a later write.
 */
export class Hedger {
  readonly #sender: LegSender;
  readonly #limits = new HedgeLimits();
  readonly #legs = new LegList();
  #tick = 0;
  /** The timer runs while there are legs, and for one tick longer. */
  #cancelTimer: (() => void) | null = null;
  #isClosed = false;

  constructor(sender: LegSender) {
    this.#sender = sender;
  }

  /** Rejects only if a connection has a fault. */
  send(request: Sendable, route: Route): Promise<Delivery> {
    return new Promise((resolve) => this.#start(new Race(request, resolve), route));
  }

  /** Sends no more copies. */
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
      this.#sender.health.reportFailure(route, result.failure, null);
    } else if (race.legs.length === 0) {
      this.#finish(leg, result, false);
    } else {
      const failure = this.#sender.explain(route, result.failure, race.request.kind);
      if (decides(failure, race.request)) return this.#finish(leg, result, true);
      this.#sender.health.reportFailure(route, result.failure, null);
      race.failedRoute = route;
      if (failure.error.outcome === 'unknown') race.hasUnknownOutcome = true;
      if (failure.advice === 'give-up') race.copiesLeft = 0;
      // The writes behind a write depend on its next trial, so only the budget limits those.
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
    // A proxy without health checks gives every third call to a hung member, so copies that help there are free.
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
    this.#cancelTimer = this.#sender.settings.clock.setTimer(tickMs, () => this.#onTick());
  }

  #onTick(): void {
    this.#tick += 1;
    this.#limits.endTick();
    if (this.#legs.oldest === null) this.#cancelTimer = null;
    else this.#setTimer();
    const latestTick = this.#tick - this.#limits.overdueTicks;
    // All are marked first, so that no copy goes to a member that is known to be late.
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
    // A copy that is refused for its predecessor proves nothing, and uses up the budget that the predecessor needs.
    if (state === 'overdue' && race.request.ticket?.blocker) return false;
    // Without the token, a member could take the copy for the request of another user.
    if (!login.isReady && token !== login.token) return false;
    // A password is costly to check, and clients that start together know nothing yet about the load that they cause.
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
    // The stream of operations stays at its member. etcd has none, but only reads are copied there.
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

/** Whether a failure is worth more than what another copy may still answer. */
function decides({ error, advice }: CallFailure, { kind, path }: Sendable): boolean {
  if (advice !== 'give-up') return advice === 'log-in';
  // The gets of a batch that a member does not know go on as single calls, which it does know.
  if (kind === 'read')
    return error.code !== 'unimplemented' || path === operationsService.methods.execute.path;
  // Only the copy that was executed has an answer that is too large for the client session to keep.
  if (error.code === 'answer-lost') return false;
  return error.outcome === 'none' && refusesAllAttempts.has(error.code);
}
