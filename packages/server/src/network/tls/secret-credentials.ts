import { X509Certificate } from 'node:crypto';
import type { CertifiedKey, MemberIdentity } from '@quorate/certificates';
import {
  always,
  casOf,
  CertificateError,
  type ClusterSecrets,
  newestOf,
  parseSecrets,
  secretCaName,
} from '@quorate/certificates/secret';
import { certificateBlocks, pemBlocks, pemText } from '@quorate/text';
import type { Clock, Logger } from '@quorate/replica';
import type { FileSystem } from '@quorate/storage';
import type { SecretSource } from '../../configuration/transport-security.ts';
import { contentOf, type SecretKey } from './credentials.ts';
import { CredentialsError } from './credentials-error.ts';
import { FileValue } from './file-value.ts';

export type SecretUse = { readonly source: SecretSource; readonly identity: MemberIdentity };

type Options = SecretUse & {
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly logger: Logger;
};

type Issued = {
  readonly own: CertifiedKey;
  readonly authorities: string;
  readonly secrets: readonly SecretKey[];
  readonly issuedMs: number;
};

const dayMs = 24 * 60 * 60 * 1000;
const renewalIntervalMs = 30 * dayMs;
/**
 * The lifetime is long, because the certificate's key never leaves a process that also has the secret. A short lifetime
 * would add no security, and would let wrong clocks partition the cluster.
 */
const lifetimeMs = 3_650 * dayMs;

/** The certificate that a member signs for itself with the cluster secret, and the CAs of the secrets. */
export class SecretCredentials {
  readonly #options: Options;
  readonly #secrets: FileValue<ClusterSecrets>;
  #value: Issued;

  /** Rejects with a CredentialsError. */
  static async open(options: Options): Promise<SecretCredentials> {
    const { file, content } = options.source;
    const secrets = await FileValue.open({
      ...options,
      files: content === undefined ? [file] : [],
      read: (contents) => parse(content?.() ?? contentOf(file, contents), file),
    });
    return new SecretCredentials(options, secrets);
  }

  private constructor(options: Options, secrets: FileValue<ClusterSecrets>) {
    this.#options = options;
    this.#secrets = secrets;
    this.#value = this.#issue();
  }

  get value(): Issued {
    return this.#value;
  }

  /**
   * Returns the CAs of the secrets and the CAs in `pem`, as PEM. A cluster secret's CA in `pem` is dropped, because it
   * would stay trusted after a rotation of the secret.
   */
  casWith(pem: string): string {
    const others = certificateBlocks(pemBlocks(pem)).filter(
      ({ text }) => !new X509Certificate(text).subject.includes(secretCaName),
    );
    return pemText(others) + this.#value.authorities;
  }

  /**
   * Issues a new certificate if the secret's file has changed, or if the renewal is due. Resolves with what has
   * changed, for the log.
   */
  async look(): Promise<readonly string[]> {
    const changed = await this.#secrets.look();
    const isDue = this.#options.clock.wallMs() - this.#value.issuedMs >= renewalIntervalMs;
    if (changed.length === 0 && !isDue) return [];
    this.#value = this.#issue();
    return changed.length > 0 ? changed : ['the renewed certificate of this member'];
  }

  #issue(): Issued {
    const { identity, clock } = this.#options;
    const secrets = this.#secrets.value;
    // A host without a clock battery boots with the year 1970.
    const issuedMs = Math.max(clock.wallMs(), secrets[0].createdMs);
    const valid = { from: always.from, until: new Date(issuedMs + lifetimeMs) };
    return {
      own: secrets[0].authority().issueMember(identity, valid),
      authorities: casOf(secrets),
      secrets: secrets.map(({ id, publicKey }) => ({ id, publicKey, isOld: id !== newestOf(secrets).id })),
      issuedMs,
    };
  }
}

function parse(content: Uint8Array, file: string): ClusterSecrets {
  try {
    return parseSecrets(content, file);
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    throw new CredentialsError(`${error.message}. ${error.hint}`);
  }
}
