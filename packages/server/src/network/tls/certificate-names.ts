import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { namesHost } from '@quorate/text';
import { MalformedValue } from '../../configuration/configuration-error.ts';
import { formatUrl, parseUrl } from '../../configuration/network-address.ts';

/** The common name of the certificate's subject, or null. If there are several, the last one counts, as in Go. */
export function commonNameOf(certificate: X509Certificate): string | null {
  const names: unknown = certificate.toLegacyObject().subject?.CN;
  const name: unknown = Array.isArray(names) ? names.at(-1) : names;
  return typeof name === 'string' ? name : null;
}

/** The certificate's serial number, which can be negative. */
export function serialNumberOf({ serialNumber }: X509Certificate): bigint {
  return serialNumber.startsWith('-') ? -BigInt(`0x${serialNumber.slice(1)}`) : BigInt(`0x${serialNumber}`);
}

/**
 * Whether the certificate is for a host, as etcd checks it. The common name does not count. OpenSSL's rules add that an
 * allowed host `.example.com` stands for all hosts in that domain.
 */
export function isForHost(certificate: X509Certificate, host: string): boolean {
  if (namesHost(certificate.subjectAltName, host)) return true;
  const options = { subject: 'never', partialWildcards: false } as const;
  return isIP(host) === 0 && certificate.checkHost(host, options) !== undefined;
}

/**
 * Whether the owner of the certificate may act as the member at this peer URL. Several members can run on one host. So
 * if the certificate names `https://` URLs, one of them must be `url`. If it names only hosts, one of them must be the
 * host of `url`. A matching host is also enough for a member that has no `https://` URL yet.
 */
export function isForPeerUrl(certificate: X509Certificate, url: string): boolean {
  const address = parseUrl(url);
  const urls = secureUrlsOf(certificate);
  if (urls.length > 0 && address.isSecure) return urls.includes(formatUrl(address));
  return 'host' in address && isForHost(certificate, address.host);
}

/** Describes a certificate's subject and its alternative names, for messages. */
export function describeCertificate(certificate: X509Certificate): string {
  const subject = certificate.subject?.replaceAll('\n', ', ') ?? 'nobody';
  const names = certificate.subjectAltName;
  return `${subject}${names === undefined ? '' : ` (${names})`}`.slice(0, descriptionMaxLength);
}

const descriptionMaxLength = 500;

function secureUrlsOf({ subjectAltName = '' }: X509Certificate): readonly string[] {
  // Node.js escapes commas in names.
  const names = subjectAltName.split(', ');
  return names.flatMap((name) => (name.startsWith('URI:https://') ? [normalized(name.slice(4))] : []));
}

/** Returns the URL in canonical form, or unchanged if it cannot be parsed as a member's URL. */
function normalized(url: string): string {
  try {
    return formatUrl(parseUrl(url));
  } catch (error) {
    if (!(error instanceof MalformedValue)) throw error;
    return url;
  }
}
