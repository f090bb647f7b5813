import assert from 'node:assert/strict';
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import type { CertifiedKey } from '@quorate/certificates';
import { importOnce } from '@quorate/protocol/runtime';
import { certificateBlocks, type PemBlock, pemBlocks, PemError, pemText } from '@quorate/text';
import { messageOf } from '@quorate/protocol/realms';
import type { Logger } from '@quorate/replica';
import type { CertificateFiles } from '../../configuration/transport-security.ts';
import type { FileContents } from './credential-files.ts';
import { CredentialsError } from './credentials-error.ts';

export const importCertificates = importOnce(async () => import('@quorate/certificates'));

/** What a member needs to authenticate itself, and to verify the certificates of others. */
export type Credentials = {
  /** The member's key and certificate, followed by the intermediate certificates that lead to its CA. */
  readonly own: CertifiedKey;
  /** Like `own`, for outbound connections. */
  readonly calling: CertifiedKey;
  /** The certificates of the trusted CAs, in PEM. Null if callers need no certificate. */
  readonly authorities: string | null;
  /** The cluster secrets, whose CAs are among `authorities`. The first secret is the one that signs certificates. */
  readonly secrets: readonly SecretKey[];
  /** The serial numbers of revoked certificates. */
  readonly revoked: ReadonlySet<bigint>;
  /** The validity periods of the certificates that were read from files. */
  readonly expiries: readonly Expiry[];
};

/** The public part of a cluster secret. `isOld` is true if a rotation is about to drop it. */
export type SecretKey = { readonly id: string; readonly publicKey: KeyObject; readonly isOld: boolean };

/** The validity period of the certificate in a file, in milliseconds since 1970. */
export type Expiry = { readonly file: string; readonly fromMs: number; readonly untilMs: number };

/** A value that was read from a certificate file, with its validity period. */
export type Expiring<Value> = { readonly value: Value; readonly expiry: Expiry };

/**
 * Reads a certificate and its key. Throws a CredentialsError if they are malformed, do not belong together or are not
 * valid now.
 */
export function readPair(
  files: CertificateFiles,
  contents: FileContents,
  nowMs: number,
): Expiring<CertifiedKey> {
  const { certificates, text } = readCertificates(files.certificate, contents);
  const [first] = certificates;
  const key = pemText(blocksOf('the key', files.key, contents));
  if (!first.checkPrivateKey(parseKey(files.key, key))) {
    throw new CredentialsError(
      `the key in ${files.key} does not belong to the certificate in ${files.certificate}`,
    );
  }
  const expiry = expiryOf(files.certificate, first);
  if (nowMs > expiry.untilMs) {
    throw new CredentialsError(
      `the certificate in ${files.certificate} expired on ${first.validTo}; renew it`,
    );
  }
  if (nowMs < expiry.fromMs) {
    throw new CredentialsError(
      `the certificate in ${files.certificate} is valid from ${first.validFrom} on; check the clock of this machine`,
    );
  }
  const pair = { certificate: text, key };
  try {
    createSecureContext({ cert: pair.certificate, key: pair.key });
  } catch (error) {
    // OpenSSL refuses short keys and obsolete signature algorithms.
    throw new CredentialsError(`the certificate in ${files.certificate} cannot be used: ${messageOf(error)}`);
  }
  return { value: pair, expiry };
}

/**
 * Reads the certificates of CAs. Throws a CredentialsError if they are malformed. An expired CA is not an error,
 * because the file may also contain its successor.
 */
export function readCas(file: string, contents: FileContents, logger: Logger): Expiring<string> {
  const { certificates, text } = readCertificates(file, contents);
  checkRoots(file, certificates, logger);
  const expiry = certificates
    .map((certificate) => expiryOf(file, certificate))
    .reduce((latest, each) => (each.untilMs > latest.untilMs ? each : latest));
  return { value: text, expiry };
}

