import type { Clock, Logger } from '@quorate/replica';
import type { MemoryBudget } from '../../configuration/memory-budget.ts';
import type { FrontOption } from '../../configuration/options.ts';
import type { Listener } from '../../network/listen/listener.ts';
import { JoinWait } from './join-wait.ts';
import { type Successor, WaitingFront } from './waiting-front.ts';

export type WaitingPortsOptions = {
  readonly ports: Readonly<Record<FrontOption, Pick<Listener, 'serve'>>>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly budget: MemoryBudget;
  readonly maxRequestBytes: number;
};

/** The memcached port is left out: its protocol has no error that clients retry, so its connections keep waiting. */
const servedOptions = ['listenClientUrls', 'listenClientHttpUrls', 'listenMetricsUrls'] as const;

/** What the encoding of a call adds to the largest request. The API checks the exact limit. */
const messageOverheadBytes = 512 * 1024;

/**
 * Serves the ports of a member that is waiting to join, to tell clients why. Does nothing if the start has no such
 * wait.
 */
export class WaitingPorts {
  readonly #options: WaitingPortsOptions;
  readonly #fronts = new Map<FrontOption, WaitingFront>();
  #wait: JoinWait | null = null;
  #isHandedOver = false;

  constructor(options: WaitingPortsOptions) {
    this.#options = options;
  }

  /** Reports why the member is waiting. The first call starts serving the ports, and later calls replace the reason. */
  report(reason: string): void {
    if (this.#isHandedOver) return;
    if (this.#wait !== null) {
      this.#wait.reason = reason;
      return;
    }
    const { ports, clock, logger, budget, maxRequestBytes } = this.#options;
    this.#wait = new JoinWait(clock, reason);
    for (const option of servedOptions) {
      const front = new WaitingFront({
        wait: this.#wait,
        clock,
        logger,
        hasGrpc: option !== 'listenMetricsUrls',
        connectionsMax: budget.counts.connections,
        memoryMaxBytes: budget.bytes.clients,
        messageMaxBytes: maxRequestBytes + messageOverheadBytes,
      });
      this.#fronts.set(option, front);
      ports[option].serve((socket) => front.accept(socket));
    }
  }

  /**
   * Passes the connections and requests that wait at an option's port to its successor. Call it for all ports in the
   * same iteration of the event loop.
   */
  handOver(option: FrontOption, successor: Successor): void {
    this.#isHandedOver = true;
    this.#fronts.get(option)?.handOver(successor);
    // The held requests resume only after this iteration, when the other ports have their successors too.
    this.#wait?.end();
  }

  /** Refuses the requests that are still held, and closes the connections. */
  stop(): void {
    this.#wait?.end();
    for (const front of this.#fronts.values()) front.stop();
  }
}
