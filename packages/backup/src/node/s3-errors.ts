import { advice, flag, type Wording } from '@quorate/text';
import { isError } from '@quorate/protocol/realms';
import { BucketError, type BucketErrorCode } from '../format/bucket.ts';
import type { S3Keys } from './s3-keys.ts';
import type { S3Settings } from './s3-settings.ts';

/** What a server has said against a request. `code` is empty if the answer was not S3's. */
export interface Refusal {
  readonly status: number;
  readonly code: string;
  readonly message: string;
}

/** The server has refused a request. The callers of `S3Client` expect some refusals, and pass the others on. */
export class S3Refused extends BucketError {
  readonly status: number;
  readonly s3Code: string;

  /** `failure` begins the message. Of the answer it quotes only the code and the message: the rest may repeat the request. */
  constructor(failure: string, refusal: Refusal, settings: S3Settings, keys: S3Keys) {
    const [code, reason] = classify(refusal, settings);
    const said = withoutKeys(`${refusal.code}${refusal.message === '' ? '' : `: ${refusal.message}`}`, keys);
    super(code, advice`${failure}: ${reason} (${`HTTP ${refusal.status} ${said}`.trim()})`);
    this.status = refusal.status;
    this.s3Code = refusal.code;
  }
}

const passingCodes = new Set([
  'BadDigest',
  'IncompleteBody',
  'InternalError',
  'NoSuchUpload',
  'RequestTimeout',
  'XAmzContentSHA256Mismatch',
]);

function classify({ status, code }: Refusal, { bucket, keySource }: S3Settings): [BucketErrorCode, Wording] {
  switch (code) {
    case 'NoSuchKey':
      return ['missing', 'it does not exist'];
    case 'NoSuchBucket':
    case 'InvalidBucketName':
      return [
        'denied',
        advice`there is no bucket ${bucket}; create it, or check its name and ${flag('backup-s3-endpoint')}`,
      ];
    case 'InvalidAccessKeyId':
      return [
        'denied',
        advice`wrong credentials: the server does not know the access key; check ${keySource.name} and ${flag('backup-s3-endpoint')}`,
      ];
    case 'SignatureDoesNotMatch':
      return [
        'denied',
        `wrong credentials: the secret key does not belong to the access key; check ${keySource.name}`,
      ];
    case 'ExpiredToken':
    case 'InvalidToken':
    case 'TokenRefreshRequired':
      return [
        'denied',
        `wrong credentials: the session token has expired or is not valid; renew it with ${keySource.name}`,
      ];
    case 'RequestTimeTooSkewed':
      return ['denied', "the clock of this host differs from the server's; set it"];
    case 'InvalidObjectState':
      return ['denied', 'it is in an archive storage class; restore it there first'];
    case 'AuthorizationHeaderMalformed':
      return [
        'denied',
        advice`the server expects another region or other keys; check ${flag('backup-s3-region')}`,
      ];
  }
  if (status === 507 || /Quota|StorageFull|InsufficientStorage/.test(code)) {
    return ['full', 'the bucket is full; make room, or keep backups for a shorter time'];
  }
  if (
    (status >= 500 && status !== 501) ||
    (status < 300 && code !== '') ||
    [408, 409, 429].includes(status) ||
    passingCodes.has(code)
  ) {
    return ['unavailable', 'the server is busy or has failed; try again later'];
  }
  if (status === 407) return ['denied', 'the proxy wants a login; put the user and password into its URL'];
  if (status >= 300 && status < 400)
    return [
      'denied',
      advice`the bucket is at another address; check ${flag('backup-s3-endpoint')} and ${flag('backup-s3-region')}`,
    ];
  if (code === '')
    return [
      'denied',
      advice`the answer is not S3's; check ${flag('backup-s3-endpoint')}, with its scheme and port`,
    ];
  if (status === 401 || status === 403) {
    return [
      'denied',
      `access is denied; the keys of ${keySource.name} need s3:ListBucket and s3:GetObject, and to write s3:PutObject, s3:DeleteObject and s3:AbortMultipartUpload`,
    ];
  }
  return ['denied', 'the server refuses the request'];
}

function withoutKeys(text: string, { accessKeyId, secretAccessKey, sessionToken }: S3Keys): string {
  let rest = text;
  for (const key of [sessionToken, secretAccessKey, accessKeyId]) {
    if (key !== undefined) rest = rest.replaceAll(key, '***').replaceAll(encodeURIComponent(key), '***');
  }
  return rest.replaceAll(/\p{Cc}+/gu, ' ').slice(0, 300);
}

/** The error for a connection that could not be made, or broke. Errors without a code are bugs, and stay as they are. */
export function connectionError(failure: string, cause: unknown): unknown {
  if (cause instanceof BucketError || !isError(cause)) return cause;
  const { code } = cause as NodeJS.ErrnoException;
  if (typeof code !== 'string') return cause;
  const error = (kind: BucketErrorCode, reason: Wording): BucketError =>
    new BucketError(kind, advice`${failure}: ${reason} (${code})`);
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') {
    return error(
      'denied',
      advice`the server's certificate is for another name; check ${flag('backup-s3-endpoint')} and ${flag('backup-s3-addressing')}`,
    );
  }
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID') {
    return error(
      'denied',
      "the server's certificate is not valid at this time; renew it, or set the clock of this host",
    );
  }
  if (/CERT|UNABLE_TO_VERIFY|INVALID_CA/.test(code)) {
    return error(
      'denied',
      advice`the server's certificate is from an untrusted CA; give that CA's certificate with ${flag('backup-ca-file')}`,
    );
  }
  if (
    code === 'EPROTO' ||
    code === 'ERR_SSL_WRONG_VERSION_NUMBER' ||
    code === 'ERR_SSL_PACKET_LENGTH_TOO_LONG'
  ) {
    return error(
      'denied',
      advice`the TLS handshake failed; if the server has no TLS, begin ${flag('backup-s3-endpoint')} with http://`,
    );
  }
  const reasons: Readonly<Record<string, string>> = {
    ECONNREFUSED: 'nothing listens there',
    ENOTFOUND: 'its name is not known',
    ECONNRESET: 'the connection broke',
    EPIPE: 'the connection broke',
  };
  return error(
    'unavailable',
    advice`${reasons[code] ?? cause.message}; check the server, the network and ${flag('backup-s3-endpoint')}`,
  );
}
