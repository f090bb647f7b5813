import type { ResponseHeader } from '@quorate/protocol';
import type { Settings } from '../client-options.ts';
import type { Connection } from '../transport/connection.ts';
import { type Endpoint, parseEndpoint } from '../transport/endpoint.ts';
import { NetworkConnection } from '../transport/network-connection.ts';
import { describeType, QuorateError, type QuorateErrorDetails } from '../quorate-error.ts';
import { Route } from './route.ts';

export type { Route };

/** What a call has tried before its first attempt. */
export const noRoutes: ReadonlySet<Route> = new Set();

/** The maximum number of retired routes with unfinished calls. Beyond that, the oldest is closed and its calls fail. */
const retiredMax = 8;

/**
 * Chooses the endpoint for each attempt. A client starts with a random endpoint, so that clients spread over the
 * members. It keeps that endpoint while it works, so that each client has few connections.
 */
export class EndpointSet {
  /** The routes to the given endpoints, followed by those to discovered endpoints. */
  routes: readonly Route[];
  /** The cluster and its revision in the last response. Both are 0 before the first one. */
  lastSeen: Pick<ResponseHeader, 'clusterId' | 'revision'> = { clusterId: 0n, revision: 0 };
  readonly #settings: Settings;
  #retired: Route[] = [];
  #current: number;
  #turn: number;

  constructor(settings: Settings) {
    this.#settings = settings;
    this.routes = settings.endpoints.map((endpoint) => this.newRoute(endpoint));
    this.#current = Math.floor(settings.random() * this.routes.length);
    this.#turn = this.#current;
  }

  /** A route that is not in the set, and not connected yet. */
  newRoute(endpoint: Endpoint): Route {
    const settings = this.#settings;
    return new Route(
      endpoint,
      settings.connect?.(endpoint, settings.login) ?? new NetworkConnection(endpoint, settings),
    );
  }

