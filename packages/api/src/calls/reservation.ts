import { replicaFailure } from '../errors/error-table.ts';
import type { Connection, FairPool } from './fair-pool.ts';

/**
 * The bytes of a connection's memory share that a request or a response holds. The owner must resize it to 0 when it is
 * done.
 */
export class Reservation {
  readonly #memory: FairPool;
  readonly #connection: Connection;
  #bytes = 0;

  constructor(memory: FairPool, connection: Connection) {
    this.#memory = memory;
    this.#connection = connection;
  }

  /** Throws `overloaded`, and changes nothing, if there is no room for that many bytes. */
  resize(bytes: number): void {
    if (!this.tryResize(bytes)) throw replicaFailure('overloaded');
  }

  /** Like `resize`, but returns false instead of throwing. */
  tryResize(bytes: number): boolean {
    const moreBytes = bytes - this.#bytes;
    if (moreBytes > 0 && !this.#memory.take(this.#connection, moreBytes)) return false;
    if (moreBytes < 0) this.#memory.giveBack(this.#connection, -moreBytes);
    this.#bytes = bytes;
    return true;
  }
}
