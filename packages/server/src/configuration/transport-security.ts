import { type Advice, advice, setting, type Wording } from '@quorate/text';
import type { Problem } from './configuration-error.ts';
import { isExposed, parseUrl } from './network-address.ts';
import { type FrontOption, options, type OptionKey, type StatedOptions } from './options.ts';

/** The paths of a certificate and of its private key. */
export type CertificateFiles = { readonly certificate: string; readonly key: string };

/** The source of the cluster secret. */
export type SecretSource = {
  /** The path of the file. If `content` is set, this is only a name for messages. */
  readonly file: string;
  /** Returns the secret. A function keeps the secret out of a printed configuration. Default: `file` is read. */
  readonly content?: () => Uint8Array;
};

/** The TLS settings for either client connections or peer connections. */
export type TransportSecurity = {
  /** The certificate of this member. Null: the member generates a certificate at each start. */
  readonly own: CertificateFiles | null;
  /** The certificate for connections that this member opens. Null: the same as `own`. */
  readonly calling: CertificateFiles | null;
  /** The CA file, or else the cluster secret file. Null: callers need no certificate. */
  readonly authorities: string | null;
  /** The file with the certificate revocation list (CRL). */
  readonly revocations: string | null;
  /** Only callers with a certificate for one of these hosts may connect. `*`: all. */
  readonly allowedHosts: readonly string[];
  /** Only callers with one of these common names may connect. Null: all. */
  readonly allowedNames: readonly string[] | null;
};

type TlsVersion = (typeof options)['tlsMinVersion']['default'];

/** The TLS parameters that client and peer connections share. */
export type TlsParameters = {
  readonly minVersion: TlsVersion;
  /** Null: the latest. */
  readonly maxVersion: TlsVersion | null;
  /** The cipher suites for TLS 1.2, by their RFC names. Null: the defaults of Node.js. */
  readonly cipherSuites: readonly string[] | null;
  /** The validity of the member's self-signed certificates, in years. */
  readonly selfSignedYears: number;
};

type FileKey = Extract<OptionKey, `${string}File`>;
type UrlKey = FrontOption | 'listenPeerUrls';

/** The names of the TLS options for either client connections or peer connections. */
type SecurityOptionNames = {
  readonly own: readonly [FileKey, FileKey];
  readonly calling: readonly [FileKey, FileKey] | null;
  readonly automatic: 'autoTls' | 'peerAutoTls';
  readonly authorities: FileKey;
  readonly demand: 'clientCertAuth' | 'peerClientCertAuth';
  readonly revocations: FileKey;
  readonly allowedHosts: 'clientCertAllowedHostname' | 'peerCertAllowedHostname';
  readonly allowedNames: 'clientCertAllowedCn' | 'peerCertAllowedCn';
};

export const clientSide: SecurityOptionNames = {
  own: ['certFile', 'keyFile'],
  calling: null,
  automatic: 'autoTls',
  authorities: 'trustedCaFile',
  demand: 'clientCertAuth',
  revocations: 'clientCrlFile',
  allowedHosts: 'clientCertAllowedHostname',
  allowedNames: 'clientCertAllowedCn',
};

export const peerSide: SecurityOptionNames = {
  own: ['peerCertFile', 'peerKeyFile'],
  calling: ['peerClientCertFile', 'peerClientKeyFile'],
  automatic: 'peerAutoTls',
  authorities: 'peerTrustedCaFile',
  demand: 'peerClientCertAuth',
  revocations: 'peerCrlFile',
  allowedHosts: 'peerCertAllowedHostname',
  allowedNames: 'peerCertAllowedCn',
};

/** The stated URLs, grouped by option. */
export type StatedUrls = { readonly [Key in UrlKey]?: readonly string[] };

/**
 * How connections at these URLs are secured. Null if the member has no certificate for them. Adds a problem if a
 * certificate is missing.
 */
