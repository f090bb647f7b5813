import { sign } from 'node:crypto';
import { AsnConvert } from '@peculiar/asn1-schema';
import { CertificateList, RevokedCertificate, TBSCertList, Time, Version } from '@peculiar/asn1-x509';
import { algorithmOf, encodePem, type Issuer, toArrayBuffer } from './signed-certificate.ts';
import type { ValidTime } from './valid-time.ts';

/** Makes a certificate revocation list, and returns it as PEM. */
export function signRevocationList(
  serialNumbers: readonly bigint[],
  { from, until }: ValidTime,
  issuer: Issuer,
): string {
  const signature = algorithmOf(issuer.privateKey);
  const entries = serialNumbers.map(
    (number) =>
      new RevokedCertificate({ userCertificate: toInteger(number), revocationDate: new Time(from) }),
  );
  const content = new TBSCertList({
    version: Version.v2,
    signature,
    issuer: issuer.name,
    thisUpdate: new Time(from),
    nextUpdate: new Time(until),
    // RFC 5280 wants no empty sequence here.
    ...(entries.length > 0 && { revokedCertificates: entries }),
  });
  const signed = sign('sha256', Buffer.from(AsnConvert.serialize(content)), issuer.privateKey);
  const list = new CertificateList({
    tbsCertList: content,
    signatureAlgorithm: signature,
    signature: toArrayBuffer(signed),
  });
  return encodePem('X509 CRL', AsnConvert.serialize(list));
}

/** The shortest two's complement, as DER demands. */
function toInteger(number: bigint): ArrayBuffer {
  let bits = 8;
  while (BigInt.asIntN(bits, number) !== number) bits += 8;
  return toArrayBuffer(
    Buffer.from(
      BigInt.asUintN(bits, number)
        .toString(16)
        .padStart(bits / 4, '0'),
      'hex',
    ),
  );
}
