import type { Socket } from 'node:net';
import type { Clock } from '@quorate/replica';
import { keepIdle } from './idle-connections.ts';

/** The protocol of a client's connection. */
export type ClientProtocol = 'http1' | 'http2';

/** Every HTTP/2 connection without TLS starts with `PRI * HTTP/2.0`. HTTP/1.1 has no method PRI. */
const prefaceStart = Buffer.from('PRI');

/** Every TLS connection starts with a record of the type "handshake". */
const tlsStart = Buffer.of(22);

/** Once a client has sent its first byte, the bytes that identify its protocol must all arrive within this time. */
const prefixTimeoutMs = 10_000;

type Sniffing<Found> = {
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly found: (found: Found) => void;
};

/**
 * Detects the protocol from the first three bytes, puts those bytes back into the socket, and passes the protocol to
 * `found`. A connection that sends nothing is closed after `timeoutMs`. It may be closed earlier, to make room for a
 * new connection when a connection limit is reached (see `keepIdle`).
 */
export function sniffProtocol(socket: Socket, options: Sniffing<ClientProtocol>): void {
  sniff(socket, prefaceStart, { ...options, found: (isHttp2) => options.found(isHttp2 ? 'http2' : 'http1') });
}

/** Like `sniffProtocol`, but detects TLS. Calls `options.found` with true if the connection uses TLS, else false. */
export function sniffTls(socket: Socket, options: Sniffing<boolean>): void {
  sniff(socket, tlsStart, options);
}

function sniff(socket: Socket, prefix: Buffer, options: Sniffing<boolean>): void {
  let start: Buffer = Buffer.alloc(0);
  let timer = keepIdle(socket, options.clock, options.timeoutMs);
  const stop = (): void => {
    timer.cancel();
    socket.off('readable', look);
    socket.off('close', stop);
  };
  const look = (): void => {
    const bytes = socket.read() as Buffer | null;
    if (bytes === null) return;
    const isFirst = start.length === 0;
    start = Buffer.concat([start, bytes]);
    const matches = start.subarray(0, prefix.length).equals(prefix.subarray(0, start.length));
    if (matches && start.length < prefix.length) {
      if (!isFirst) return;
      timer.cancel();
      timer = options.clock.setTimer(prefixTimeoutMs, () => socket.destroy());
      return;
    }
    stop();
    socket.unshift(start);
    options.found(matches);
  };
  socket.on('readable', look);
  socket.once('close', stop);
}
