import type { Socket } from 'node:net';
import type { Clock, Logger } from '@quorate/replica';
import type { IdleConnections } from './idle-connections.ts';

/** The most file descriptors that are reserved for files, threads and peers. etcd reserves 150. */
const reserveMax = 160;
/**
 * The most idle connections to close when a new connection gets a reserved descriptor. Closing several lets the next
 * connections get descriptors below the reserve.
 */
const idleClosedMax = 64;
/** The fraction of the reserve for connections that were accepted before idle connections were closed for them. */
const replacingPart = 1 / 20;
const warningIntervalMs = 10_000;

export type DescriptorReserveOptions = {
  /** The process's limit on open file descriptors. */
  readonly limit: number;
  /** How many connections of this listener may use the reserve. */
  readonly share: number;
  /** The option that names the listener's URLs. */
  readonly option: string;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly logger: Logger;
};

/**
 * Keeps the connections of one listener from taking the last file descriptors of the process.
 *
 * POSIX gives a new connection the lowest free descriptor. So a descriptor in the reserved range shows that all lower
 * descriptors are in use, whether by another listener, another member in this process, or the embedding program. Open
 * descriptors therefore need not be counted.
 */
export class DescriptorReserve {
  readonly #options: DescriptorReserveOptions;
  readonly #firstReserved: number;
  readonly #share: number;
  /** The connections that use the reserve, the oldest first. */
  readonly #admitted = new Set<Socket>();
  /** The connections that may use the reserve because idle connections were closed for them. */
  readonly #replacing = new Set<Socket>();
  readonly #replacingMax: number;
  #closed = 0;
  #nextWarningMs = Number.NEGATIVE_INFINITY;

  constructor(options: DescriptorReserveOptions) {
    const reserve = Math.min(reserveMax, Math.floor(options.limit / 2));
    this.#options = options;
    this.#firstReserved = options.limit - reserve;
    this.#replacingMax = Math.floor(reserve * replacingPart);
    this.#share = Math.ceil((options.share * reserve) / reserveMax);
  }

  /**
   * Returns whether a new connection may stay, and closes it if not. If the listener's share of the reserve is full,
   * the new connection evicts the one that has sent the fewest bytes, so that idle connections cannot lock out a peer.
   */
  admit(socket: Socket, idle?: IdleConnections): boolean {
    if (descriptorOf(socket) < this.#firstReserved) return true;
    if (idle !== undefined && this.#replaceIdle(socket, idle)) return true;
    this.#admitted.add(socket);
    socket.once('close', () => this.#admitted.delete(socket));
    if (this.#admitted.size <= this.#share) return true;
    const [quietest = socket] = [...this.#admitted]
      .filter((other) => other !== socket)
      .sort((one, other) => one.bytesRead - other.bytesRead);
    this.#admitted.delete(quietest);
    quietest.destroy();
    this.#warn();
    return quietest !== socket;
  }

  #replaceIdle(socket: Socket, idle: IdleConnections): boolean {
    let closed = 0;
    while (closed < idleClosedMax && idle.closeOldest() !== null) closed += 1;
    if (closed === 0 || this.#replacing.size >= this.#replacingMax) return false;
    this.#replacing.add(socket);
    socket.once('close', () => this.#replacing.delete(socket));
    return true;
  }

  #warn(): void {
    const { limit, option, clock, logger } = this.#options;
    this.#closed += 1;
    const nowMs = clock.monotonicMs();
    if (nowMs < this.#nextWarningMs) return;
    logger.warn(
      { closed: this.#closed },
      `closing connections to ${option}: this process may open ${limit} files and connections, and the last ${limit - this.#firstReserved} are kept for storage and peers; find the client that leaves connections open, or raise the limit (ulimit -n, LimitNOFILE) and restart`,
    );
    this.#closed = 0;
    this.#nextWarningMs = nowMs + warningIntervalMs;
  }
}

/** The socket's file descriptor, for which Node.js has no public API. -1 if it has none, as on Windows. */
function descriptorOf(socket: Socket): number {
  const handle = Reflect.get(socket, '_handle') as { readonly fd?: number } | null | undefined;
  return handle?.fd ?? -1;
}
