import type { QuorateError } from '../quorate-error.ts';
import type { Connection } from '../transport/connection.ts';
import type { Endpoint } from '../transport/endpoint.ts';
import { Silence } from './silence.ts';

/**
 * A connection to an endpoint, and its state. A second connection to the same endpoint is another route, because it may
 * lead to another member.
 */
export class Route {
  readonly endpoint: Endpoint;
  readonly connection: Connection;
  readonly silence = new Silence();
  /** The id of the member that answered last. 0n before the first answer. */
  memberId = 0n;
  /** The number of failures since the last success. */
  failures = 0;
  /** Other endpoints are preferred until this time. */
  avoidUntilMs = 0;
  /** Counts the answered operations that needed a leader. */
  served = 0;
  /** Whether its member has said since the last probe that it cannot serve. */
  hasRefused = false;
  /** Whether it takes no new calls. It closes when those under way have ended. */
  isRetired = false;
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

  get isTroubled(): boolean {
    return this.failures > 0 || this.silence.overdue > 0;
  }

  get isUsed(): boolean {
    return this.#users > 0;
  }

  /** Notes the error of a login or a stream. Those learn the member's state even without a valid token. */
  noteError({ code }: QuorateError): void {
    this.hasRefused ||= code === 'learner' || code === 'no-leader' || code === 'corrupt';
  }

  /** Keeps the connection open until `release`. */
  use(): void {
    this.#users += 1;
  }

  release(): void {
    this.#users -= 1;
    if (this.isRetired && this.#users === 0) this.connection.close();
  }

  retire(successor: Route | null): void {
    this.isRetired = true;
    this.#successor = successor;
    if (this.#users === 0) this.connection.close();
  }
}
