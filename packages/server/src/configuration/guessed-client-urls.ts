import { formatUrl, isWildcard, networkUrls, parseUrl } from './network-address.ts';
import { interfaces } from './this-host.ts';

/**
 * The URLs to advertise for a member that listens on all interfaces. As in etcd, an address of this host replaces the
 * wildcard. Null if there is no wildcard, or if a port is not known yet.
 */
export function guessedClientUrls(listenUrls: readonly string[]): readonly string[] | null {
  const addresses = networkUrls(listenUrls).map(parseUrl);
  if (!addresses.some(isWildcard) || addresses.some((each) => 'port' in each && each.port === 0)) return null;
  const host =
    interfaces().find(({ family, internal }) => family === 'IPv4' && !internal)?.address ?? 'localhost';
  return [...new Set(addresses.map((each) => formatUrl(isWildcard(each) ? { ...each, host } : each)))];
}
