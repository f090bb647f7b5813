import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';

/** Whether the socket uses TLS. `instanceof` would load `node:tls` even in members that do not use it. */
export function isSecure(socket: Duplex): socket is TLSSocket {
  return 'encrypted' in socket;
}
