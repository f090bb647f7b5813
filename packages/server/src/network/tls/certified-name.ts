import type { Socket } from 'node:net';

/**
 * The names from the certificates of clients, by socket. A JSON call identifies its connection by the socket, and must
 * not get the certified name. So `certifiedNameOf` reads a separate map, which is keyed by the gRPC or memcached
 * connection.
 */
const namesBySocket = new WeakMap<Socket, string>();
const namesByConnection = new WeakMap<object, string>();

/**
 * The common name in the client's certificate. A client has such a name if `client-cert-auth` is on and a CA in
 * `trusted-ca-file` has signed the certificate, or if a cluster secret has signed it for a client. Null for any other
 * connection. Also null for JSON calls, because a proxy may have opened their connection on behalf of somebody else.
 */
export function certifiedNameOf(connection: object): string | null {
  return namesByConnection.get(connection) ?? null;
}

/** Remembers the name in a certificate that was verified. */
export function rememberCertifiedName(socket: Socket, name: string): void {
  namesBySocket.set(socket, name);
}

/** Copies the certified name of a socket to the gRPC or memcached connection that runs over it. */
export function carryCertifiedName(socket: Socket, connection: object): void {
  const name = namesBySocket.get(socket);
  if (name !== undefined) namesByConnection.set(connection, name);
}
