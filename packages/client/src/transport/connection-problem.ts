import type { QuorateErrorCode } from '../quorate-error.ts';

/** Why there is no connection to an endpoint. Error messages read "ENDPOINT is not available: `reason`". */
export type ConnectionProblem = { readonly reason: string; readonly code: QuorateErrorCode };

/**
 * How far a connection had got when it ended.
 *
 * - `plain`: the connection has no TLS, and the server has sent nothing.
 * - `handshake`: the TLS handshake has not completed.
 * - `secured`: the TLS handshake has completed, but the member has sent nothing.
 * - `challenged`: like `secured`, and the server has asked for the client's certificate.
 * - `greeted`: the server's HTTP/2 settings have arrived, so the connection has accepted calls.
 */
export type ConnectionStage = 'plain' | 'handshake' | 'secured' | 'challenged' | 'greeted';

const lost: ConnectionProblem = { reason: 'the connection was lost', code: 'unavailable' };

/** Only `TlsProbe` can tell which of the two causes it is. */
export const unexplainedEnd: ConnectionProblem = {
  reason:
    'it ended the connection at once, as members do if only one side speaks TLS, and proxies if their member is down',
  code: 'unavailable',
};

export const speaksTls: ConnectionProblem = {
  reason: 'it speaks TLS, and the client does not',
  code: 'tls-mismatch',
};
export const speaksNoTls: ConnectionProblem = { reason: 'it does not speak TLS', code: 'tls-mismatch' };

/** The likely cause, for each stage, if the server closes or resets a connection without giving a reason. */
const silentEnds: Readonly<Record<ConnectionStage, ConnectionProblem>> = {
  plain: unexplainedEnd,
  handshake: unexplainedEnd,
  secured: {
    reason: 'it ended the connection after the TLS handshake, as proxies do if their member is down',
    code: 'unavailable',
  },
  challenged: {
    reason:
      'it ended the connection after the TLS handshake, as members do without a certificate that they trust',
    code: 'certificate-required',
  },
  greeted: lost,
};

const unknownHost: ConnectionProblem = { reason: 'its host name cannot be resolved', code: 'unavailable' };
const unknownCa: ConnectionProblem = {
  reason: 'its certificate is from an authority that is not trusted',
  code: 'unknown-authority',
};

/** Keyed by the error codes of Node.js and OpenSSL. */
const problems: ReadonlyMap<string, ConnectionProblem> = new Map([
  ['ECONNREFUSED', { reason: 'connection refused', code: 'unavailable' }],
  ['ENOENT', { reason: 'there is no such socket file', code: 'unavailable' }],
  ['EPIPE', lost],
  ['ENOTFOUND', unknownHost],
  ['EAI_AGAIN', unknownHost],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', unknownCa],
  ['UNABLE_TO_GET_ISSUER_CERT', unknownCa],
  ['UNABLE_TO_GET_ISSUER_CERT_LOCALLY', unknownCa],
  ['SELF_SIGNED_CERT_IN_CHAIN', unknownCa],
  ['DEPTH_ZERO_SELF_SIGNED_CERT', unknownCa],
  ['CERT_SIGNATURE_FAILURE', unknownCa],
  ['CERT_HAS_EXPIRED', { reason: 'its certificate has expired', code: 'certificate-expired' }],
  ['CERT_NOT_YET_VALID', { reason: 'its certificate is not valid yet', code: 'certificate-expired' }],
  [
    'ERR_TLS_CERT_ALTNAME_INVALID',
    { reason: 'its certificate is for other names and addresses', code: 'wrong-server-name' },
  ],
]);

/** Explains why a connection ended. `error` is null if the server closed the connection without an error. */
export function explainEnd(error: NodeJS.ErrnoException | null, stage: ConnectionStage): ConnectionProblem {
  // A reset does not suggest a TLS mismatch, because a member that has crashed also resets its connections.
  if (error?.code === 'ECONNRESET' && stage === 'plain') return lost;
  if (error === null || error.code === 'ECONNRESET') return silentEnds[stage];
  const { code = '', message } = error;
  const known = problems.get(code);
  if (known !== undefined) return known;
  if (/ALERT_.*(CERTIFICATE|UNKNOWN_CA)/.test(code)) {
    return {
      reason: 'it does not accept the client without a certificate that it trusts',
      code: 'certificate-required',
    };
  }
  if (message.includes('wrong version number')) return speaksNoTls;
  return { reason: message === '' ? code : message, code: 'unavailable' };
}
