import type { Socket } from 'node:net';

/**
 * The names of clients that have shown a certificate, by the sockets of their connections. A JSON call comes
 * with its socket, and must not get this name. So the names for gRPC are apart.
 */
const namesBySocket = new WeakMap<Socket, string>();
const namesByConnection = new WeakMap<object, string>();

/**
 * The common name in the client's certificate, if `client-cert-auth` is on and a CA in `trusted-ca-file` has
 * signed the certificate. Null for any other connection, and for JSON calls: a proxy may have opened such a connection for
 * somebody else.
 */
export function certifiedNameOf(connection: object): string | null {
  return namesByConnection.get(connection) ?? null;
}

/** Remembers the name in a certificate that was verified. */
export function rememberCertifiedName(socket: Socket, name: string): void {
  namesBySocket.set(socket, name);
}

/** Gives the name of a socket to the gRPC connection over it. */
export function carryCertifiedName(socket: Socket, connection: object): void {
  const name = namesBySocket.get(socket);
  if (name !== undefined) namesByConnection.set(connection, name);
}