export function transportSecurity(
  side: SecurityOptionNames,
  stated: StatedOptions,
  urls: StatedUrls,
  problems: Problem[],
): TransportSecurity | null {
  const report = (message: Wording): void => {
    problems.push({ source: null, message });
  };
  const [certificate, key] = side.own;
  const own = pairOf(side.own, stated, report);
  const hasCertificate =
    own !== null || stated[side.automatic] === true || stated.clusterSecretFile !== undefined;
  const [secure] = everyUrl(urls).filter(([, url]) => parseUrl(url).isSecure);
  if (secure !== undefined && !hasCertificate) {
    const [option, url] = secure;
    report(advice`${nameOf(option)} has ${url}; set ${nameOf(certificate)} and ${nameOf(key)} as well`);
  }
  const authorities = stated[side.authorities] ?? stated.clusterSecretFile ?? null;
  // Without a CA file, etcd trusts the system's CAs, which sign for anybody. Without TLS, `riskyValues` warns instead.
  if (secure !== undefined && authorities === null) {
    for (const option of checksOfCallers(side, stated)) {
      report(
        advice`${nameOf(option)} needs certificates of callers; set ${nameOf(side.authorities)} as well`,
      );
    }
  }
  if (own === null && stated.peerAutoTls === true && authorities !== null && side === peerSide) {
    report(
      advice`no authority in ${nameOf(side.authorities)} signs what ${nameOf(side.automatic)} makes, so members would refuse each other; leave out one of them`,
    );
  }
  const calling = side.calling === null ? null : pairOf(side.calling, stated, report);
  if (!hasCertificate) return null;
  return {
    own,
    calling,
    authorities,
    revocations: stated[side.revocations] ?? null,
    allowedHosts: stated[side.allowedHosts] ?? options[side.allowedHosts].default,
    allowedNames: stated[side.allowedNames] ?? null,
  };
}

/**
 * The plaintext URLs that other hosts can reach, each with its option. Metrics URLs are exempt, because they give no
 * access to the data.
 */
export function exposedUrls(urls: StatedUrls): readonly (readonly [UrlKey, string])[] {
  return everyUrl(urls).filter(([option, url]) => option !== 'listenMetricsUrls' && isExposed(parseUrl(url)));
}

/** The stated options that require or check a caller's certificate. */
export function checksOfCallers(side: SecurityOptionNames, stated: StatedOptions): readonly OptionKey[] {
  return [side.demand, side.revocations, side.allowedHosts, side.allowedNames].filter(
    (option) => !isUnset(stated[option]),
  );
}

export function tlsParameters(
  stated: StatedOptions & Required<Pick<StatedOptions, 'tlsMinVersion' | 'selfSignedCertValidity'>>,
  problems: Problem[],
): TlsParameters {
  const minVersion = stated.tlsMinVersion;
  const maxVersion = stated.tlsMaxVersion ?? null;
  if (maxVersion !== null && maxVersion < minVersion) {
    const message = advice`${nameOf('tlsMaxVersion')} ${maxVersion} is older than ${nameOf('tlsMinVersion')} ${minVersion}; leave one of them out`;
    problems.push({ source: null, message });
  }
  return {
    minVersion,
    maxVersion,
    cipherSuites: stated.cipherSuites ?? null,
    selfSignedYears: stated.selfSignedCertValidity,
  };
}

function pairOf(
  [certificate, key]: readonly [FileKey, FileKey],
  stated: StatedOptions,
  report: (message: Wording) => void,
): CertificateFiles | null {
  const files = { certificate: stated[certificate], key: stated[key] };
  if (files.certificate !== undefined && files.key !== undefined) {
    return { certificate: files.certificate, key: files.key };
  }
  if (files.certificate !== undefined || files.key !== undefined) {
    report(advice`${nameOf(certificate)} and ${nameOf(key)} belong together; set both`);
  }
  return null;
}

function everyUrl(urls: StatedUrls): readonly (readonly [UrlKey, string])[] {
  return Object.entries(urls).flatMap(([option, values]) =>
    values.map((url) => [option as UrlKey, url] as const),
  );
}

/** Whether the option was left out, or has a value that means the same. */
function isUnset(value: unknown): boolean {
  return value === undefined || value === false || (Array.isArray(value) && value.includes('*'));
}

function nameOf(option: OptionKey): Advice {
  return setting(options[option]);
}
