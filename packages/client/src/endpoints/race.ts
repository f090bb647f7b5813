import type { UnaryResult } from '../transport/connection.ts';
import type { Route } from './endpoint-set.ts';
import type { Sendable } from './sendable.ts';

/** The most hedged copies of one attempt. A write whose trial copy has failed may get further copies. */
const copiesMax = 4;

/** The result of a request, with the route and the auth token of the copy that decided it. */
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

/** An attempt and its hedged copies. The first result that decides the call ends the race. */
export class Race {
  readonly request: Sendable;
  readonly resolve: (delivery: Delivery | Promise<never>) => void;
  /** The legs that have no result yet, the newest last. */
  legs: readonly Leg[] = [];
  /** Starts at 0 for a write without a client session, because a copy could take effect a second time. */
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

/**
 * One copy of a race's request, at one endpoint. A leg is not cancelled when the race ends, because a late answer shows
 * that the member has recovered.
 */
export class Leg {
  readonly race: Race;
  readonly route: Route;
  readonly token: string | null;
  readonly sentTick: number;
  /** When the leg became overdue or was last copied. Null while it is not overdue. */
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

/** A linked list of legs in the order of sending. A Set would keep finished legs in memory: see `WaitingOperations`. */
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
