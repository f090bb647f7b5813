import { type Connection, type FairPool, replicaFailure } from '@quorate/api/internal';

/** One connection's share of the memory for requests that are being received or executed. */
export class ClientBudget {
  readonly #shares: FairPool;
  readonly #connection: Connection;

  constructor(shares: FairPool, connection: Connection) {
    this.#shares = shares;
    this.#connection = connection;
  }

  /** Throws an ApiError, and takes nothing, if that many bytes are not to be had. */
  take(bytes: number): void {
    if (!this.#shares.take(this.#connection, bytes)) throw replicaFailure('overloaded');
  }

  giveBack(bytes: number): void {
    if (bytes > 0) this.#shares.giveBack(this.#connection, bytes);
  }
}

/** What one request holds of a budget, or one stream of them. Whoever made it resizes it to 0 at the end. */
export class Reservation {
  readonly #budget: ClientBudget;
  #bytes = 0;

  constructor(budget: ClientBudget) {
    this.#budget = budget;
  }

  /** Throws an ApiError, and changes nothing, if that many bytes are not to be had. */
  resize(bytes: number): void {
    if (bytes > this.#bytes) this.#budget.take(bytes - this.#bytes);
    else this.#budget.giveBack(this.#bytes - bytes);
    this.#bytes = bytes;
  }
}
