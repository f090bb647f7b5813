import type { Socket } from 'node:net';
import type { FairPool } from '@quorate/api';
import { IdleConnections } from '../network/listen/idle-connections.ts';
import { isSecure } from '../network/tls/is-secure.ts';

/** Admits the connections of an HTTP port. Before it refuses a new connection, it closes idle ones to make room. */
export class ConnectionPool {
  readonly #shares: FairPool;
  readonly #idle = new IdleConnections();

  constructor(shares: FairPool) {
    this.#shares = shares;
  }

  /**
   * Counts a connection until it closes. If the client's address has used up its share, closes the connection and
   * returns false. A TLS connection counts as four, because it takes more memory.
   */
  admit(socket: Socket): boolean {
    while (!this.#shares.take(socket, isSecure(socket) ? 4 : 1)) {
      const closed = this.#idle.closeOldest();
      if (closed === null) {
        socket.destroy();
        return false;
      }
      this.#release(closed);
    }
    this.#idle.track(socket);
    socket.once('close', () => this.#release(socket));
    return true;
  }

  #release(socket: Socket): void {
    const amount = this.#shares.heldBy(socket);
    if (amount > 0) this.#shares.giveBack(socket, amount);
  }
}
