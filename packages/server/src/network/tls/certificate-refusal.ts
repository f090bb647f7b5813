import type { X509Certificate } from 'node:crypto';
import { peerProblemPhrases } from '@quorate/text/findings';
import type { TransportSecurity } from '../../configuration/transport-security.ts';
import { commonNameOf, isForHost, serialNumberOf } from './certificate-names.ts';
import type { Credentials } from './credentials.ts';

/**
 * Checks a certificate that a trusted CA has signed. Returns why it is refused, or null if it is accepted. The text
 * completes a sentence that begins with "its certificate".
 */
export function certificateRefusal(
  certificate: X509Certificate,
  { revoked }: Pick<Credentials, 'revoked'>,
  { allowedHosts, allowedNames }: Pick<TransportSecurity, 'allowedHosts' | 'allowedNames'>,
): string | null {
  if (isRevoked(certificate, revoked)) return 'was revoked';
  if (!allowedHosts.some((host) => host === '*' || isForHost(certificate, host))) {
    return `is for none of the allowed hosts ${allowedHosts.join(', ')}`;
  }
  if (allowedNames !== null && !allowedNames.includes(commonNameOf(certificate) ?? '')) {
    return `has none of the allowed common names ${allowedNames.join(', ')}`;
  }
  return null;
}

/** Whether the certificate, or any certificate in the chain sent with it, is revoked. TLS limits the chain's length. */
function isRevoked(certificate: X509Certificate, revoked: ReadonlySet<bigint>): boolean {
  let next: X509Certificate | undefined = certificate;
  while (next !== undefined) {
    if (revoked.has(serialNumberOf(next))) return true;
    next = next.issuerCertificate;
  }
  return false;
}

/**
 * Explains an OpenSSL error code about the certificate of the other side. The text completes a sentence that begins
 * with "its certificate". Returns null for any other error. If the member has `secrets`, the text for an untrusted
 * certificate names those secrets instead of a CA, because the operator has made no certificates.
 */
export function explainVerification(code: string, { secrets }: Pick<Credentials, 'secrets'>): string | null {
  const explanation = explanations.get(code) ?? null;
  if (explanation !== untrusted || secrets.length === 0) return explanation;
  const ids = secrets.map(({ id }) => id).join(' or ');
  return `was not signed with the ${peerProblemPhrases.clusterSecret} of this member (${ids}): the other side has another secret, or one of the two has missed a step of a rotation`;
}

const untrusted = 'was not signed by a trusted authority';
const explanations: ReadonlyMap<string, string> = new Map([
  ['DEPTH_ZERO_SELF_SIGNED_CERT', untrusted],
  ['SELF_SIGNED_CERT_IN_CHAIN', untrusted],
  ['UNABLE_TO_GET_ISSUER_CERT', untrusted],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', untrusted],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', untrusted],
  ['CERT_HAS_EXPIRED', `has expired, or the ${peerProblemPhrases.localClock} is ahead`],
  ['CERT_NOT_YET_VALID', `is not valid yet, or the ${peerProblemPhrases.localClock} is behind`],
  ['INVALID_PURPOSE', 'is for another purpose'],
]);
