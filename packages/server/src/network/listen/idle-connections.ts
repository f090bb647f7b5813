import type { Socket } from 'node:net';
import type { Clock, Timer } from '@quorate/replica';

/**
 * The idle timeout of a connection, in milliseconds. A load balancer must close an idle connection before the server
 * does, or a request in flight can fail. Google's load balancers keep a connection for ten minutes, and most others for
 * less.
 */
export const idleMaxMs = 620_000;
/** After this time, in milliseconds, an idle connection may be closed to make room for a new one. */
export const idleMinMs = 5_000;

/** For each connection, one set per connection limit that applies to it. It is in those sets while it is evictable. */
const setsOf = new WeakMap<Socket, Set<Socket>[]>();

/** The idle connections that may be evicted when their shared connection limit is reached. */
export class IdleConnections {
  /** The one that has been idle longest is first. */
  readonly #idle = new Set<Socket>();

  /** Registers a connection. It is evictable whenever it has been idle under `keepIdle` for `idleMinMs`. */
  track(socket: Socket): void {
    setsOf.set(socket, [...(setsOf.get(socket) ?? []), this.#idle]);
  }

  /** Closes the connection that has been idle longest, and returns it. Null if there is none. */
  closeOldest(): Socket | null {
    const [oldest] = this.#idle;
    if (oldest === undefined) return null;
    withdraw(oldest);
    return oldest.destroy();
  }
}

/**
 * Marks a connection as idle. The connection is closed after `timeoutMs`, or earlier if it is evicted for a new
 * connection. Cancel the returned timer when bytes arrive, and when the connection closes.
 */
export function keepIdle(socket: Socket, clock: Clock, timeoutMs: number): Timer {
  let timer = clock.setTimer(Math.min(idleMinMs, timeoutMs), () => {
    for (const set of setsOf.get(socket) ?? []) set.add(socket);
    timer = clock.setTimer(Math.max(0, timeoutMs - idleMinMs), () => socket.destroy());
  });
  return {
    cancel: () => {
      timer.cancel();
      withdraw(socket);
    },
  };
}

function withdraw(socket: Socket): void {
  for (const set of setsOf.get(socket) ?? []) set.delete(socket);
}
