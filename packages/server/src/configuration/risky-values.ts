import { type Advice, advice, setting, type Wording } from '@quorate/text';
import { riskyBackup } from './continuous-backup.ts';
import { isWildcard, parseUrl } from './network-address.ts';
import { frontOptions, options, type OptionKey, quotaWarnBytes, type StatedOptions } from './options.ts';
import type { ServerConfiguration } from './server-configuration.ts';
import { checksOfCallers, clientSide, peerSide } from './transport-security.ts';

/** Warnings about values that are allowed, but probably mistakes. */
export function riskyValues(
  configuration: ServerConfiguration,
  stated: StatedOptions,
  { isForRestore = false }: { readonly isForRestore?: boolean },
): readonly Wording[] {
  const { listenClientUrls, listenPeerUrls, memcachedUrl } = configuration;
  const memberUrls = configuration.initialCluster.map(({ peerUrl }) => peerUrl);
  const secret = stated.clusterSecretFile === undefined ? null : 'clusterSecretFile';
  const warnings: Wording[] = [];
  if (configuration.quotaBackendBytes > quotaWarnBytes) {
    warnings.push(
      advice`${nameOf('quotaBackendBytes')} is above 8GiB: the index of all keys is in memory, and starting and joining read everything`,
    );
  }
  const clientUrls = frontOptions.flatMap((option) => configuration[option] ?? []);
  if (configuration.clientSecurity !== null && !clientUrls.some(isSecure)) {
    warnings.push(unused(secret ?? 'certFile', 'listenClientUrls'));
  }
  if (memcachedUrl.length > 0 && configuration.autoCompaction === null) {
    const remedy = advice`set ${nameOf('autoCompactionRetention')}, such as 5m`;
    warnings.push(
      advice`${nameOf('memcachedUrl')} serves a cache, but every value that it replaces is kept for a day or longer; ${remedy}`,
    );
  }
  if (configuration.peerSecurity !== null && ![...listenPeerUrls, ...memberUrls].some(isSecure)) {
    warnings.push(unused(secret ?? 'peerCertFile', 'listenPeerUrls'));
  }
  // A restore opens no port, so the default URLs do not tell where the member will listen.
  const known = (option: 'listenClientUrls' | 'listenPeerUrls'): readonly string[] =>
    isForRestore && stated[option] === undefined ? [] : configuration[option];
  return [
    ...warnings,
    ...riskyBackup(stated),
    ...uncheckedCallers(checksOfCallers(clientSide, stated), 'listenClientUrls', listenClientUrls),
    ...uncheckedCallers(checksOfCallers(peerSide, stated), 'listenPeerUrls', listenPeerUrls),
    ...unusedPeerUrls(configuration, stated),
    ...advertisedInVain(
      'advertiseClientUrls',
      configuration.advertiseClientUrls ?? [],
      known('listenClientUrls'),
    ),
    ...advertisedInVain(
      'initialAdvertisePeerUrls',
      configuration.initialAdvertisePeerUrls,
      known('listenPeerUrls'),
    ),
  ];
}

/** Describes the options that other options leave without effect. */
export function idleValues(stated: StatedOptions): readonly Wording[] {
  const idle: Wording[] = [];
  if (stated.electionTimeoutMin !== undefined && stated.reads === 'lease') {
    idle.push(
      advice`${nameOf('electionTimeoutMin')} changes nothing: with ${nameOf('reads')} lease, followers wait all of ${nameOf('electionTimeout')}`,
    );
  }
  if (stated.autoCompactionMode === 'revision' && stated.autoCompactionRetention?.kind === 'time') {
    idle.push(
      advice`${nameOf('autoCompactionRetention')} is a time, which compacts nothing with ${nameOf('autoCompactionMode')} revision; state a number of revisions, or the mode periodic`,
    );
  }
  return idle;
}

/** As in etcd, options that check callers' certificates do not apply to URLs without TLS. */
function uncheckedCallers(
  checks: readonly OptionKey[],
  option: OptionKey,
  urls: readonly string[],
): readonly Wording[] {
  if (urls.some(isSecure)) return [];
  return checks.map(
    (check) =>
      advice`${nameOf(check)} does not protect ${nameOf(option)}, which has no URL that begins with https://: callers need no certificate there`,
  );
}

/** Warns about surplus peer URLs. A member has one peer URL, even where etcd would use several. */
function unusedPeerUrls(
  { initialCluster, initialAdvertisePeerUrls, peerUrlAlias }: ServerConfiguration,
  stated: StatedOptions,
): readonly Wording[] {
  const called = [...initialAdvertisePeerUrls, ...initialCluster.map(({ peerUrl }) => peerUrl)];
  const lists = [
    ['initialAdvertisePeerUrls', stated.initialAdvertisePeerUrls ?? [], initialAdvertisePeerUrls],
    ['initialCluster', stated.initialCluster?.map(({ peerUrl }) => peerUrl) ?? [], called],
  ] as const;
  return lists.flatMap(([option, urls, used]) => {
    const rest = urls.filter((url) => !used.includes(url) && url !== peerUrlAlias);
    if (rest.length === 0) return [];
    return advice`${nameOf(option)} has ${rest.join(', ')}, where nobody calls: each member has one peer URL, and this one has ${initialAdvertisePeerUrls.join()}`;
  });
}

function unused(certificate: OptionKey, urls: OptionKey): Advice {
  return advice`the certificate of ${nameOf(certificate)} is not used, because ${nameOf(urls)} has no URL that begins with https://`;
}

/** Warnings about advertised URLs that clients or peers cannot connect to. */
function advertisedInVain(
  option: OptionKey,
  advertised: readonly string[],
  listening: readonly string[],
): readonly Wording[] {
  return advertised.flatMap((url) => {
    if (isWildcard(parseUrl(url))) {
      return advice`${nameOf(option)} has ${url}, which means the caller's own host; advertise an address that others can reach`;
    }
    if (listening.length > 0 && listening.every((each) => isSecure(each) !== isSecure(url))) {
      return advice`${nameOf(option)} has ${url}, but the member listens at ${listening.join(', ')}; write https:// in both or in none, unless a proxy is between them`;
    }
    return [];
  });
}

function isSecure(url: string): boolean {
  return parseUrl(url).isSecure;
}

function nameOf(option: OptionKey): Advice {
  return setting(options[option]);
}
