import { X509Certificate } from 'node:crypto';
import type { CertifiedKey, MemberIdentity } from '@quorate/certificates';
import {
  always,
  casOf,
  CertificateError,
  type ClusterSecrets,
  parseSecrets,
  secretCaName,
} from '@quorate/certificates/internal';
import { certificateBlocks, pemBlocks, pemText } from '@quorate/protocol/internal';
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
/** The key never leaves a process that has the secret too. A short life would only let wrong clocks split the cluster. */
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

  /** The CAs of the secrets and of a file, as PEM. A secret's CA in the file does not count: it would outlast a rotation. */
  casWith(pem: string): string {
    const others = certificateBlocks(pemBlocks(pem)).filter(
      ({ text }) => !new X509Certificate(text).subject.includes(secretCaName),
    );
    return pemText(others) + this.#value.authorities;
  }

  /** Signs a new certificate if the file has changed, or the renewal is due. Resolves with the names of what is new. */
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
    // A host without a battery starts in 1970.
    const issuedMs = Math.max(clock.wallMs(), secrets[0].createdMs);
    const valid = { from: always.from, until: new Date(issuedMs + lifetimeMs) };
    return {
      own: secrets[0].authority().issueMember(identity, valid),
      authorities: casOf(secrets),
      secrets: secrets.map(({ id, publicKey }) => ({ id, publicKey })),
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
