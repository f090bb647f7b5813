import type { Socket } from 'node:net';
import { ApiError, type ReadyGate } from '@quorate/api/internal';
import type { Front } from '../front.ts';

type Gate = Pick<ReadyGate, 'isClosed' | 'passConnection'>;

const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

/**
 * All that grpc-go sends before it has the server's SETTINGS: the preface, and SETTINGS that are empty or have only
 * MAX_HEADER_LIST_SIZE, with any value. grpc-js and all releases of Quorate's client set INITIAL_WINDOW_SIZE.
 */
const goHandshakes = [
  { fixed: Buffer.concat([preface, Buffer.from('000000040000000000', 'hex')]), valueBytes: 0 },
  { fixed: Buffer.concat([preface, Buffer.from('0000060400000000000006', 'hex')]), valueBytes: 4 },
];

/**
 * Delays the HTTP/2 handshake with clients in Go for a moment while the member is not ready. etcd delays it until it is
 * ready, but then cannot be asked what is wrong.
 *
 * etcd's client for Go spreads its calls over all endpoints that have completed the handshake, and retries no write at
 * another one. A client that sends anything else, such as a request, gets the handshake at once.
 */
export class HandshakeGate implements Front {
  readonly #gate: Gate;
  readonly #server: Front;

  constructor(gate: Gate, server: Front) {
    this.#gate = gate;
    this.#server = server;
  }

  accept(socket: Socket): void {
    if (this.#gate.isClosed) void this.#hold(socket);
    else this.#server.accept(socket);
  }

  stop(): void {
    this.#server.stop();
  }

  async #hold(socket: Socket): Promise<void> {
    const waiting = new AbortController();
    const stop = (): void => waiting.abort();
    let start: Buffer = Buffer.alloc(0);
    const look = (): void => {
      const bytes = socket.read() as Buffer | null;
      if (bytes !== null) start = Buffer.concat([start, bytes]);
      if (!mayBeGoHandshake(start)) stop();
    };
    socket.on('readable', look).once('close', stop);
    look();
    try {
      await this.#gate.passConnection({ signal: waiting.signal, connection: socket });
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      // There is no call to refuse yet. The client connects again.
      if (!waiting.signal.aborted) socket.destroy();
    }
    socket.off('readable', look).off('close', stop);
    if (!socket.readable) return;
    socket.unshift(start);
    this.#server.accept(socket);
  }
}

function mayBeGoHandshake(start: Buffer): boolean {
  return goHandshakes.some(
    ({ fixed, valueBytes }) =>
      start.length <= fixed.length + valueBytes &&
      start.subarray(0, fixed.length).equals(fixed.subarray(0, start.length)),
  );
}
