import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { MalformedValue } from '@quorate/protocol/internal';
import { BucketError } from '../format/bucket.ts';
import { type BucketLocation, type BucketOptions, parseS3Endpoint, parseS3Region } from './bucket-url.ts';
import { type KeySource, openKeys, readSettingsFile } from './s3-keys.ts';

/** Where a bucket is, and how to be let in. */
export interface S3Settings {
  readonly url: string;
  readonly bucket: string;
  readonly prefix: string;
  /** Null for Amazon S3, whose host depends on the region. */
  readonly endpoint: URL | null;
  readonly region: string;
  readonly addressing: 'path' | 'host';
  /** Null for the CAs that Node.js trusts. */
  readonly ca: readonly string[] | null;
  readonly keySource: KeySource;
}

/** Completes the options from the variables, and reads the files. Fails with `denied`. */
export async function readS3Settings(
  { url, bucket, prefix }: Extract<BucketLocation, { kind: 's3' }>,
  options: BucketOptions,
): Promise<S3Settings> {
  const variable = (name: string): string | undefined => {
    const value = options.environment?.[name]?.trim();
    return value === '' ? undefined : value;
  };
  const first = <T>(
    parse: (text: string) => T,
    flag: string,
    given: string | undefined,
    names: string[],
  ): T | null => {
    const source = given === undefined ? names.find((name) => variable(name) !== undefined) : flag;
    try {
      return source === undefined ? null : parse(given ?? variable(source) ?? '');
    } catch (error) {
      throw error instanceof MalformedValue ? new BucketError('denied', `${source} ${error.message}`) : error;
    }
  };
  const endpoint = first(parseS3Endpoint, '--backup-s3-endpoint', options.endpoint, [
    'AWS_ENDPOINT_URL_S3',
    'AWS_ENDPOINT_URL',
  ]);
  const region = first(parseS3Region, '--backup-s3-region', options.region, [
    'AWS_REGION',
    'AWS_DEFAULT_REGION',
  ]);
  // Amazon's certificates do not cover the name of a bucket with a dot.
  const addressing =
    options.addressing ?? (endpoint === null && /^[a-z0-9-]{1,63}$/.test(bucket) ? 'host' : 'path');
  if (
    addressing === 'host' &&
    endpoint !== null &&
    (isIP(endpoint.hostname) !== 0 || endpoint.hostname.startsWith('['))
  ) {
    throw new BucketError(
      'denied',
      '--backup-s3-addressing host needs a server with a name, not an IP address; use path',
    );
  }
  const caFile = options.caFile ?? variable('AWS_CA_BUNDLE');
  return {
    url,
    bucket,
    prefix,
    endpoint,
    region: region ?? 'us-east-1',
    addressing,
    ca: caFile === undefined ? null : await readCertificates(caFile),
    keySource: await openKeys(options.credentialsFile, variable),
  };
}

/** The URL of an object, or of the bucket if `key` is empty. */
export function requestUrl(
  { endpoint, bucket, addressing }: S3Settings,
  region: string,
  key: string,
  query: Readonly<Record<string, string>> = {},
): URL {
  const server =
    endpoint ?? new URL(`https://s3.${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`);
  const host = addressing === 'host' ? `${bucket}.${server.host}` : server.host;
  const parts = [...(addressing === 'host' ? [] : [bucket]), ...(key === '' ? [] : key.split('/'))];
  const path = `${server.pathname.replace(/\/$/, '')}/${parts.map(escape).join('/')}`;
  const search = Object.entries(query).map(([name, value]) => `${name}=${escape(value)}`);
  return new URL(`${server.protocol}//${host}${path}${search.length === 0 ? '' : `?${search.join('&')}`}`);
}

/** Escapes as the signature does, so that every server reads what was signed. */
function escape(text: string): string {
  return encodeURIComponent(text).replaceAll(
    /[!'()*]/g,
    (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`,
  );
}

/** Node.js ignores a CA that it cannot read, so this checks each. */
async function readCertificates(path: string): Promise<string[]> {
  const { text } = await readSettingsFile('CA file', path);
  const bodies = [...text.matchAll(/-----BEGIN CERTIFICATE-----([^-]*)/g)].map((match) => match[1] ?? '');
  const advice = 'give the certificate of the CA in PEM format';
  if (bodies.length === 0)
    throw new BucketError('denied', `the CA file ${path} has no certificate; ${advice}`);
  try {
    return bodies.map((body) => new X509Certificate(Buffer.from(body, 'base64')).toString());
  } catch (cause) {
    throw new BucketError('denied', `the CA file ${path} has a damaged certificate; ${advice}`, { cause });
  }
}
