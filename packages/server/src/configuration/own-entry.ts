import { isIP } from 'node:net';
import { advice, setting } from '@quorate/text';
import { ConfigurationError } from './configuration-error.ts';
import type { InitialMember } from './initial-members.ts';
import { isLocal, parseUrl } from './network-address.ts';
import type { Host } from './this-host.ts';

/**
 * Finds this member's name in `members`. The first of these criteria that matches any entry decides: the URLs stated
 * for this member, the name or an address of its host, the addresses in DNS. Throws a `ConfigurationError` unless
 * exactly one member matches.
 */
export function findOwnName(
  members: readonly InitialMember[],
  statedUrls: readonly string[],
  machine: Host,
): string {
  const entries = members.map((member) => {
    const address = parseUrl(member.peerUrl);
    return { ...member, host: 'host' in address ? address.host : 'localhost' };
  });
  const hostName = machine.name().toLowerCase();
  const addresses = machine.addresses();
  const isHere = (host: string): boolean =>
    addresses.includes(host) || isLocal({ host, port: 0, isSecure: true });
  let found = entries.filter(({ peerUrl }) => statedUrls.includes(peerUrl));
  if (found.length === 0) {
    found = entries.filter(
      ({ name, host }) =>
        isHere(host) || [name.toLowerCase(), host].some((each) => isSameHost(each, hostName)),
    );
  }
  if (found.length === 0) {
    const resolved = machine.resolve(entries.map(({ host }) => host).filter((host) => isIP(host) === 0));
    found = entries.filter(({ host }) => resolved.get(host)?.some(isHere));
  }
  const [name, ...others] = new Set(found.map((entry) => entry.name));
  if (name !== undefined && others.length === 0) return name;
  const message =
    name === undefined
      ? advice`no member in ${setting('initial-cluster')} has the name or an address of this host (${[hostName, ...addresses].join(', ')}); add this host to the list, or set ${setting('name')}`
      : advice`this host fits several members in ${setting('initial-cluster')}: ${[name, ...others].join(', ')}; set ${setting('name')}`;
  throw new ConfigurationError([{ source: null, message }]);
}

/** Whether two names are equal, or one is the other with a domain. */
function isSameHost(left: string, right: string): boolean {
  return isIP(left) === 0 && (left === right || left.startsWith(`${right}.`) || right.startsWith(`${left}.`));
}
