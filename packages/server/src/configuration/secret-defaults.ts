import { isIP } from 'node:net';
import { advice, setting, type Wording } from '@quorate/text';
import { ConfigurationError } from './configuration-error.ts';
import {
  formatUrl,
  type HostAddress,
  isLocal,
  isWildcard,
  networkUrls,
  parseUrl,
} from './network-address.ts';
import { options, type StatedOptions } from './options.ts';
import { findOwnName } from './own-entry.ts';
import { type Host, thisHost } from './this-host.ts';

/**
 * Adds the options that a member with a cluster secret derives from its entry in `initial-cluster`. Throws
 * `ConfigurationError`.
 */
export function withSecretDefaults(
  stated: StatedOptions,
  machine: Host = thisHost,
  { isForAnyMember = false } = {},
): StatedOptions {
  if (stated.clusterSecretFile === undefined) return stated;
  const { initialCluster: members = [], initialAdvertisePeerUrls = [], listenPeerUrls = [] } = stated;
  const statedUrls = [
    ...initialAdvertisePeerUrls,
    ...listenPeerUrls.filter((url) => !isWildcard(parseUrl(url))),
  ];
  const standIn = isForAnyMember
    ? (members.find(({ peerUrl }) => statedUrls.includes(peerUrl)) ?? members[0])
    : undefined;
  const name =
    stated.name ??
    standIn?.name ??
    (members.length === 0 ? options.name.default : findOwnName(members, statedUrls, machine));
  const url = members.find((member) => member.name === name)?.peerUrl ?? statedUrls[0];
  if (url === undefined && members.length > 0) {
    refuse(
      advice`${setting('name')} ${name} is not in ${setting('initial-cluster')}, which names ${members.map((member) => member.name).join(', ')}; correct the name, or add this member to the list`,
    );
  }
  checkProtection(stated, [
    ...members.map(({ peerUrl }) => peerUrl),
    ...initialAdvertisePeerUrls,
    ...listenPeerUrls,
  ]);
  const own = parseUrl(url ?? 'https://127.0.0.1:2380');
  if ('path' in own) refuse(advice`${secret} needs a peer URL with a host and a port, not ${formatUrl(own)}`);
  const listenClientUrls = stated.listenClientUrls ?? clientUrls(own, stated, machine);
  const advertised = networkUrls(stated.listenClientUrls ?? listenClientUrls.slice(0, 1)).map(parseUrl);
  // Only a member that presents a certificate signed with the cluster secret may admit itself.
  const admitsItself =
    own.isSecure && stated.peerCertFile === undefined && (stated.discoverySrv ?? '') === '';
  return {
    name,
    listenPeerUrls: [formatUrl(binding(own, machine))],
    listenClientUrls,
    ...(advertised.every((each) => 'port' in each && each.port !== 0) && {
      advertiseClientUrls: advertised.map((each) =>
        formatUrl(isWildcard(each) ? { ...each, host: own.host } : each),
      ),
    }),
    ...(admitsItself && { initialClusterState: 'auto' }),
    ...stated,
  };
}

const secret = setting('cluster-secret-file');

function checkProtection(stated: StatedOptions, peerUrls: readonly string[]): void {
  const plain = peerUrls.find((url) => !parseUrl(url).isSecure);
  if (plain !== undefined && stated.allowPlaintext !== true) {
    refuse(advice`${secret} does not protect ${plain}; write https://`);
  }
  for (const key of ['autoTls', 'peerAutoTls'] as const) {
    if (stated[key] === true)
      refuse(advice`${secret} makes the certificates; leave out ${setting(options[key])}`);
  }
  if (stated.peerCertFile !== undefined && stated.peerTrustedCaFile === undefined) {
    refuse(
      advice`members with ${secret} would refuse the certificate in ${setting('peer-cert-file')}; leave it out, or set ${setting('peer-trusted-ca-file')}`,
    );
  }
}

/**
 * The default client URLs, on the port below the peer port. The first URL is for other hosts. The member also listens
 * on loopback, where commands connect by default.
 */
function clientUrls(
  own: HostAddress,
  { initialCluster = [] }: StatedOptions,
  machine: Host,
): readonly string[] {
  const address = { ...own, isSecure: true, port: Math.max(own.port - 1, 0) };
  const neighbour = initialCluster.find(({ peerUrl }) => peerUrl === formatUrl(address));
  if (neighbour !== undefined) {
    refuse(
      advice`clients would connect at ${neighbour.peerUrl}, which is the peer URL of ${neighbour.name}; set ${setting('listen-client-urls')}`,
    );
  }
  const bound = binding(address, machine);
  return (isLocal(bound) || isWildcard(bound) ? [bound] : [bound, { ...bound, host: '127.0.0.1' }]).map(
    formatUrl,
  );
}

/**
 * Binds all interfaces for a host name: on its own host a name often resolves to loopback, and in a new pod not at all.
 */
function binding(address: HostAddress, machine: Host): HostAddress {
  if (isIP(address.host) !== 0 || /(^|\.)localhost$/.test(address.host)) return address;
  return { ...address, host: machine.addresses().some((each) => isIP(each) === 6) ? '::' : '0.0.0.0' };
}

function refuse(message: Wording): never {
  throw new ConfigurationError([{ source: null, message }]);
}
