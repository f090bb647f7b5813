import type { ConnectFailures } from '@quorate/api';
import type { CertifiedKey, MemberIdentity } from '@quorate/certificates';
import type { Clock, Logger } from '@quorate/replica';
import type { FileSystem } from '@quorate/storage';
import { isWildcard, parseUrl } from '../configuration/network-address.ts';
import { frontOptions } from '../configuration/options.ts';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';
import type { TransportSecurity } from '../configuration/transport-security.ts';
import { TlsAcceptor } from './listen/tls-acceptor.ts';
import { type PeerLinks, PlainLinks, SecureLinks } from './peer/peer-links.ts';
import { ServerError } from '../server-error.ts';
import { type Credentials, type Expiry, importCertificates } from './tls/credentials.ts';
import { CredentialsError } from './tls/credentials-error.ts';
import { CurrentCredentials } from './tls/current-credentials.ts';

export type MemberSecurityHost = {
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly failures?: ConnectFailures;
};

/** HTTP/2 is preferred, because a proxy that offers both protocols forwards gRPC over whichever is negotiated. */
const clientProtocols = ['h2', 'http/1.1'];

/** A member's TLS credentials for clients and for peers, and the acceptors and peer links that use them. */
export class MemberSecurity {
  /** How this member connects to its peers. */
  readonly links: PeerLinks;
  readonly #configuration: ServerConfiguration;
  readonly #host: MemberSecurityHost;
  readonly #clients: CurrentCredentials | null;
  readonly #peers: CurrentCredentials | null;

  /** Reads the certificates. Rejects with a ServerError if they cannot be used. */
  static async open(configuration: ServerConfiguration, host: MemberSecurityHost): Promise<MemberSecurity> {
    const { clientSecurity, peerSecurity, listenClientUrls, initialAdvertisePeerUrls } = configuration;
    const advertised = configuration.advertiseClientUrls ?? [];
    const clients = await openCredentials(
      clientSecurity,
      [...advertised, ...listenClientUrls],
      configuration,
      host,
    );
    try {
      const peers = await openCredentials(peerSecurity, initialAdvertisePeerUrls, configuration, host);
      return new MemberSecurity(configuration, host, clients, peers);
    } catch (error) {
      await clients?.close();
      throw error;
    }
  }

  private constructor(
    configuration: ServerConfiguration,
    host: MemberSecurityHost,
    clients: CurrentCredentials | null,
    peers: CurrentCredentials | null,
  ) {
    this.#configuration = configuration;
    this.#host = host;
    this.#clients = clients;
    this.#peers = peers;
    const { peerSecurity, tls, allowPlaintext, peerSkipClientSanVerification } = configuration;
    const plain = new PlainLinks(allowPlaintext);
    this.links =
      peers === null || peerSecurity === null
        ? plain
        : new SecureLinks(
            {
              security: peerSecurity,
              credentials: peers,
              parameters: tls,
              skipsNamesOfCallers: peerSkipClientSanVerification,
            },
            plain,
          );
  }

  /** Creates the TLS acceptor for one client listener. Null if this member has no certificate for clients. */
  acceptClients(protocols: readonly string[] = clientProtocols): TlsAcceptor | null {
    const { clientSecurity, clientCertAuth } = this.#configuration;
    return this.#acceptor(clientSecurity, this.#clients, protocols, clientCertAuth);
  }

  /** Creates the TLS acceptor for the peer listener. Null if this member has no peer certificate. */
  acceptPeers(): TlsAcceptor | null {
    return this.#acceptor(this.#configuration.peerSecurity, this.#peers, [], false);
  }

  /** The current credentials for clients and for peers. */
  credentials(): { readonly clients: Credentials | null; readonly peers: Credentials | null } {
    return { clients: this.#clients?.value ?? null, peers: this.#peers?.value ?? null };
  }

  /** The public ids of the cluster secrets. The first secret signs this member's certificate. */
  secretIds(): readonly string[] {
    return this.#peers?.value.secrets.map(({ id }) => id) ?? [];
  }

  /** Whether the issuer of a certificate is the CA of a cluster secret that a rotation is about to drop. */
  isOldSecret(issuer: string): boolean {
    return this.#clients?.value.secrets.some(({ id, isOld }) => isOld && issuer.endsWith(` ${id}`)) === true;
  }

  /** The validity periods of the certificates that were read from files, one per file. */
  expiries(): readonly Expiry[] {
    const all = [this.#clients, this.#peers].flatMap((credentials) => credentials?.value.expiries ?? []);
    return [...new Map(all.map((expiry) => [expiry.file, expiry])).values()];
  }

  /** Stops reloading the credentials. Resolves when no file is being read any more. */
  async close(): Promise<void> {
    await this.#clients?.close();
    await this.#peers?.close();
  }

  #acceptor(
    security: TransportSecurity | null,
    credentials: CurrentCredentials | null,
    protocols: readonly string[],
    namesUsers: boolean,
  ): TlsAcceptor | null {
    if (security === null || credentials === null) return null;
    const { clock, logger } = this.#host;
    const parameters = this.#configuration.tls;
    const isForMembers = credentials === this.#peers;
    return new TlsAcceptor({
      credentials,
      security,
      parameters,
      protocols,
      namesUsers,
      isForMembers,
      failures: isForMembers ? undefined : this.#host.failures,
      clock,
      logger,
    });
  }
}

async function openCredentials(
  security: TransportSecurity | null,
  urls: readonly string[],
  configuration: ServerConfiguration,
  host: MemberSecurityHost,
): Promise<CurrentCredentials | null> {
  if (security === null) return null;
  const { name, tls, clusterSecret: source } = configuration;
  const secret = source === undefined ? {} : { secret: { source, identity: identityOf(configuration) } };
  const selfSigned =
    security.own === null && source === undefined
      ? await makeCertificate(name, urls, tls.selfSignedYears)
      : null;
  try {
    return await CurrentCredentials.open({ ...host, ...secret, security, selfSigned });
  } catch (error) {
    if (!(error instanceof CredentialsError)) throw error;
    throw new ServerError('invalid-certificate', error.message, error);
  }
}

/** Issues a certificate for the hosts of these URLs from a throwaway CA, so nobody can verify it. */
async function makeCertificate(name: string, urls: readonly string[], years: number): Promise<CertifiedKey> {
  // Load the package here, because it takes time and most members do not need it.
  const { CertificateAuthority, validFor } = await importCertificates();
  const valid = validFor(years * 365);
  const authority = CertificateAuthority.create(valid);
  return authority.issueMember({ name, peerUrl: 'https://localhost:2380', hosts: hostsOf(urls) }, valid);
}

/**
 * The names in the certificate that this member issues to itself from the cluster secret. The listen URLs count too,
 * because a member that is moving from http to https has its future peer URL among them.
 */
function identityOf(configuration: ServerConfiguration): MemberIdentity {
  const { name, initialAdvertisePeerUrls, listenPeerUrls, advertiseClientUrls } = configuration;
  const peerUrls = [...initialAdvertisePeerUrls, ...listenPeerUrls];
  const clientUrls = frontOptions.flatMap((option) => configuration[option] ?? []);
  return {
    name,
    peerUrl: peerUrls.find((url) => url.startsWith('https:')) ?? 'https://localhost:2380',
    hosts: ['localhost', ...hostsOf([...peerUrls, ...(advertiseClientUrls ?? []), ...clientUrls])],
  };
}

function hostsOf(urls: readonly string[]): readonly string[] {
  return urls
    .map(parseUrl)
    .flatMap((address) => ('host' in address && !isWildcard(address) ? [address.host] : []));
}
