import type { Connection } from '../transport/connection.ts';
import type { Endpoint } from '../transport/endpoint.ts';
import { RouteHealth } from './route-health.ts';

/**
 * A connection to an endpoint, with its health and the calls and streams that use it. A second connection to the same
 * endpoint is a separate route, because it may lead to another member.
 */
export class Route {
  readonly endpoint: Endpoint;
  readonly connection: Connection;
  readonly health = new RouteHealth();
  /** A function for each stream, which moves it to another route. */
  readonly #streams = new Set<() => void>();
  #isRetired = false;
  #successor: Route | null = null;
  #users = 0;

  constructor(endpoint: Endpoint, connection: Connection) {
    this.endpoint = endpoint;
    this.connection = connection;
  }

  /** This route, or the one that has replaced it. */
  get latest(): Route {
    return this.#successor?.latest ?? this;
  }

  /** Whether the route takes no new calls. Its connection closes when the calls in flight have ended. */
  get isRetired(): boolean {
    return this.#isRetired;
  }

  get isUsed(): boolean {
    return this.#users > 0;
  }

  /** Keeps the connection open until `release`. */
  use(): void {
    this.#users += 1;
  }

  release(): void {
    this.#users -= 1;
    if (this.#isRetired && this.#users === 0) this.connection.close();
  }

  /** Until `removeStream`, `move` is called once if the route becomes silent or is retired. */
  addStream(move: () => void): void {
    this.#streams.add(move);
  }

  removeStream(move: () => void): void {
    this.#streams.delete(move);
  }

  moveStreams(): void {
    for (const move of this.#streams) move();
    this.#streams.clear();
  }

  retire(successor: Route | null): void {
    this.#isRetired = true;
    this.#successor = successor;
    if (this.#users === 0) this.connection.close();
  }
}