  /** New calls and all watches take `successor` from now on. */
  replace(route: Route, successor: Route): void {
    this.#current = this.routes.indexOf(route);
    this.routes = this.routes.with(this.#current, successor);
    this.#retire(route, successor);
  }

  /** Sets the endpoints that the client has besides the given ones. Those that stay keep their connections. */
  setDiscovered(endpoints: readonly Endpoint[]): void {
    const before = this.routes;
    const routes = before.slice(0, this.#settings.endpoints.length);
    for (const endpoint of endpoints) {
      const isSame = ({ endpoint: { address, ip } }: Route): boolean =>
        address === endpoint.address && ip === endpoint.ip;
      if (routes.some(isSame)) continue;
      const known = before.find(isSame);
      routes.push(known?.endpoint.isSecure === endpoint.isSecure ? known : this.newRoute(endpoint));
    }
    this.routes = routes;
    this.#current = Math.max(0, routes.indexOf(before[this.#current] as Route));
    for (const route of before) if (!routes.includes(route)) this.#retire(route, null);
  }

  #retire(route: Route, successor: Route | null): void {
    this.leave(route);
    route.retire(successor);
    this.#retired = [...this.#retired, route].filter(({ isUsed }) => isUsed);
    if (this.#retired.length > retiredMax) this.#retired.shift()?.connection.close();
  }

  /**
   * The endpoint for the next attempt. In order of preference: `preferred` or else the current endpoint, if it takes
   * calls; the next endpoint that takes calls; the one that became overdue last; the one whose avoidance ends first.
   * Endpoints in `tried` are chosen only if all were tried.
   */
  pick(preferred: Route | null, tried: ReadonlySet<Route>): Route {
    const first = preferred ?? (this.routes[this.#current] as Route);
    if (first.health.state === 'healthy' && tried.size === 0) return first;
    // Prefer a healthy endpoint that is already connected, as after a round of failures. Connecting costs a round trip.
    if (preferred === null && tried.size === 0 && !first.connection.isReady) {
      const working = this.routes.findIndex(
        ({ health, connection }) => connection.isReady && health.state === 'healthy',
      );
      if (working >= 0) return this.routes[(this.#current = working)] as Route;
    }
    const nowMs = this.#settings.clock.nowMs();
    if (first.health.takesCalls(nowMs) && !tried.has(first)) return first;
    const rotated = [...this.routes.slice(this.#current), ...this.routes.slice(0, this.#current)];
    const untried = rotated.filter((route) => !tried.has(route));
    const candidates = untried.length > 0 ? untried : rotated;
    const usable = candidates.filter(({ health }) => !health.isAvoided(nowMs));
    return usable.find(({ health }) => !health.isLate) ?? lastToBecomeOverdue(usable) ?? soonest(candidates);
  }

  /** The endpoints in turn, to spread reads that any member can answer. */
  next(): Route {
    this.#turn = (this.#turn + 1) % this.routes.length;
    return this.routes[this.#turn] as Route;
  }

  /** Any open connection, preferably to a member that is not late. */
  readyConnection(): Connection | null {
    const ready = this.routes.filter(({ connection }) => connection.isReady);
    return (ready.find(({ health }) => !health.isLate) ?? ready[0])?.connection ?? null;
  }

  succeeded(route: Route): void {
    route.health.noteSuccess();
  }

  failed(route: Route): void {
    const { clock, random } = this.#settings;
    route.health.noteFailure(clock.nowMs(), random);
    this.#moveOn(route);
  }

  /** Takes calls and streams away from a route that is silent or retired. */
  leave(route: Route): void {
    this.#moveOn(route);
    route.moveStreams();
  }

  #moveOn(from: Route): void {
    if (this.routes[this.#current] === from) this.#current = (this.#current + 1) % this.routes.length;
  }

  /** The error of a call whose time ended while it waited for another call. It names the cause, if that is known. */
  waitedTooLong(message: string, details: { readonly hint?: string } = {}): QuorateError {
    const trouble = this.knownTrouble();
    if (trouble === null) return new QuorateError('deadline-exceeded', message, details);
    return new QuorateError('deadline-exceeded', trouble.message, trouble.details);
  }

  /** Why the current member cannot serve, if its connection knows that without asking it. */
  knownTrouble(): { readonly message: string; readonly details: QuorateErrorDetails } | null {
    const { member, trouble = null } = this.routes[this.#current]?.connection.condition?.() ?? {};
    if (trouble === null) return null;
    const details = { hint: trouble.hint, hasMemberStopped: trouble.hasStopped };
    return { message: `${member} ${trouble.cause}`, details };
  }

  close(): void {
    for (const route of [...this.routes, ...this.#retired]) route.connection.close();
  }
}

/**
 * When a leader hangs, it becomes overdue first. The other members only wait for the leader, and will answer after an
 * election.
 */
function lastToBecomeOverdue(routes: readonly Route[]): Route | undefined {
  const suspected = routes.filter(({ health }) => health.state === 'overdue');
  return suspected.sort((a, b) => b.health.overdueSinceTick - a.health.overdueSinceTick)[0];
}

function soonest(routes: readonly Route[]): Route {
  return routes.reduce((best, route) =>
    route.health.avoidUntilMs < best.health.avoidUntilMs ? route : best,
  );
}

/** The route to an endpoint that a program has named. Throws `invalid-argument` if the client does not have it. */
export function routeTo({ routes }: EndpointSet, endpoint: string): Route {
  if (typeof endpoint !== 'string') {
    const hint = "Give one of the client's endpoints, such as '127.0.0.1:2379'.";
    throw new QuorateError('invalid-argument', `endpoint must be a string, got ${describeType(endpoint)}`, {
      hint,
    });
  }
  const { address } = parseEndpoint(endpoint);
  const route = routes.find((each) => each.endpoint.address === address);
  if (route !== undefined) return route;
  throw new QuorateError('invalid-argument', `${address} is not one of this client's endpoints`);
}
