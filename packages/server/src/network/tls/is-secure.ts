import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';

/** `instanceof` would load TLS into members that do not use it. */
export function isSecure(socket: Duplex): socket is TLSSocket {
  return 'encrypted' in socket;
}
