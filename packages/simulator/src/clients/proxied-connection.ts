import type { Clock, Credentials, TransportFailure } from '@quorate/client';
import type { Balancer } from '../cluster/balancer.ts';
import { localFailure } from './simulated-call.ts';
import { notConnected, SimulatedConnection } from './simulated-connection.ts';
import type { ClientSite, SimulatedSocket } from './simulated-socket.ts';

/** The client cannot know that the request went nowhere. */
const noMember = localFailure('unavailable', 'the balancer answers with the HTTP status 503');

/**
 * The connection of a client to a balancer of requests. It stays open whatever happens to the members. Each call has a
 * socket of its own, so calls overtake each other and fail alone.
 */
export class ProxiedConnection extends SimulatedConnection {
  readonly #site: ClientSite;
  readonly #balancer: Balancer;
  readonly #sockets = new Set<SimulatedSocket>();
  #isClosed = false;

  constructor(site: ClientSite, clock: Clock, balancer: Balancer, credentials: Credentials) {
    super(site, clock, balancer, credentials);
    this.#site = site;
    this.#balancer = balancer;
  }

  override get isReady(): boolean {
    return !this.#isClosed;
  }

  override break(): void {
    for (const socket of this.#sockets) socket.break();
  }

  override close(): void {
    this.#isClosed = true;
    super.close();
    for (const socket of this.#sockets) socket.close();
  }

  protected override socketForCall(): SimulatedSocket | TransportFailure {
    if (this.#isClosed) return notConnected;
    const socket = this.dial();
    if (socket === null) return noMember;
    this.#sockets.add(socket);
    this.#breakWhenIdle(socket);
    return socket;
  }

  #breakWhenIdle(socket: SimulatedSocket): void {
    const { kernel } = this.#site;
    const leftUs = socket.usedUs + this.#balancer.plan.idleMs * 1000 - kernel.nowUs;
    if (leftUs >= 1) {
      kernel.schedule(leftUs, () => this.#breakWhenIdle(socket));
      return;
    }
    socket.break();
    this.#sockets.delete(socket);
  }
}
