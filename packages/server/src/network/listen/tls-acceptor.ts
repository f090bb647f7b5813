import type { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { type ConnectFailures, FairPool, shareWarning } from '@quorate/api';
import type { Clock, Logger } from '@quorate/replica';
import type { TlsParameters, TransportSecurity } from '../../configuration/transport-security.ts';
import { describeCertificate } from '../tls/certificate-names.ts';
import { certificateRefusal, explainVerification } from '../tls/certificate-refusal.ts';
import { rememberCertificate } from '../tls/certified-name.ts';
import type { Credentials } from '../tls/credentials.ts';
import type { CurrentCredentials } from '../tls/current-credentials.ts';
import { dropsSecret, roleBySecret } from '../tls/secret-holder.ts';
import { secureContextOptions } from '../tls/secure-context.ts';
import { explainHandshake } from './handshake-failure.ts';
import { RefusalLog, remoteOf } from './refusal-log.ts';

export type TlsAcceptorOptions = {
  readonly credentials: CurrentCredentials;
  readonly security: TransportSecurity;
  readonly parameters: TlsParameters;
  /** The ALPN protocols to offer, the preferred one first. */
  readonly protocols: readonly string[];
  /**
   * Whether the common name in any accepted certificate is the caller's user name. If false, that holds only for client
   * certificates that a cluster secret has signed.
   */
  readonly namesUsers: boolean;
  /** Whether to refuse client certificates that a cluster secret has signed. Default: false. */
  readonly isForMembers?: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Receives the failed handshakes at a port for clients. Without it, only refused certificates are logged. */
  readonly failures?: ConnectFailures | undefined;
  readonly limits?: HandshakeLimits;
};

export type HandshakeLimits = {
  /** The timeout of one handshake, in milliseconds. */
  readonly timeoutMs: number;
  /** The most concurrent handshakes. One remote address gets at most half of them. */
  readonly underWayMax: number;
};

const defaultLimits: HandshakeLimits = { timeoutMs: 10_000, underWayMax: 1_024 };

/**
 * Performs the TLS handshake on accepted connections, and passes on those whose callers may connect. Changed
 * credentials take effect at once, and open connections whose certificates are now revoked are closed.
 */
export class TlsAcceptor {
  readonly #options: TlsAcceptorOptions;
  readonly #server: Server;
  /** The raw sockets of running handshakes, keyed by `endsOf`. A TLS socket has no public way to its raw socket. */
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
      // `#refusalOf` refuses such callers instead, because Node.js would not report the reason.
      rejectUnauthorized: false,
      handshakeTimeout: limits.timeoutMs,
      ...(protocols.length === 0 ? {} : { ALPNProtocols: [...protocols] }),
    });
    this.#server.on('secureConnection', (socket) => this.#secured(socket));
    this.#server.on('tlsClientError', (error, socket) => {
      options.logger.debug({ err: error }, 'a TLS handshake failed');
      // After a reset, only the raw socket still has the address. A probe that has sent nothing is no failure.
      const { _parent: raw } = socket as { _parent?: Socket | null };
      if (raw && raw.bytesRead > 0) options.failures?.add(raw, ...explainHandshake(error));
      // Node.js leaves the socket open after a handshake timeout.
      socket.destroy();
    });
    options.credentials.follow((credentials, before) => this.#use(credentials, before));
  }

  /** Sets the callback that receives each connection after its handshake. */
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
    this.#options.failures?.noteHandshake(socket);
    this.#open.add(socket);
    socket.once('close', () => this.#open.delete(socket));
    this.#serve(socket);
  }

  /** Returns why the caller may not connect. Otherwise records its certificate, if any, and returns null. */
  #refusalOf(socket: TLSSocket): string | null {
    // A reset connection has no remote address, but its requests can still be read. It must not pass for a Unix socket.
    if (socket.remoteAddress === undefined && socket.localPort !== undefined)
      return 'it has reset the connection';
    try {
      const certificate = socket.getPeerX509Certificate();
      const problem = this.#problemOf(socket, certificate);
      if (problem !== null || certificate === undefined) return problem;
      const { credentials, namesUsers, isForMembers = false } = this.#options;
      const role = roleBySecret(certificate, credentials.value);
      if (isForMembers && role === 'client') {
        return `its certificate for ${describeCertificate(certificate)} is that of a client`;
      }
      rememberCertificate(socket, certificate, namesUsers || role === 'client');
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
    const { failures } = this.#options;
    if (failures === undefined) this.#refusals.add(remoteOf(socket), refusal);
    else failures.add(socket, 'client-certificate', refusal);
    socket.destroy();
  }

  #use(credentials: Credentials, before: Credentials): void {
    const { own, authorities } = credentials;
    this.#server.setSecureContext(secureContextOptions(own, authorities, this.#options.parameters));
    const hasDropped = dropsSecret(before, credentials);
    // Running handshakes would still verify their callers against the earlier CAs.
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

/** The addresses and ports of both ends, which identify a connection. Null for a Unix socket. */
function endsOf({ remoteAddress, remotePort, localAddress, localPort }: Socket): string | null {
  if (remotePort === undefined) return null;
  return `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;
}
