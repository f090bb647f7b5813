import { type Advice, advice, setting, type Wording } from '@quorate/protocol/internal';
import type { Problem } from './configuration-error.ts';
import { isExposed, parseUrl } from './network-address.ts';
import { type FrontOption, options, type OptionKey, type StatedOptions } from './options.ts';

/** The files with a certificate and with its private key. */
export type CertificateFiles = { readonly certificate: string; readonly key: string };

/** Where the cluster secret is. */
export type SecretSource = {
  /** The path. With `content`, only a name for messages. */
  readonly file: string;
  /** It is a function, so that printing a configuration does not show it. Default: the file is read. */
  readonly content?: () => Uint8Array;
};

/** How connections are secured: those of clients, or those between members. */
export type TransportSecurity = {
  /** The certificate of this member. Null: the member makes one at each start. */
  readonly own: CertificateFiles | null;
  /** The certificate for connections that this member opens. Null: the same. */
  readonly calling: CertificateFiles | null;
  /** The file with the certificates of CAs, or else that of the cluster secret. Null: callers need no certificate. */
  readonly authorities: string | null;
  /** The file with the list of revoked certificates. */
  readonly revocations: string | null;
  /** Only callers with a certificate for one of these hosts may connect. `*`: all. */
  readonly allowedHosts: readonly string[];
  /** Only callers with one of these common names may connect. Null: all. */
  readonly allowedNames: readonly string[] | null;
};

type TlsVersion = (typeof options)['tlsMinVersion']['default'];

/** Which TLS is spoken, with clients and between members. */
export type TlsParameters = {
  readonly minVersion: TlsVersion;
  /** Null: the latest. */
  readonly maxVersion: TlsVersion | null;
  /** The suites for TLS 1.2, by their names in RFCs. Null: those of Node.js. */
  readonly cipherSuites: readonly string[] | null;
  /** How many years certificates are valid that the member makes for itself. */
  readonly selfSignedYears: number;
};

type FileKey = Extract<OptionKey, `${string}File`>;
type UrlKey = FrontOption | 'listenPeerUrls';

/** The options for one kind of connections. */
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

/** Versions and cipher suites are not among them: etcd's sample file, which has no TLS, states those. */
const protectingOptions: readonly OptionKey[] = [
  ...[clientSide, peerSide].flatMap((side) =>
    Object.values(side)
      .flat()
      .filter((option) => option !== null),
  ),
  'clusterSecretFile',
  'authToken',
  'authTokenTtl',
];

/** URLs by the options that have them. */
export type StatedUrls = { readonly [Key in UrlKey]?: readonly string[] };

/**
 * How connections at these URLs are secured. Null if the member has no certificate for them. Adds a problem if a
 * certificate is missing, or if one of the URLs has no TLS although it must: see `plaintextRefusal`.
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
  const [exposed] = exposedUrls(urls);
  const refusal = plaintextRefusal(stated);
  if (exposed !== undefined && refusal !== null) {
    const [option, url] = exposed;
    const scheme = url.replace(/:.*/, 's');
    const remedy =
      stated.clusterSecretFile === undefined
        ? advice`${{ kind: 'use-tls', option: options[option].name, scheme }} ${nameOf(certificate)} and ${nameOf(key)}`
        : `write ${scheme}://`;
    report(
      advice`${nameOf(option)} has ${url}, where everyone on the network could read and change what is sent, although ${refusal}; ${remedy}, or set ${nameOf('allowPlaintext')} to true if you trust the network`,
    );
  }
  const authorities = stated[side.authorities] ?? stated.clusterSecretFile ?? null;
  // etcd trusts the system's CAs then, which sign for anybody. Without TLS, `riskyValues` warns instead.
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
 * Why the member must not talk to other hosts without TLS. Null if it may. Whoever states certificates or tokens expects
 * protection, so an `http://` URL beside them is probably a mistake.
 */
export function plaintextRefusal(stated: StatedOptions): Advice | null {
  if (stated.allowPlaintext !== undefined) {
    return stated.allowPlaintext ? null : advice`${nameOf('allowPlaintext')} is false`;
  }
  const found = protectingOptions.find((option) => !isUnset(stated[option]));
  return found === undefined ? null : advice`${nameOf(found)} is set`;
}

/** The URLs without TLS that other hosts can reach, with their options. Metrics are for those without access to the data. */
export function exposedUrls(urls: StatedUrls): readonly (readonly [UrlKey, string])[] {
  return everyUrl(urls).filter(([option, url]) => option !== 'listenMetricsUrls' && isExposed(parseUrl(url)));
}

/** The stated options that demand something of the certificate of a caller. */
export function checksOfCallers(side: SecurityOptionNames, stated: StatedOptions): readonly OptionKey[] {
  return [side.demand, side.revocations, side.allowedHosts, side.allowedNames].filter(
    (option) => !isUnset(stated[option]),
  );
}

export function tlsParameters(stated: StatedOptions, problems: Problem[]): TlsParameters {
  const minVersion = stated.tlsMinVersion ?? options.tlsMinVersion.default;
  const maxVersion = stated.tlsMaxVersion ?? null;
  if (maxVersion !== null && maxVersion < minVersion) {
    const message = advice`${nameOf('tlsMaxVersion')} ${maxVersion} is older than ${nameOf('tlsMinVersion')} ${minVersion}; leave one of them out`;
    problems.push({ source: null, message });
  }
  return {
    minVersion,
    maxVersion,
    cipherSuites: stated.cipherSuites ?? null,
    selfSignedYears: stated.selfSignedCertValidity ?? options.selfSignedCertValidity.default,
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
