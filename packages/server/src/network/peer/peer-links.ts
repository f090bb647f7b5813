import assert from 'node:assert/strict';
import type { X509Certificate } from 'node:crypto';
import { connect, isIP, Socket } from 'node:net';
import {
  connect as connectSecurely,
  createSecureContext,
  type SecureContext,
  type TLSSocket,
} from 'node:tls';
import { unmocked } from '@quorate/grpc/socket-path';
import { advice, carryAdvice, setting, type Wording } from '@quorate/text';
import { peerProblemPhrases } from '@quorate/text/findings';
import { isExposed, type NetworkAddress, parseUrl } from '../../configuration/network-address.ts';
import type { TlsParameters, TransportSecurity } from '../../configuration/transport-security.ts';
import { describeCertificate, isForPeerUrl } from '../tls/certificate-names.ts';
import { certificateRefusal, explainVerification } from '../tls/certificate-refusal.ts';
import type { CurrentCredentials } from '../tls/current-credentials.ts';
import { dropsSecret, roleBySecret } from '../tls/secret-holder.ts';
import { secureContextOptions } from '../tls/secure-context.ts';
import { isSecure } from '../tls/is-secure.ts';

/** How members connect to each other, and how they authenticate each other by certificate. */
export interface PeerLinks {
  /** Connects to the member at a peer URL. The socket fails if somebody else answers there. */
  dial(url: string): Socket;
  /**
   * Checks the caller's certificate against peer URLs. Returns null if the certificate is for one of `urls`, or if
   * members are not identified by certificates. Otherwise describes whom the certificate is for.
   */
  foreignCertificate(caller: Socket, urls: readonly string[]): string | null;
  /** Whether the other side has presented a member certificate that a cluster secret of this member has signed. */
  holdsSecret(socket: Socket): boolean;
}

export type SecureLinksOptions = {
  readonly security: TransportSecurity;
  readonly credentials: CurrentCredentials;
  readonly parameters: TlsParameters;
  /** Does not compare the certificates of callers with peer URLs. */
  readonly skipsNamesOfCallers: boolean;
};

/** Connects without TLS. */
export class PlainLinks implements PeerLinks {
  readonly #allowsExposed: boolean;

  /** `allowsExposed` also allows connections that others on the network can read. */
  constructor(allowsExposed: boolean) {
    this.#allowsExposed = allowsExposed;
  }

  dial(url: string): Socket {
    const address = parseUrl(url);
    if (address.isSecure)
      return failed(
        advice`${url} needs TLS; set ${setting('peer-cert-file')} and ${setting('peer-key-file')}`,
      );
    if (isExposed(address) && !this.#allowsExposed) {
      return failed(
        advice`everyone on the network could read what is sent to ${url}; set ${setting('allow-plaintext')} to true to allow it`,
      );
    }
    return unmocked(() => connect(address));
  }

  foreignCertificate(): string | null {
    return null;
  }

  holdsSecret(): boolean {
    return false;
  }
}

/** Connects over TLS to members with secure URLs. Closes a connection if the member's certificate is revoked. */
export class SecureLinks implements PeerLinks {
  readonly #options: SecureLinksOptions;
  readonly #plain: PeerLinks;
  /** The connections that this member has opened, each with its URL. */
  readonly #open = new Map<TLSSocket, string>();
  #context: SecureContext | null = null;

  constructor(options: SecureLinksOptions, plain: PeerLinks) {
    this.#options = options;
    this.#plain = plain;
    options.credentials.follow((credentials, before) => {
      const { calling, authorities } = credentials;
      this.#context = createSecureContext(secureContextOptions(calling, authorities, options.parameters));
      for (const [socket, url] of this.#open) {
        const problem = socket.authorized ? this.#wrongIdentity(socket, url) : undefined;
        if (problem !== undefined) socket.destroy(problem);
        else if (dropsSecret(before, credentials) && !this.holdsSecret(socket)) {
          socket.destroy(new Error(`the ${peerProblemPhrases.clusterSecret} has changed`));
        }
      }
    });
  }

  dial(url: string): Socket {
    const address = parseUrl(url);
    if (!address.isSecure) return this.#plain.dial(url);
    const secureContext = this.#context;
    assert(secureContext !== null);
    const { own, authorities } = this.#options.security;
    const socket: TLSSocket = unmocked(() =>
      connectSecurely({
        ...targetOf(address),
        secureContext,
        // A member with neither a certificate file nor a CA expects self-signed certificates, which cannot be verified.
        rejectUnauthorized: own !== null || authorities !== null,
        checkServerIdentity: () => this.#wrongIdentity(socket, url),
      }),
    );
    // This listener is registered first, so the caller's listener sees the error with the explanation attached.
    socket.once('error', (error: NodeJS.ErrnoException) => {
      const refusal = explainVerification(error.code ?? '', this.#options.credentials.value);
      if (refusal !== null) carryAdvice(error, advice`its certificate ${refusal}`);
    });
    this.#open.set(socket, url);
    socket.once('close', () => this.#open.delete(socket));
    return socket;
  }

  foreignCertificate(caller: Socket, urls: readonly string[]): string | null {
    const { security, skipsNamesOfCallers } = this.#options;
    if (!isSecure(caller) || security.authorities === null || skipsNamesOfCallers) return null;
    const certificate = caller.getPeerX509Certificate();
    if (certificate === undefined) return 'nobody';
    return urls.some((url) => isForPeerUrl(certificate, url)) ? null : describeCertificate(certificate);
  }

  holdsSecret(socket: Socket): boolean {
    if (!isSecure(socket) || !socket.authorized) return false;
    return roleBySecret(certificateOf(socket), this.#options.credentials.value) === 'member';
  }

  /** Returns what is wrong with the certificate of the member at this URL, or undefined if it is accepted. */
  #wrongIdentity(socket: TLSSocket, url: string): Error | undefined {
    try {
      const certificate = certificateOf(socket);
      assert(certificate !== undefined, 'a server has a certificate');
      const { security, credentials } = this.#options;
      const problem = isForPeerUrl(certificate, url)
        ? certificateRefusal(certificate, credentials.value, security)
        : `is not for ${url}`;
      if (problem === null) return undefined;
      return new Error(`its certificate for ${describeCertificate(certificate)} ${problem}`);
    } catch (error) {
      // The certificate is untrusted input. One that Node.js cannot read must not end this process.
      return new Error(`its certificate cannot be read: ${String(error)}`);
    }
  }
}

const certificates = new WeakMap<TLSSocket, X509Certificate | undefined>();

/** The other side's certificate. It is cached, because Node.js 22 and 24.0 return a server's certificate only once. */
function certificateOf(socket: TLSSocket): X509Certificate | undefined {
  const certificate = certificates.get(socket) ?? socket.getPeerX509Certificate();
  certificates.set(socket, certificate);
  return certificate;
}

/** Calls `ready` when the socket is connected and, with TLS, the handshake is complete. */
export function whenConnected(socket: Socket, ready: () => void): void {
  socket.once(isSecure(socket) ? 'secureConnect' : 'connect', ready);
}

/** The address to connect to. `servername` (SNI) lets a server with several certificates choose the right one. */
function targetOf(address: NetworkAddress) {
  if ('path' in address) return { path: address.path };
  const { host, port } = address;
  return { host, port, ...(isIP(host) === 0 ? { servername: host } : {}) };
}

/** A socket that ends with an error. */
function failed(message: Wording): Socket {
  return new Socket().destroy(carryAdvice(new Error(String(message)), message));
}
