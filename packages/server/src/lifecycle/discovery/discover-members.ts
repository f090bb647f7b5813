import assert from 'node:assert/strict';
import { advice, setting, type Wording } from '@quorate/text';
import { messageOf } from '@quorate/protocol/realms';
import type { Clock } from '@quorate/replica';
import { clusterIdentity } from '../../configuration/cluster-identity.ts';
import { MalformedValue } from '../../configuration/configuration-error.ts';
import { type InitialMember, initialMembersMax } from '../../configuration/initial-members.ts';
import { type HostAddress, parseAdvertisedUrl, parseUrl } from '../../configuration/network-address.ts';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { ServerError } from '../../server-error.ts';
import type { Dns } from './dns.ts';

export type DiscoveryParts = {
  readonly dns: Dns;
  readonly clock: Clock;
  readonly signal: AbortSignal | undefined;
};

/** The timeout of the whole discovery, in milliseconds. */
export const discoveryTimeoutMs = 10_000;

/**
 * Completes a configuration that has `discovery-srv` with the members from the SRV records, like etcd. Returns any
 * other configuration unchanged, after checking that its `peerUrlAlias` resolves to the address in `initial-cluster`.
 *
 * etcd does not need the names of the other members. Here, member ids are derived from names, so all initial members
 * must agree on the names. The initial name of each member is therefore `HOST:PORT` from its record. The configured
 * `name` is published once the member runs. A member that joins an existing cluster only contacts the discovered
 * members, and need not be among them.
 *
 * Rejects with a ServerError: `discovery-failed` or `start-cancelled`.
 */
export async function discoverMembers(
  configuration: ServerConfiguration,
  parts: DiscoveryParts,
): Promise<ServerConfiguration> {
  const { discovery, initialClusterState, initialClusterToken } = configuration;
  if (discovery === null) {
    if (configuration.peerUrlAlias !== undefined)
      await checkAlias(configuration.peerUrlAlias, configuration, parts);
    return configuration;
  }
  return inTime(parts, async () => {
    const [advertised = ''] = configuration.initialAdvertisePeerUrls;
    const initialCluster = await findMembers(discovery, parseUrl(advertised).isSecure, parts.dns);
    if (initialClusterState === 'existing') return { ...configuration, initialCluster };
    const { peerUrl } = await findOwn(initialCluster, configuration, parts.dns);
    const { clusterId, members } = clusterIdentity(initialClusterToken, initialCluster);
    const own = members.find(({ peerUrls }) => peerUrls.includes(peerUrl));
    assert(own !== undefined && new Set(members.map(({ id }) => id)).size === initialCluster.length);
    return { ...configuration, initialCluster, members, clusterId, memberId: own.id };
  });
}

type Discovery = NonNullable<ServerConfiguration['discovery']>;

function recordName(isSecure: boolean, { domain, suffix }: Discovery): string {
  return `_etcd-server${isSecure ? '-ssl' : ''}${suffix === null ? '' : `-${suffix}`}._tcp.${domain}`;
}

/**
 * Looks up the members whose URLs have the same scheme as this member's. The result is sorted, because name servers
 * return records in any order.
 */
