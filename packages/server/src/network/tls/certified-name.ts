import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { type Certificate, clientText } from '@quorate/api';
import { commonNameOf } from './certificate-names.ts';

/**
 * The names from the certificates of clients, by socket. A JSON call identifies its connection by the socket, and must
 * not get the certified name. So `certifiedNameOf` reads a separate map, which is keyed by the gRPC or memcached
 * connection.
 */
const namesBySocket = new WeakMap<Socket, string>();
const namesByConnection = new WeakMap<object, string>();
const certificates = new WeakMap<object, Certificate>();

/**
 * The common name in the client's certificate. A client has such a name if `client-cert-auth` is on and a CA in
 * `trusted-ca-file` has signed the certificate, or if a cluster secret has signed it for a client. Null for any other
 * connection. Also null for JSON calls, because a proxy may have opened their connection on behalf of somebody else.
 */
export function certifiedNameOf(connection: object): string | null {
  return namesByConnection.get(connection) ?? null;
}

/** Remembers a certificate that was verified. With `namesUser`, its common name is the caller's user name. */
export function rememberCertificate(socket: Socket, certificate: X509Certificate, namesUser: boolean): void {
  const name = commonNameOf(certificate);
  if (namesUser && name !== null) namesBySocket.set(socket, name);
  const issuer = clientText(certificate.issuer?.replaceAll('\n', ', ') ?? '');
  certificates.set(socket, {
    name: clientText(name ?? ''),
    issuer,
    expiresMs: certificate.validToDate.getTime(),
  });
}

/** Describes the verified certificate of a socket, for reports. */
export function certificateOf(socket: object): Certificate | undefined {
  return certificates.get(socket);
}

/** Copies the certified name of a socket to the gRPC or memcached connection that runs over it. */
export function carryCertifiedName(socket: Socket, connection: object): void {
  const name = namesBySocket.get(socket);
  if (name !== undefined) namesByConnection.set(connection, name);
}
