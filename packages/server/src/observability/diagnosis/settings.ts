import { createHash, X509Certificate } from 'node:crypto';
import type { Setting } from '@quorate/protocol';
import type { Option } from '../../configuration/option.ts';
import { type OptionKey, options, type StatedOptions } from '../../configuration/options.ts';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { clientSide, peerSide, type TransportSecurity } from '../../configuration/transport-security.ts';
import type { Credentials } from '../../network/tls/credentials.ts';

type Trusted = Pick<Credentials, 'authorities' | 'revoked'>;

/** What the member has read from its files. */
export type Trust = {
  readonly clients: Trusted | null;
  readonly peers: Trusted | null;
  /** The public ids of the cluster secrets. */
  readonly secretIds: readonly string[];
  /** The public key of JSON Web Tokens. An HMAC secret is left out, because its checksum would help to guess it. */
  readonly tokenKey?: string | undefined;
};

const unset = 'not set';

const plainOptions = [
  'cors',
  'hostWhitelist',
  'allowAnonymous',
  'clientCertAuth',
  'peerSkipClientSanVerification',
  'authTokenTtl',
  'passwordHash',
  'bcryptCost',
  'auditLogCalls',
  'quotaBackendBytes',
  'quotaCompaction',
  'maxRequestBytes',
  'maxTxnOps',
  'memcachedPrefix',
  'replication',
  'reads',
  'heartbeatInterval',
  'electionTimeout',
  'console',
] as const;

/** The options that all members should share. Paths are not compared, because they may differ between hosts. */
export function settingsOf(configuration: ServerConfiguration, trust: Trust): Setting[] {
  const { tls, authToken, auditLog, clusterSecret, clientSnapshotFormat } = configuration;
  const tokens =
    authToken.kind === 'jwt' ? { ...authToken, publicKeyFile: null, privateKeyFile: null } : authToken;
  const tokenKey = trust.tokenKey === undefined ? '' : `, ${summary([trust.tokenKey], 'key')}`;
  const secretFile = clusterSecret?.file;
  return [
    ...plainOptions.map((key) => shared(key, configuration[key])),
    { ...shared('clusterSecretFile', secretFile), effect: trust.secretIds.join(' and ') || unset },
    ...sideSettings(clientSide, configuration.clientSecurity, trust.clients, secretFile),
    ...sideSettings(peerSide, configuration.peerSecurity, trust.peers, secretFile),
    shared('tlsMinVersion', tls.minVersion),
    shared('tlsMaxVersion', tls.maxVersion),
    shared('cipherSuites', tls.cipherSuites),
    { ...shared('authToken', authToken), effect: options.authToken.type.format(tokens) + tokenKey },
    { ...shared('auditLog', auditLog), effect: auditLog === null ? unset : 'set' },
    shared('clientSnapshotFormat', clientSnapshotFormat),
    ...retentionSettings(configuration),
    ...backupSettings(configuration),
    // Tells `quorate doctor` that no member can join. Such a member has no peers, so this setting is never compared.
    ...(configuration.listenPeerUrls.length === 0
      ? [{ name: options.listenPeerUrls.name, effect: unset, argument: '' }]
      : []),
  ];
}

/**
 * The setting for an option that is compared between members, and passed on to a new member unless it is the default.
 */
function shared<Key extends OptionKey>(key: Key, value: StatedOptions[Key] | null | undefined): Setting {
  const { name, type, default: usual }: Option<unknown> & { readonly default?: unknown } = options[key];
  const format = (each: unknown): string => (each === undefined ? '' : type.format(each));
  const given = value ?? usual;
  const effect = format(Array.isArray(given) ? given.map(String).sort() : given) || unset;
  return { name, effect, argument: format(given) === format(usual) ? '' : format(given) };
}

function sideSettings(
  side: typeof clientSide,
  security: TransportSecurity | null,
  trusted: Trusted | null,
  secretFile: string | undefined,
): Setting[] {
  const { authorities = null, revoked = [] } = trusted ?? {};
  const hasFurtherCa = secretFile !== undefined && security?.authorities !== secretFile;
  const revocations = security?.revocations ?? null;
  return [
    { ...shared(side.own[0], null), effect: security === null ? unset : 'set' },
    shared(side.automatic, security?.own === null && secretFile === undefined),
    {
      ...shared(side.authorities, hasFurtherCa ? security?.authorities : null),
      effect: authorities === null ? unset : summary(publicKeys(authorities), 'trusted'),
    },
    {
      ...shared(side.revocations, revocations),
      effect: revocations === null ? unset : summary([...revoked].map(String), 'revoked'),
    },
    shared(side.allowedHosts, security?.allowedHosts),
    shared(side.allowedNames, security?.allowedNames),
  ];
}

/** CAs are compared by public key, because a renewed CA has a new certificate but the same key. */
function publicKeys(pem: string): readonly string[] {
  return (pem.match(/-----BEGIN [^]+?-----END .+/g) ?? []).map((block) =>
    new X509Certificate(block).publicKey.export({ type: 'spki', format: 'der' }).toString('hex'),
  );
}

function summary(items: readonly string[], what: string): string {
  const distinct = [...new Set(items)].sort();
  return `${distinct.length} ${what}, checksum ${createHash('sha256').update(distinct.join()).digest('hex').slice(0, 8)}`;
}

function retentionSettings({ autoCompaction: policy, usesDefaultRetention }: ServerConfiguration): Setting[] {
  const { name, type } = options.autoCompactionRetention;
  const stated = type.format(
    policy?.mode === 'periodic'
      ? { kind: 'time', ms: policy.retentionMs }
      : { kind: 'number', number: policy?.revisions ?? 0 },
  );
  const argument = usesDefaultRetention ? '' : stated;
  return [shared('autoCompactionMode', policy?.mode), { name, effect: argument || unset, argument }];
}

function backupSettings(configuration: ServerConfiguration): Setting[] {
  const { continuousBackup: backup } = configuration;
  // These options are passed on but not compared. The backup's own report compares URL, key and retention. Hosts may
  // reach the same bucket in different ways, and one member with a backup-dir is enough.
  const passedOn = [
    shared('backupUrl', backup?.url),
    shared('backupKeyFile', backup?.keyFile),
    shared('backupRetention', backup?.retentionMs),
    shared('backupS3Endpoint', backup?.bucket.endpoint),
    shared('backupS3Region', backup?.bucket.region),
    shared('backupS3Addressing', backup?.bucket.addressing),
    shared('backupCaFile', backup?.bucket.caFile),
    shared('backupCredentialsFile', backup?.bucket.credentialsFile),
    shared('backupDir', configuration.backupDir),
    shared('backupInterval', configuration.backupInterval),
    shared('backupKeep', configuration.backupKeep),
  ];
  // Members of 2.0.0 report the default interval as not set, and must not differ during a rolling upgrade.
  const interval = shared('backupUploadInterval', backup?.uploadIntervalMs);
  return [
    ...passedOn.map((setting) => ({ ...setting, effect: '' })),
    { ...interval, effect: interval.argument || unset },
  ];
}