async function findMembers(
  discovery: Discovery,
  isSecure: boolean,
  dns: Dns,
): Promise<readonly InitialMember[]> {
  const wanted = recordName(isSecure, discovery);
  const unwanted = recordName(!isSecure, discovery);
  const members = new Map<string, InitialMember>();
  for (const { host, port } of await ask(wanted, async () => dns.services(wanted))) {
    const bareHost = host.replace(/\.$/, '');
    // An empty host means that the service does not exist (RFC 2782).
    if (bareHost === '') continue;
    const peerUrl = peerUrlOf(isSecure, bareHost, port, wanted);
    members.set(peerUrl, { name: peerUrl.replace(/^https?:\/\//, ''), peerUrl });
  }
  if (members.size > initialMembersMax) {
    throw failure(`${wanted} names ${members.size} members; a cluster has at most ${initialMembersMax}`);
  }
  if (members.size > 0) {
    return [...members.values()].sort((left, right) => (left.name < right.name ? -1 : 1));
  }
  if ((await ask(unwanted, async () => dns.services(unwanted))).length > 0) {
    throw failure(
      advice`only ${unwanted} has records, which are for ${isSecure ? 'http' : 'https'}:// URLs; correct ${setting('initial-advertise-peer-urls')}, or add records for ${wanted}`,
    );
  }
  throw failure(
    advice`${wanted} has no SRV records; add one for each member, or correct ${setting('discovery-srv')} and ${setting('discovery-srv-name')}`,
  );
}

function peerUrlOf(isSecure: boolean, host: string, port: number, name: string): string {
  try {
    return parseAdvertisedUrl(`${isSecure ? 'https' : 'http'}://${host}:${port}`);
  } catch (error) {
    if (!(error instanceof MalformedValue)) throw error;
    throw failure(`${name} has a record with an invalid address: ${error.message}`);
  }
}

/** Finds this member by its URL, or else, like etcd, by the IP address and port of its URL. */
async function findOwn(
  members: readonly InitialMember[],
  { initialAdvertisePeerUrls: [advertised = ''] }: ServerConfiguration,
  dns: Dns,
): Promise<InitialMember> {
  const named = members.find(({ peerUrl }) => peerUrl === advertised);
  if (named !== undefined) return named;
  const address = parseUrl(advertised);
  if ('path' in address) throw failure(`${advertised} is a Unix socket, and SRV records cannot name one`);
  const matching = await membersAt(address, members, dns);
  const [only] = matching;
  if (only !== undefined && matching.length === 1) return only;
  const urls = (only === undefined ? members : matching).map(({ peerUrl }) => peerUrl).join(', ');
  throw failure(
    only === undefined
      ? advice`this member, at ${advertised}, is not among those that DNS names, ${urls}; correct ${setting('initial-advertise-peer-urls')} or the records`
      : advice`several records resolve to ${advertised}: ${urls}; set ${setting('initial-advertise-peer-urls')} to the right one`,
  );
}

/** The members whose URLs have the port and one of the IP addresses of `address`. */
async function membersAt(
  { host, port }: HostAddress,
  members: readonly InitialMember[],
  dns: Dns,
): Promise<readonly InitialMember[]> {
  const own = new Set(await ask(host, async () => dns.addresses(host)));
  const matching: InitialMember[] = [];
  for (const member of members) {
    const address = parseUrl(member.peerUrl);
    if ('path' in address || address.port !== port) continue;
    const addresses = await ask(address.host, async () => dns.addresses(address.host));
    if (addresses.some((address) => own.has(address))) matching.push(member);
  }
  return matching;
}

/**
 * Checks that the alias resolves to this member's URL in `initial-cluster`. Otherwise a member with the wrong name
 * could take the identity of another member.
 */
async function checkAlias(
  alias: string,
  { name, initialAdvertisePeerUrls: [peerUrl = ''] }: ServerConfiguration,
  parts: DiscoveryParts,
): Promise<void> {
  const address = parseUrl(alias);
  assert('host' in address, 'only a URL with a host is an alias');
  const matching = await inTime(parts, async () => membersAt(address, [{ name, peerUrl }], parts.dns));
  if (matching.length > 0) return;
  throw new ServerError(
    'discovery-failed',
    advice`${setting('initial-advertise-peer-urls')} is ${alias}, but ${setting('initial-cluster')} gives ${name} the URL ${peerUrl}; they must be the same, or resolve to the same address`,
  );
}

async function ask<Answer>(name: string, question: () => Promise<Answer>): Promise<Answer> {
  try {
    return await question();
  } catch (error) {
    const reason = messageOf(error);
    throw failure(
      `looking up ${name} failed: ${reason}; check this host's name servers and try again`,
      error,
    );
  }
}

async function inTime<Result>(
  { dns, clock, signal }: DiscoveryParts,
  work: () => Promise<Result>,
): Promise<Result> {
  const { promise, resolve, reject } = Promise.withResolvers<Result>();
  const cancelled = (): void => reject(new ServerError('start-cancelled', 'the start was cancelled'));
  if (signal?.aborted === true) cancelled();
  signal?.addEventListener('abort', cancelled, { once: true });
  const timer = clock.setTimer(discoveryTimeoutMs, () => {
    reject(
      failure(
        `DNS did not answer within ${discoveryTimeoutMs} ms; check this host's name servers and try again`,
      ),
    );
  });
  work().then(resolve, reject);
  try {
    return await promise;
  } finally {
    timer.cancel();
    signal?.removeEventListener('abort', cancelled);
    dns.cancel();
  }
}

function failure(message: Wording, cause?: unknown): ServerError {
  return new ServerError('discovery-failed', advice`the members cannot be discovered: ${message}`, cause);
}
