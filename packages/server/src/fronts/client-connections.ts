import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { FairPool } from '@quorate/api/internal';
import type { Clock } from '@quorate/replica';
import { sniffProtocol } from '../network/listen/protocol-sniffer.ts';

/** Serves one protocol on accepted connections. */
export type ProtocolServer = {
  accept(socket: Socket): void;
};

export type ClientConnectionsOptions = {
  readonly clock: Clock;
  readonly http1: ProtocolServer;
  readonly http2: ProtocolServer;
  /** The time that a client has to send the first bytes, in milliseconds. */
  readonly silenceMaxMs: number;
  /**
   * The most connections at a time, shared by all addresses. Connections beyond an address's share are closed. One with
   * TLS counts as four, because it takes more memory.
   */
  readonly connectionsMax: number;
};

/** Passes each client's connection to the server for its protocol. */
export class ClientConnections {
  readonly #options: ClientConnectionsOptions;
  readonly #shares: FairPool;
  /** Connections that have sent nothing yet. */
  readonly #silent = new Set<Socket>();

  constructor(options: ClientConnectionsOptions) {
    this.#options = options;
    this.#shares = new FairPool({ size: options.connectionsMax, connectionParts: 1 });
  }

  accept(socket: Socket): void {
    const { clock, http1, http2, silenceMaxMs } = this.#options;
    const amount = socket instanceof TLSSocket ? 4 : 1;
    if (!this.#shares.take(socket, amount)) {
      socket.destroy();
      return;
    }
    socket.once('close', () => this.#shares.giveBack(socket, amount));
    this.#silent.add(socket);
    const forget = (): void => {
      this.#silent.delete(socket);
    };
    socket.once('close', forget);
    sniffProtocol(socket, {
      clock,
      timeoutMs: silenceMaxMs,
      found: (protocol) => {
        socket.off('close', forget);
        forget();
        (protocol === 'http1' ? http1 : http2).accept(socket);
      },
    });
  }

  /** Closes connections that have sent nothing yet. */
  closeSilent(): void {
    for (const socket of this.#silent) socket.destroy();
  }
}
