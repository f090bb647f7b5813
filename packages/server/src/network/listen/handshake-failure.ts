import type { ConnectFailureKind } from '@quorate/api';

type HandshakeFailure = readonly [kind: ConnectFailureKind, reason: string];

/** Says why a client's TLS handshake has failed, from the code and the reason that Node.js gives for OpenSSL's error. */
export function explainHandshake({
  code = '',
  reason,
}: Error & { code?: string; reason?: string }): HandshakeFailure {
  if (code.endsWith('_ALERT_CERTIFICATE_EXPIRED'))
    return ['member-certificate', "it finds this member's certificate expired"];
  if (/_ALERT_(UNKNOWN_CA|DECRYPT_ERROR|.*CERTIFICATE)/.test(code))
    return ['member-certificate', "it does not trust this member's certificate"];
  if (code === 'ERR_SSL_HTTP_REQUEST' || code === 'ERR_SSL_WRONG_VERSION_NUMBER')
    return ['protocol', 'it does not use TLS, which this port demands'];
  if (code === 'ERR_TLS_HANDSHAKE_TIMEOUT')
    return ['interrupted', 'it did not finish the TLS handshake in time'];
  if (reason !== undefined) return ['protocol', `the TLS handshake failed: ${reason}`];
  // Node.js's own client sends no alert.
  return ['interrupted', "it broke off the TLS handshake, and may not trust this member's certificate"];
}