/** OpenSSL trusts a CA only if it also has the CA's whole chain, up to a self-signed root. */
function checkRoots(file: string, certificates: readonly X509Certificate[], logger: Logger): void {
  const rootless = certificates.filter((each) => !certificates.some((other) => each.checkIssued(other)));
  if (!certificates.some((each) => each.checkIssued(each))) {
    throw new CredentialsError(`${file} has no root certificate: ${addIssuer(rootless[0])}`);
  }
  if (rootless.length === 0) logger.debug({ resolved: `roots of ${file}` }, `${file} has all its roots`);
  for (const each of rootless) {
    const message = `a certificate in ${file} is not trusted without its root: ${addIssuer(each)}`;
    logger.warn({ file, standing: `roots of ${file}` }, message);
  }
}

function addIssuer(certificate: X509Certificate | undefined): string {
  const { subject = '', issuer = '' } = certificate ?? {};
  return `add that of ${onOneLine(issuer)}, which has signed that of ${onOneLine(subject)}`;
}

/** Reads a certificate revocation list. Rejects with a CredentialsError if it is malformed. */
export async function readRevocations(file: string, contents: FileContents): Promise<ReadonlySet<bigint>> {
  // Load the package here, because it takes time and most members do not need it.
  const { CertificateError, revokedSerialNumbers } = await importCertificates();
  const content = contentOf(file, contents);
  // Do not scan a long DER list for PEM blocks. Such a list begins with the SEQUENCE tag and a long-form length.
  const isDer = content[0] === 0x30 && (content[1] ?? 0) > 0x80;
  const blocks = isDer ? [] : blocksOf('a list', file, contents);
  try {
    return revokedSerialNumbers(blocks.length === 0 ? content : Buffer.from(pemText(blocks)));
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    throw new CredentialsError(
      `${file} has no list of revoked certificates, in PEM or DER format: ${error.message}`,
    );
  }
}

/** The certificates in a PEM file, at least one. `text` contains only these certificates, and is passed to OpenSSL. */
function readCertificates(
  file: string,
  contents: FileContents,
): { readonly certificates: readonly [X509Certificate, ...X509Certificate[]]; readonly text: string } {
  const blocks = certificateBlocks(blocksOf('a certificate', file, contents));
  const [first, ...others] = blocks.map(({ text, line }) => {
    try {
      return new X509Certificate(text);
    } catch (error) {
      throw new CredentialsError(`a certificate in ${file} is damaged: line ${line}: ${messageOf(error)}`);
    }
  });
  if (first !== undefined) return { certificates: [first, ...others], text: pemText(blocks) };
  throw new CredentialsError(`${file} has no certificate in PEM format, which begins with BEGIN CERTIFICATE`);
}

function parseKey(file: string, text: string): KeyObject {
  try {
    return createPrivateKey(text);
  } catch (error) {
    if (text.includes('ENCRYPTED')) {
      throw new CredentialsError(`the key in ${file} is encrypted; store it without a passphrase`);
    }
    throw new CredentialsError(`${file} has no private key in PEM format: ${messageOf(error)}`);
  }
}

function expiryOf(file: string, { validFromDate, validToDate }: X509Certificate): Expiry {
  return { file, fromMs: validFromDate.getTime(), untilMs: validToDate.getTime() };
}

export function contentOf(file: string, contents: FileContents): Buffer {
  const content = contents.get(file);
  assert(content !== undefined, 'every file of the configuration has been read');
  return content;
}

function blocksOf(what: string, file: string, contents: FileContents): readonly PemBlock[] {
  try {
    return pemBlocks(contentOf(file, contents));
  } catch (error) {
    if (!(error instanceof PemError)) throw error;
    throw new CredentialsError(`${what} in ${file} is damaged: ${error.message}`);
  }
}

/** Node.js writes each part of a name on its own line. */
function onOneLine(name: string): string {
  return name.replaceAll('\n', ', ');
}
