import { replicaFailure } from '../errors/error-table.ts';
import type { Connection, FairPool } from './fair-pool.ts';

/** The bytes that a request or an answer holds of its connection's share. Whoever made it resizes it to 0 at the end. */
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

  /** Returns false instead of throwing. */
  tryResize(bytes: number): boolean {
    const moreBytes = bytes - this.#bytes;
    if (moreBytes > 0 && !this.#memory.take(this.#connection, moreBytes)) return false;
    if (moreBytes < 0) this.#memory.giveBack(this.#connection, -moreBytes);
    this.#bytes = bytes;
    return true;
  }
}
