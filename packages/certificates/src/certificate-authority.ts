import {
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  X509Certificate,
} from 'node:crypto';
import { isIP } from 'node:net';
import { type GeneralName, id_kp_clientAuth, id_kp_serverAuth } from '@peculiar/asn1-x509';
import { canonicalUrl } from '@quorate/text';
import { CertificateError } from './certificate-error.ts';
import { signRevocationList } from './revocation-list.ts';
import { type Issuer, issuerOf, newIssuer, signAgain, signCertificate } from './signed-certificate.ts';
import { validFor, type ValidTime } from './valid-time.ts';

/** A certificate and the private key that it belongs to, both as PEM. */
export type CertifiedKey = { readonly certificate: string; readonly key: string };

export type MemberIdentity = {
  readonly name: string;
  /**
   * The URL at which other members reach it. The certificate names it, so that members on one host can be told apart.
   */
  readonly peerUrl: string;
  /** Further host names and IP addresses at which clients reach it. */
  readonly hosts?: readonly string[];
};

/**
 * Makes certificates for the members and the clients of a cluster. All keys are for ECDSA with the curve P-256.
 * Certificates end no later than that of the CA.
 */
export class CertificateAuthority {
  readonly certificate: string;
  readonly key: string;
  readonly #issuer: Issuer;
  readonly #parsed: X509Certificate;

  /** Loads a CA. Throws a CertificateError if its files are damaged, or do not belong together. */
  constructor({ certificate, key }: CertifiedKey) {
    const parsed = parseCertificate(certificate, 'the certificate of the authority');
    const privateKey = parseKey(key);
    if (!parsed.ca) throw new CertificateError('the certificate is not that of an authority');
    if (!parsed.checkPrivateKey(privateKey)) {
      throw new CertificateError('the key of the authority does not belong to its certificate');
    }
    this.certificate = certificate;
    this.key = key;
    this.#issuer = issuerOf(parsed.raw, privateKey);
    this.#parsed = parsed;
  }

  /** Makes a new CA. */
  static create(valid: ValidTime = validFor(3_650), name = 'Quorate CA'): CertificateAuthority {
    return new CertificateAuthority(selfSigned(name, newKeys().privateKey, valid));
  }

