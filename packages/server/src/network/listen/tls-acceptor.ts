import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { FairPool, shareWarning } from '@quorate/api/internal';
import type { Clock, Logger } from '@quorate/replica';
import type { TlsParameters, TransportSecurity } from '../../configuration/transport-security.ts';
import { commonNameOf, describeCertificate } from '../tls/certificate-names.ts';
import { certificateRefusal, explainVerification } from '../tls/certificate-refusal.ts';
import { rememberCertifiedName } from '../tls/certified-name.ts';
import type { Credentials } from '../tls/credentials.ts';
import type { CurrentCredentials } from '../tls/current-credentials.ts';
import { dropsSecret, roleBySecret } from '../tls/secret-holder.ts';
import { secureContextOptions } from '../tls/secure-context.ts';
import { RefusalLog, remoteOf } from './refusal-log.ts';

export type TlsAcceptorOptions = {
  readonly credentials: CurrentCredentials;
  readonly security: TransportSecurity;
  readonly parameters: TlsParameters;
  /** The protocols that can be spoken over the connections (ALPN), the preferred one first. */
  readonly protocols: readonly string[];
  /** Whether the common name in a caller's certificate is that of its user, also if no cluster secret has signed it. */
  readonly namesUsers: boolean;
  /** Whether it refuses the certificates that a cluster secret has signed for clients. Default: false. */
  readonly isForMembers?: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly limits?: HandshakeLimits;
};

export type HandshakeLimits = {
  /** The time for one handshake, in milliseconds. */
  readonly timeoutMs: number;
  /** The most handshakes at a time. One address gets at most half of them. */
  readonly underWayMax: number;
};

const defaultLimits: HandshakeLimits = { timeoutMs: 10_000, underWayMax: 1_024 };

/**
 * Makes TLS connections of accepted ones, and passes on those whose callers have the right to connect. Uses changed
 * credentials at once, and then closes the connections whose certificates are revoked.
 */
export class TlsAcceptor {
  readonly #options: TlsAcceptorOptions;
  readonly #server: Server;
  /** The running handshakes: each raw socket by its ends. Node.js does not tell to which one a TLS socket belongs. */
  readonly #underWay = new Map<string, Socket>();
  readonly #shares: FairPool;
  readonly #open = new Set<TLSSocket>();
  readonly #refusals: RefusalLog;
  #serve: (socket: TLSSocket) => void = (socket) => socket.destroy();

  constructor(options: TlsAcceptorOptions) {
    const { security, protocols, limits = defaultLimits } = options;
    this.#options = options;
    this.#refusals = new RefusalLog(options.clock, options.logger);
    const onShareUsed = shareWarning(options, 'TLS handshakes');
    this.#shares = new FairPool({ size: limits.underWayMax, connectionParts: 1, onShareUsed });
    this.#server = createServer({
      requestCert: security.authorities !== null,
      // `#refusalOf` says why, which Node.js does not.
      rejectUnauthorized: false,
      handshakeTimeout: limits.timeoutMs,
      ...(protocols.length === 0 ? {} : { ALPNProtocols: [...protocols] }),
    });
    this.#server.on('secureConnection', (socket) => this.#secured(socket));
    this.#server.on('tlsClientError', (error, socket) => {
      options.logger.debug({ err: error }, 'a TLS handshake failed');
      // Node.js leaves it open when the time is over.
      socket.destroy();
    });
    options.credentials.follow((credentials, before) => this.#use(credentials, before));
  }

  /** Sets who gets the connections. */
  serve(accept: (socket: TLSSocket) => void): void {
    this.#serve = accept;
  }

  accept(socket: Socket): void {
    const ends = endsOf(socket);
    if (ends !== null) {
      if (!this.#shares.take(socket)) {
        socket.destroy();
        return;
      }
      this.#underWay.set(ends, socket);
      socket.once('close', () => this.#handshakeEnded(ends, socket));
    }
    this.#server.emit('connection', socket);
  }

  #handshakeEnded(ends: string, socket: Socket | undefined): void {
    if (socket === undefined || this.#underWay.get(ends) !== socket) return;
    this.#underWay.delete(ends);
    this.#shares.giveBack(socket);
  }

  #secured(socket: TLSSocket): void {
    const ends = endsOf(socket);
    if (ends !== null) this.#handshakeEnded(ends, this.#underWay.get(ends));
    const refusal = this.#refusalOf(socket);
    if (refusal !== null) {
      this.#refuse(socket, refusal);
      return;
    }
    this.#open.add(socket);
    socket.once('close', () => this.#open.delete(socket));
    this.#serve(socket);
  }

  /** Why the caller may not connect. If it may, null, and its name is remembered. */
  #refusalOf(socket: TLSSocket): string | null {
    try {
      const certificate = socket.getPeerX509Certificate();
      const problem = this.#problemOf(socket, certificate);
      if (problem !== null || certificate === undefined) return problem;
      const { credentials, namesUsers, isForMembers = false } = this.#options;
      const role = roleBySecret(certificate, credentials.value);
      if (isForMembers && role === 'client') {
        return `its certificate for ${describeCertificate(certificate)} is that of a client`;
      }
      const name = namesUsers || role === 'client' ? commonNameOf(certificate) : null;
      if (name !== null) rememberCertifiedName(socket, name);
      return null;
    } catch (error) {
      // The certificate is untrusted input. One that Node.js cannot read must not end this process.
      return `its certificate cannot be read: ${String(error)}`;
    }
  }

  #problemOf(socket: TLSSocket, certificate: X509Certificate | undefined): string | null {
    const { security, credentials } = this.#options;
    if (security.authorities === null) return null;
    if (certificate === undefined) return 'it has shown no certificate';
    const code = String(socket.authorizationError);
    const problem = socket.authorized
      ? certificateRefusal(certificate, credentials.value, security)
      : (explainVerification(code, credentials.value) ?? `is not accepted (${code})`);
    return problem === null ? null : `its certificate for ${describeCertificate(certificate)} ${problem}`;
  }

  #refuse(socket: TLSSocket, refusal: string): void {
    const remote = remoteOf(socket);
    socket.destroy();
    this.#refusals.add(remote, refusal);
  }

  #use(credentials: Credentials, before: Credentials): void {
    const { own, authorities } = credentials;
    this.#server.setSecureContext(secureContextOptions(own, authorities, this.#options.parameters));
    const hasDropped = dropsSecret(before, credentials);
    // These handshakes would still end with the earlier CAs.
    if (hasDropped) for (const socket of this.#underWay.values()) socket.destroy();
    for (const socket of this.#open) {
      if (hasDropped && roleBySecret(socket.getPeerX509Certificate(), credentials) === null) {
        socket.destroy();
        continue;
      }
      const refusal = this.#refusalOf(socket);
      if (refusal !== null) this.#refuse(socket, refusal);
    }
  }
}

/** The addresses and ports of both ends, which no other connection has. Null for a Unix socket. */
function endsOf({ remoteAddress, remotePort, localAddress, localPort }: Socket): string | null {
  if (remotePort === undefined) return null;
  return `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;
}
