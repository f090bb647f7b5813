import { createHash, type KeyObject, randomBytes, sign } from 'node:crypto';
import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import {
  AlgorithmIdentifier,
  AttributeTypeAndValue,
  AttributeValue,
  AuthorityKeyIdentifier,
  BasicConstraints,
  Certificate,
  Extension,
  ExtendedKeyUsage,
  Extensions,
  GeneralName,
  id_ce_authorityKeyIdentifier,
  id_ce_basicConstraints,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_subjectAltName,
  id_ce_subjectKeyIdentifier,
  KeyIdentifier,
  KeyUsage,
  KeyUsageFlags,
  Name,
  RelativeDistinguishedName,
  SubjectAlternativeName,
  SubjectKeyIdentifier,
  SubjectPublicKeyInfo,
  TBSCertificate,
  Validity,
  Version,
} from '@peculiar/asn1-x509';
import { CertificateError } from './certificate-error.ts';
import type { ValidTime } from './valid-time.ts';

const commonName = '2.5.4.3';
const ecdsaWithSha256 = '1.2.840.10045.4.3.2';
const rsaWithSha256 = '1.2.840.113549.1.1.11';
/** ASN.1's NULL, which the identifier of RSA needs. */
const noParameters = Uint8Array.of(5, 0).buffer;

/** Who signs. The name and the identifier of the key are exactly those in the certificate of the CA. */
export type Issuer = {
  readonly name: Name;
  readonly keyIdentifier: ArrayBuffer;
  readonly privateKey: KeyObject;
};

/** What a certificate says, as in RFC 5280. */
export type Statement = {
  readonly commonName: string;
  readonly publicKey: KeyObject;
  readonly valid: ValidTime;
  readonly isCa: boolean;
  /** Purposes as object identifiers, such as `id_kp_serverAuth`. */
  readonly purposes: readonly string[];
  readonly alternativeNames: readonly Partial<GeneralName>[];
};

/** The CA with this certificate, in DER, and its key. */
export function issuerOf(certificate: Uint8Array, privateKey: KeyObject): Issuer {
  const {
    subject,
    subjectPublicKeyInfo,
    extensions = [],
  } = AsnConvert.parse(certificate, Certificate).tbsCertificate;
  const known = extensions.find(({ extnID }) => extnID === id_ce_subjectKeyIdentifier);
  const keyIdentifier =
    known === undefined
      ? toArrayBuffer(identifierOf(subjectPublicKeyInfo))
      : AsnConvert.parse(known.extnValue, SubjectKeyIdentifier).buffer;
  return { name: subject, keyIdentifier, privateKey };
}

/** A CA that has no certificate yet, and signs its own. */
export function newIssuer(name: string, publicKey: KeyObject, privateKey: KeyObject): Issuer {
  return { name: toName(name), keyIdentifier: toArrayBuffer(identifierOf(keyInfo(publicKey))), privateKey };
}

/** Makes a certificate, and returns it as PEM. */
export function signCertificate(statement: Statement, issuer: Issuer): string {
  const { publicKey, valid, isCa, purposes, alternativeNames } = statement;
  const usage = isCa ? KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign : KeyUsageFlags.digitalSignature;
  const extensions = [
    extension(id_ce_basicConstraints, new BasicConstraints({ cA: isCa }), true),
    extension(id_ce_keyUsage, new KeyUsage(usage), true),
    extension(id_ce_subjectKeyIdentifier, new SubjectKeyIdentifier(identifierOf(keyInfo(publicKey)))),
    extension(
      id_ce_authorityKeyIdentifier,
      new AuthorityKeyIdentifier({ keyIdentifier: new KeyIdentifier(issuer.keyIdentifier) }),
    ),
  ];
  if (purposes.length > 0) extensions.push(extension(id_ce_extKeyUsage, new ExtendedKeyUsage([...purposes])));
  if (alternativeNames.length > 0) {
    const names = alternativeNames.map((name) => new GeneralName(name));
    extensions.push(extension(id_ce_subjectAltName, new SubjectAlternativeName(names)));
  }
  const content = new TBSCertificate({
    version: Version.v3,
    serialNumber: serialNumber(),
    signature: algorithmOf(issuer.privateKey),
    issuer: issuer.name,
    validity: toValidity(valid),
    subject: toName(statement.commonName),
    subjectPublicKeyInfo: keyInfo(publicKey),
    extensions: new Extensions(extensions),
  });
  return seal(content, issuer.privateKey);
}

/** Makes a certificate that says the same as a given one, but is valid at another time. Both are PEM. */
export function signAgain(certificate: Uint8Array, valid: ValidTime, issuer: Issuer): string {
  const { tbsCertificate } = AsnConvert.parse(certificate, Certificate);
  tbsCertificate.signature = algorithmOf(issuer.privateKey);
  tbsCertificate.serialNumber = serialNumber();
  tbsCertificate.validity = toValidity(valid);
  return seal(tbsCertificate, issuer.privateKey);
}

function seal(content: TBSCertificate, privateKey: KeyObject): string {
  const signature = sign('sha256', Buffer.from(AsnConvert.serialize(content)), privateKey);
  const certificate = new Certificate({
    tbsCertificate: content,
    signatureAlgorithm: algorithmOf(privateKey),
    signatureValue: toArrayBuffer(signature),
  });
  return encodePem('CERTIFICATE', AsnConvert.serialize(certificate));
}

export function encodePem(label: string, content: ArrayBuffer): string {
  const lines =
    Buffer.from(content)
      .toString('base64')
      .match(/.{1,64}/g) ?? [];
  return `-----BEGIN ${label}-----\n${lines.join('\n')}\n-----END ${label}-----\n`;
}

/** How a key signs. Throws a CertificateError if it is neither for RSA nor for ECDSA. */
export function algorithmOf({ asymmetricKeyType }: KeyObject): AlgorithmIdentifier {
  if (asymmetricKeyType === 'ec') return new AlgorithmIdentifier({ algorithm: ecdsaWithSha256 });
  if (asymmetricKeyType === 'rsa') {
    return new AlgorithmIdentifier({ algorithm: rsaWithSha256, parameters: noParameters });
  }
  throw new CertificateError(`the authority has a key for ${asymmetricKeyType}, and not for ECDSA or RSA`);
}

function extension(extnID: string, value: object, critical = false): Extension {
  return new Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
}

function toName(text: string): Name {
  const value = new AttributeValue({ utf8String: text });
  return new Name([new RelativeDistinguishedName([new AttributeTypeAndValue({ type: commonName, value })])]);
}

function toValidity({ from, until }: ValidTime): Validity {
  return new Validity({ notBefore: from, notAfter: until });
}

function keyInfo(publicKey: KeyObject): SubjectPublicKeyInfo {
  return AsnConvert.parse(publicKey.export({ type: 'spki', format: 'der' }), SubjectPublicKeyInfo);
}

/** Identifies a key as RFC 5280 proposes in section 4.2.1.2. */
function identifierOf({ subjectPublicKey }: SubjectPublicKeyInfo): Buffer {
  return createHash('sha1').update(Buffer.from(subjectPublicKey)).digest();
}

/** A random positive number, which does not begin with a zero byte. */
function serialNumber(): ArrayBuffer {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40;
  return toArrayBuffer(bytes);
}

export function toArrayBuffer(bytes: Uint8Array): ArrayBuffer {
  return Uint8Array.from(bytes).buffer;
}
