import { networkInterfaces } from 'node:os';
import { formatUrl, isWildcard, networkUrls, parseUrl } from './network-address.ts';

/**
 * The URLs to advertise for a member that listens on all interfaces: like etcd, it puts an address of this host in the
 * place of the wildcard. Null if there is no wildcard, or if a port is not known yet.
 */
export function guessedClientUrls(listenUrls: readonly string[]): readonly string[] | null {
  const addresses = networkUrls(listenUrls).map(parseUrl);
  if (!addresses.some(isWildcard) || addresses.some((each) => 'port' in each && each.port === 0)) return null;
  const host = hostAddress();
  return [...new Set(addresses.map((each) => formatUrl(isWildcard(each) ? { ...each, host } : each)))];
}

function hostAddress(): string {
  try {
    const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    return all.find(({ family, internal }) => family === 'IPv4' && !internal)?.address ?? 'localhost';
  } catch (error) {
    // A unit with RestrictAddressFamilies may not list the interfaces. The caller's warning names the result.
    if ((error as NodeJS.ErrnoException).code === 'ERR_SYSTEM_ERROR') return 'localhost';
    throw error;
  }
}
