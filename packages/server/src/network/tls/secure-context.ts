import { constants } from 'node:crypto';
import type { SecureContextOptions } from 'node:tls';
import type { CertifiedKey } from '@quorate/certificates';
import { openSslName } from '../../configuration/cipher-suites.ts';
import type { TlsParameters } from '../../configuration/transport-security.ts';

/**
 * The options for a TLS context of Node.js.
 *
 * TLS sessions are never resumed. Every connection presents its certificate, so no TLS session outlives a revocation or
 * a change of the CA. Clients keep their connections open, so this costs little. Renegotiation is disabled too, because
 * a handshake costs the server more than the client.
 */
export function secureContextOptions(
  { certificate, key }: CertifiedKey,
  authorities: string | null,
  { minVersion, maxVersion, cipherSuites }: TlsParameters,
): SecureContextOptions {
  return {
    cert: certificate,
    key,
    ...(authorities === null ? {} : { ca: authorities }),
    minVersion: versions[minVersion],
    ...(maxVersion === null ? {} : { maxVersion: versions[maxVersion] }),
    ...(cipherSuites === null ? {} : { ciphers: cipherSuites.map(openSslName).join(':') }),
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
}

const versions = { 'TLS1.2': 'TLSv1.2', 'TLS1.3': 'TLSv1.3' } as const;
