import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CertificateDirectory } from '@quorate/certificates';
import type { QuorateClient, TlsOptions } from '@quorate/client';

/**
 * How the members and clients of a test cluster know each other: not at all, or by mutual TLS, with users and roles.
 * `npm run suite -- secure` runs system tests with the second.
 */
export interface ClusterSecurity {
  readonly scheme: 'http' | 'https';
  /** What a client needs to do everything. */
  readonly client: { readonly tls?: TlsOptions };
  /** What the commands of a client need in their environment. */
  readonly environment: Readonly<Record<string, string>>;
  /** What other clients need for TLS, as that of Node.js takes it. */
  secureContext(): Promise<{ readonly ca?: Buffer; readonly cert?: Buffer; readonly key?: Buffer }>;
  /** Makes the certificate of a member, and returns the flags of `quorate serve`. */
  flagsFor(name: string, peerUrl: string): Promise<readonly string[]>;
  /** Called with a client when the cluster first has a leader. */
  establish(client: QuorateClient): Promise<void>;
}

export const plaintext: ClusterSecurity = {
  scheme: 'http',
  client: {},
  environment: {},
  secureContext: async () => Promise.resolve({}),
  flagsFor: async () => Promise.resolve([]),
  establish: async () => Promise.resolve(),
};

/** Mutual TLS everywhere. Clients have the certificate of the user root, and authentication is on. */
export class MutualTls implements ClusterSecurity {
  readonly scheme = 'https';
  readonly client: { readonly tls: Required<Pick<TlsOptions, 'ca' | 'cert' | 'key'>> };
  readonly environment: Readonly<Record<string, string>>;
  readonly certificates: CertificateDirectory;
  #isEstablished = false;

  private constructor(certificates: CertificateDirectory) {
    this.certificates = certificates;
    const tls = this.filesOf('root');
    this.client = { tls };
    this.environment = { QUORATE_CACERT: tls.ca, QUORATE_CERT: tls.cert, QUORATE_KEY: tls.key };
  }

  /** Makes a CA and the certificate of root in a new directory. */
  static async create(directory: string): Promise<MutualTls> {
    const certificates = new CertificateDirectory(directory);
    await certificates.createAuthority();
    await certificates.issue([{ kind: 'client', name: 'root' }]);
    return new MutualTls(certificates);
  }

  /** The files with which a member or a client proves who it is. */
  filesOf(name: string): { readonly ca: string; readonly cert: string; readonly key: string } {
    const file = (base: string): string => join(this.certificates.path, base);
    return { ca: file('ca.crt'), cert: file(`${name}.crt`), key: file(`${name}.key`) };
  }

  async secureContext(): Promise<{ readonly ca: Buffer; readonly cert: Buffer; readonly key: Buffer }> {
    const files = this.client.tls;
    const [ca, cert, key] = await Promise.all([
      readFile(files.ca),
      readFile(files.cert),
      readFile(files.key),
    ]);
    return { ca, cert, key };
  }

  async flagsFor(name: string, peerUrl: string): Promise<readonly string[]> {
    await this.certificates.issue([{ kind: 'member', name, peerUrl }], { overwrite: true });
    const { ca, cert, key } = this.filesOf(name);
    const flags = [`cert-file=${cert}`, `key-file=${key}`, `trusted-ca-file=${ca}`, 'client-cert-auth'];
    return flags.flatMap((flag) => [`--${flag}`, `--peer-${flag}`]);
  }

  async establish(client: QuorateClient): Promise<void> {
    if (this.#isEstablished) return;
    this.#isEstablished = true;
    await client.users.add('root', { password: 'secret' });
    await client.users.grantRole('root', 'root');
    await client.authentication.enable();
  }
}
