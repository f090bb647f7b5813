import type { Socket } from 'node:net';
import { ApiError, type ReadyGate } from '@quorate/api';
import type { Front } from '../front.ts';

type Gate = Pick<ReadyGate, 'isClosed' | 'passConnection'>;

const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');

/**
 * The bytes that grpc-go sends before it receives the server's SETTINGS: the preface, and a SETTINGS frame that is
 * empty or has only MAX_HEADER_LIST_SIZE, with any value. grpc-js and all releases of Quorate's client set
 * INITIAL_WINDOW_SIZE, so they do not match.
 */
const goHandshakes = [
  { fixed: Buffer.concat([preface, Buffer.from('000000040000000000', 'hex')]), valueBytes: 0 },
  { fixed: Buffer.concat([preface, Buffer.from('0000060400000000000006', 'hex')]), valueBytes: 4 },
];

/**
 * Briefly delays the HTTP/2 handshake with Go clients while the member is not ready. etcd delays the handshake until it
 * is ready, so nobody can ask it what is wrong meanwhile.
 *
 * The delay is needed because etcd's Go client spreads its calls over all endpoints that have completed the handshake,
 * and never retries a write at another endpoint. A client that sends anything but grpc-go's handshake, such as a
 * request, is served at once.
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
      // There is no call to refuse yet, so close the connection. The client will reconnect.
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
