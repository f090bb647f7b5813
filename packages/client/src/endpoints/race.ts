import type { UnaryResult } from '../transport/connection.ts';
import type { Route } from './endpoint-set.ts';
import type { Sendable } from './sendable.ts';

/** The most copies of one attempt. A write whose trial has failed keeps one. */
const copiesMax = 4;

/** How a request has ended, at the endpoint whose result counts, and the token that it had. */
export class Delivery {
  readonly route: Route;
  readonly token: string | null;
  readonly result: UnaryResult;
  /** Whether a copy of a write at another endpoint may take effect, whatever the result says. */
  readonly hasOpenCopy: boolean;

  constructor(route: Route, token: string | null, result: UnaryResult, hasOpenCopy: boolean) {
    this.route = route;
    this.token = token;
    this.result = result;
    this.hasOpenCopy = hasOpenCopy;
  }
}

/** An attempt and its copies. The first result that decides the call ends the race. */
export class Race {
  readonly request: Sendable;
  readonly resolve: (delivery: Delivery | Promise<never>) => void;
  /** Those without a result, the newest last. */
  legs: readonly Leg[] = [];
  /** A write without a client session would take effect twice. */
  copiesLeft: number;
  copiedTick = -1;
  /** The endpoint of the leg that failed last. */
  failedRoute: Route | null = null;
  /** Whether a leg has failed with an unknown outcome. */
  hasUnknownOutcome = false;
  isOver = false;

  constructor(request: Sendable, resolve: Race['resolve']) {
    this.request = request;
    this.resolve = resolve;
    this.copiesLeft = request.kind === 'write' ? 0 : copiesMax;
  }
}

/** The request of a race at one endpoint. It goes on after the race, because its answer shows that the member is back. */
export class Leg {
  readonly race: Race;
  readonly route: Route;
  readonly token: string | null;
  readonly sentTick: number;
  /** When it became overdue or was last copied. Null while it is not overdue. */
  overdueTick: number | null = null;
  older: Leg | null = null;
  newer: Leg | null = null;

  constructor(race: Race, route: Route, token: string | null, sentTick: number) {
    this.race = race;
    this.route = route;
    this.token = token;
    this.sentTick = sentTick;
  }
}

/** Legs in the order in which they were sent. A Set would keep old ones alive: see `WaitingOperations`. */
export class LegList {
  oldest: Leg | null = null;
  #newest: Leg | null = null;

  add(leg: Leg): void {
    leg.older = this.#newest;
    if (this.#newest === null) this.oldest = leg;
    else this.#newest.newer = leg;
    this.#newest = leg;
  }

  remove(leg: Leg): void {
    if (leg.older === null) this.oldest = leg.newer;
    else leg.older.newer = leg.newer;
    if (leg.newer === null) this.#newest = leg.older;
    else leg.newer.older = leg.older;
    leg.older = leg.newer = null;
  }
}
