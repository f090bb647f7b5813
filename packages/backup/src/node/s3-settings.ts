import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { advice, certificateBlocks, flag, MalformedValue, PemError, pemBlocks } from '@quorate/text';
import { BucketError } from '../format/bucket.ts';
import { type BucketLocation, type BucketOptions, parseS3Endpoint, parseS3Region } from './bucket-url.ts';
import { parseProfile } from './aws-file.ts';
import { type Clock, systemClock } from './clock.ts';
import type { HttpRoute } from './http-exchange.ts';
import { proxyFor } from './http-proxy.ts';
import {
  type KeySource,
  keysOfEnvironment,
  openCredentialsFile,
  readSettingsFile,
  type Variables,
} from './s3-keys.ts';
import { openRole, type Sts } from './s3-role.ts';
import { S3Variables, type SettingsFile } from './s3-variables.ts';

/** Where a bucket is, and how to be let in. */
export interface S3Settings extends HttpRoute {
  readonly url: string;
  readonly bucket: string;
  readonly prefix: string;
  /** Null for Amazon S3, whose host depends on the region. */
  readonly endpoint: URL | null;
  readonly region: string;
  readonly addressing: 'path' | 'host';
  readonly keySource: KeySource;
  /** The settings that have no effect. */
  readonly warnings: readonly string[];
}

const endpointNames = ['AWS_ENDPOINT_URL_S3', 'AWS_ENDPOINT_URL'];

/** The domain of each partition of AWS, by the prefix of its regions. The last row matches all other regions. */
const amazonDomains: readonly (readonly [prefix: string, domain: string])[] = [
  ['cn-', 'amazonaws.com.cn'],
  ['eusc-', 'amazonaws.eu'],
  ['eu-isoe-', 'cloud.adc-e.uk'],
  ['us-iso-', 'c2s.ic.gov'],
  ['us-isob-', 'sc2s.sgov.gov'],
  ['us-isof-', 'csp.hci.ic.gov'],
  ['', 'amazonaws.com'],
];

/** Completes the options from the variables and from the files that they name. Fails with `denied`. */
export async function readS3Settings(
  { url, bucket, prefix }: Extract<BucketLocation, { kind: 's3' }>,
  options: BucketOptions,
  clock: Clock = systemClock,
): Promise<S3Settings> {
  const environment: Variables = (name) => options.environment?.[name]?.trim() || undefined;
  const { files, keys, warnings } = await readFiles(options.credentialsFile, environment);
  const variables = new S3Variables(environment, files);
  const endpoint = variables.first(
    parseS3Endpoint,
    { flag: 'backup-s3-endpoint', text: options.endpoint },
    endpointNames,
  );
  const region =
    variables.first(parseS3Region, { flag: 'backup-s3-region', text: options.region }, [
      'AWS_REGION',
      'AWS_DEFAULT_REGION',
    ]) ?? 'us-east-1';
  const addressing = addressingOf(options, variables, endpoint, bucket);
  const caFile = variables.first(String, { flag: 'backup-ca-file', text: options.caFile }, ['AWS_CA_BUNDLE']);
  const route: HttpRoute = {
    ca: caFile === null ? null : await readCertificates(caFile),
    proxyFor: (target) => proxyFor(target, variables.get),
  };
  const findSts = (): Sts => ({ endpoint: stsEndpoint(variables, endpoint, region), region, route });
  const keySource = keys ?? openRole(variables.get, findSts, clock);
  if (keySource === null) {
    throw new BucketError(
      'denied',
      advice`S3 needs credentials; give ${flag('backup-credentials-file')}, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the pod or container a role`,
    );
  }
  const settings = { url, bucket, prefix, endpoint, region, addressing, ...route, keySource, warnings };
  const proxy = proxyFor(requestUrl(settings, region, ''), variables.get, warnings);
  if (options.caFile !== undefined && endpoint?.protocol === 'http:' && proxy?.protocol !== 'https:') {
    warnings.push(`the CA file changes nothing: ${endpoint.origin} has no TLS`);
  }
  warnings.push(...unusedSettings(variables, options, endpoint));
  return settings;
}

/** Keys come from the given file, or else from the variables, or else from the file that a variable names. */
async function readFiles(given: string | undefined, environment: Variables) {
  const wanted = environment('AWS_PROFILE');
  const ownKeys = given === undefined ? keysOfEnvironment(environment) : null;
  const path = given ?? environment('AWS_SHARED_CREDENTIALS_FILE');
  const credentials = ownKeys !== null || path === undefined ? null : await openCredentialsFile(path, wanted);
  const files: SettingsFile[] = credentials === null ? [] : [credentials];
  const warnings: string[] = [];
  for (const other of [credentials === null ? path : undefined, environment('AWS_CONFIG_FILE')]) {
    if (other === undefined) continue;
    const source = `the AWS file ${other}`;
    const file = await readSettingsFile('AWS file', other).catch((error: unknown) => {
      // The variable may be set for another program.
      if (!(error instanceof BucketError)) throw error;
      warnings.push(error.message);
    });
    if (file) files.push({ source, profile: parseProfile(file.text, source, wanted, 'configuration') });
  }
  if (wanted !== undefined && files.length === 0) {
    warnings.push('AWS_PROFILE changes nothing without a credentials file: ~/.aws is not read');
  }
  const keys = ownKeys ?? credentials?.keySource ?? null;
  const role = [
    'AWS_ROLE_ARN',
    'AWS_CONTAINER_CREDENTIALS_FULL_URI',
    'AWS_CONTAINER_CREDENTIALS_RELATIVE_URI',
  ].find(environment);
  if (keys !== null && role !== undefined)
    warnings.push(`${role} changes nothing: the keys come from ${keys.name}`);
  return { files, keys, warnings };
}