  /** Makes a certificate with which a member serves clients and other members, and connects to other members. */
  issueMember({ name, peerUrl, hosts = [] }: MemberIdentity, valid: ValidTime = validFor(365)): CertifiedKey {
    const names = new Set([hostOf(peerUrl), ...hosts].flatMap(withLoopbackNames));
    const alternativeNames = [...names].map(toGeneralName);
    return this.#issue(
      name,
      valid,
      [id_kp_serverAuth, id_kp_clientAuth],
      [...alternativeNames, { uniformResourceIdentifier: peerUrl }],
    );
  }

  /** Makes a certificate for a client. `name` is the user's name. */
  issueClient(name: string, valid: ValidTime = validFor(365)): CertifiedKey {
    return this.#issue(name, valid, [id_kp_clientAuth], []);
  }

  /**
   * Extends a certificate of this CA, or that of the CA itself, and returns the new one. Its key and
   * everything else stay the same. Throws a CertificateError if another CA has made it.
   */
  renew(certificate: string, valid: ValidTime = validFor(365)): string {
    const old = parseCertificate(certificate, 'the old certificate');
    if (!old.verify(this.#parsed.publicKey)) {
      throw new CertificateError(`the certificate of ${commonNameOf(old)} is not from this authority`);
    }
    return signAgain(old.raw, old.ca ? valid : this.#limited(valid), this.#issuer);
  }

  /** Makes a revocation list of these certificates, which are PEM. */
  revoke(certificates: readonly string[], valid: ValidTime = validFor(365)): string {
    return this.revokeNumbers(certificates.map(serialNumberOf), valid);
  }

  /** Makes a revocation list of the certificates with these serial numbers. */
  revokeNumbers(serialNumbers: readonly bigint[], valid: ValidTime): string {
    return signRevocationList(serialNumbers, valid, this.#issuer);
  }

  #issue(
    commonName: string,
    valid: ValidTime,
    purposes: readonly string[],
    alternativeNames: readonly Partial<GeneralName>[],
  ): CertifiedKey {
    const { publicKey, privateKey } = newKeys();
    const limited = this.#limited(valid);
    const statement = {
      commonName,
      publicKey,
      valid: limited,
      isCa: false,
      purposes,
      alternativeNames,
    };
    return { certificate: signCertificate(statement, this.#issuer), key: toPem(privateKey) };
  }

  #limited({ from, until }: ValidTime): ValidTime {
    const expires = this.#parsed.validToDate;
    if (expires.getTime() < Date.now()) {
      throw new CertificateError('the certificate of the authority has expired', {
        hint: 'Run "quorate certs renew ca", and give the new certificate to all members and clients.',
      });
    }
    return { from, until: until < expires ? until : expires };
  }
}

/** The certificate of a CA with this key. */
export function selfSigned(name: string, privateKey: KeyObject, valid: ValidTime): CertifiedKey {
  const publicKey = createPublicKey(privateKey);
  const statement = {
    commonName: name,
    publicKey,
    valid,
    isCa: true,
    purposes: [],
    alternativeNames: [],
  };
  return {
    certificate: signCertificate(statement, newIssuer(name, publicKey, privateKey)),
    key: toPem(privateKey),
  };
}

/** `what` names the certificate in the CertificateError that is thrown if it is damaged. */
export function parseCertificate(text: string, what: string): X509Certificate {
  try {
    return new X509Certificate(text);
  } catch (cause) {
    throw new CertificateError(`${what} is damaged, or is no certificate`, { cause });
  }
}

/** The serial number of a certificate in PEM. It can be negative. */
export function serialNumberOf(certificate: string): bigint {
  const { serialNumber } = parseCertificate(certificate, 'the certificate');
  return serialNumber.startsWith('-') ? -BigInt(`0x${serialNumber.slice(1)}`) : BigInt(`0x${serialNumber}`);
}

function parseKey(text: string): KeyObject {
  try {
    return createPrivateKey(text);
  } catch (cause) {
    const hint = 'It must be PEM, and must not be encrypted.';
    throw new CertificateError('the key of the authority cannot be read', { hint, cause });
  }
}

/** The name of whom a certificate is for. */
function commonNameOf({ subject }: X509Certificate): string {
  return /^CN=(.*)$/m.exec(subject)?.[1] ?? '';
}

function newKeys(): { publicKey: KeyObject; privateKey: KeyObject } {
  return generateKeyPairSync('ec', { namedCurve: 'P-256' });
}

function toPem(privateKey: KeyObject): string {
  return privateKey.export({ type: 'pkcs8', format: 'pem' });
}

function hostOf(url: string): string {
  const parsed = URL.parse(url);
  // A URL does not tell the port that is usual for https.
  const origin = parsed?.port === '' ? `${parsed.origin}:443` : parsed?.origin;
  if (parsed?.protocol !== 'https:' || canonicalUrl(url).toLowerCase() !== origin) {
    throw new CertificateError(`not an https URL with a port: ${JSON.stringify(url)}`, {
      hint: 'Write for example https://10.0.0.1:2380.',
    });
  }
  return parsed.hostname.replace(/^\[|\]$/g, '');
}

/** Who reaches a member by one name of its own host may as well use the others. */
function withLoopbackNames(host: string): readonly string[] {
  const loopback = ['localhost', '127.0.0.1', '::1'];
  return loopback.includes(host) ? loopback : [host];
}

function toGeneralName(host: string): Partial<GeneralName> {
  if (isIP(host) !== 0) return { iPAddress: host };
  if (/^(\*\.)?[\w-]{1,63}(\.[\w-]{1,63})*\.?$/.test(host)) return { dNSName: host.replace(/\.$/, '') };
  throw new CertificateError(`not a host name or an IP address: ${JSON.stringify(host)}`);
}