/** Returns warnings. Fails instead if a file means another server, and requests would go to Amazon. */
function unusedSettings(
  variables: S3Variables,
  { environment = {} }: BucketOptions,
  endpoint: URL | null,
): string[] {
  const unused = variables.unused();
  const warnings = unused.map(({ warning }) => warning);
  if (endpoint !== null) return warnings;
  const consequence = "so requests would go to Amazon's default endpoint";
  const lost = unused.find(
    ({ name, isEmpty }) =>
      !isEmpty &&
      /^(?:AWS_(?:ENDPOINT_URL(?:_S3)?|SERVICES|S3_(?:URL|HOST)|(?:MINIO|R2|B2)_ENDPOINT\w*)|URL)$/.test(
        name,
      ),
  );
  if (lost !== undefined) {
    throw new BucketError(
      'denied',
      `${lost.warning}, ${consequence}; write endpoint_url = URL, or remove it`,
    );
  }
  const others = [
    'AWS_ENDPOINT',
    'AWS_S3_ENDPOINT',
    'S3_ENDPOINT',
    'S3_ENDPOINT_URL',
    'AWS_USE_FIPS_ENDPOINT',
    'AWS_USE_DUALSTACK_ENDPOINT',
  ];
  for (const name of [...endpointNames, ...others]) {
    if ((environment[name] ?? 'false') === 'false') continue;
    warnings.push(
      `${name} is ${others.includes(name) ? 'not read' : 'empty'}, ${consequence}; for another, set AWS_ENDPOINT_URL_S3`,
    );
  }
  return warnings;
}

function addressingOf(
  options: BucketOptions,
  variables: S3Variables,
  endpoint: URL | null,
  bucket: string,
): 'path' | 'host' {
  const option = { flag: 'backup-s3-addressing', text: options.addressing };
  const addressing = variables.first(parseAddressing, option, ['AWS_S3_ADDRESSING_STYLE']);
  if (
    addressing === 'host' &&
    endpoint !== null &&
    (isIP(endpoint.hostname) !== 0 || endpoint.hostname.startsWith('['))
  ) {
    // AWS's tools do the same with their setting.
    if (options.addressing === undefined) return 'path';
    throw new BucketError(
      'denied',
      advice`${flag('backup-s3-addressing')} host needs a server with a name, not an IP address; use path`,
    );
  }
  // Amazon's certificates do not cover the name of a bucket with a dot.
  return addressing ?? (endpoint === null && /^[a-z0-9-]{1,63}$/.test(bucket) ? 'host' : 'path');
}

function parseAddressing(text: string): 'path' | 'host' | null {
  if (text === 'auto') return null;
  if (text === 'virtual') return 'host';
  if (text === 'path' || text === 'host') return text;
  throw new MalformedValue('is none of path, virtual and auto');
}

/** The token of a pod goes to Amazon only if the bucket is there. */
function stsEndpoint(variables: S3Variables, s3: URL | null, region: string): URL {
  const named = variables.first(parseS3Endpoint, undefined, ['AWS_ENDPOINT_URL_STS', 'AWS_ENDPOINT_URL']);
  if (named !== null) return named;
  if (s3 === null || amazonDomains.some(([, domain]) => s3.hostname.endsWith(`.${domain}`)))
    return amazonEndpoint('sts', region);
  throw new BucketError(
    'denied',
    `a role for ${s3.origin} needs AWS_ENDPOINT_URL_STS: the server that issues its keys`,
  );
}

function amazonEndpoint(service: 's3' | 'sts', region: string): URL {
  const domain = amazonDomains.find(([prefix]) => region.startsWith(prefix))?.[1];
  return new URL(`https://${service}.${region}.${domain}`);
}

/** The URL of an object, or of the bucket if `key` is empty. */
export function requestUrl(
  { endpoint, bucket, addressing }: S3Settings,
  region: string,
  key: string,
  query: Readonly<Record<string, string>> = {},
): URL {
  const server = endpoint ?? amazonEndpoint('s3', region);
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
  const remedy = 'give the certificate of the CA in PEM format';
  try {
    const certificates = certificateBlocks(pemBlocks(text)).map((block) => block.text);
    for (const certificate of certificates) void new X509Certificate(certificate);
    if (certificates.length > 0) return certificates;
  } catch (cause) {
    const problem =
      cause instanceof PemError ? `is not valid: ${cause.message}` : 'has a damaged certificate';
    throw new BucketError('denied', `the CA file ${path} ${problem}; ${remedy}`, { cause });
  }
  throw new BucketError('denied', `the CA file ${path} has no certificate; ${remedy}`);
}
