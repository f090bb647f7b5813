import { lookup } from 'node:dns/promises';
import { isWildcard, type NetworkAddress, parseUrl } from '../../configuration/network-address.ts';

/** A URL to listen on, and its address with the host name resolved to an IP address. */
export type Endpoint = { readonly url: string; readonly address: NetworkAddress };

/** One listening socket. It is bound to the address of `own`, and serves all `endpoints`, including `own`. */
export type Binding = { readonly own: Endpoint; readonly endpoints: readonly Endpoint[] };

/** Resolves a name as `Server.listen` would. Rejects with the error of the lookup. */
export async function endpointOf(url: string): Promise<Endpoint> {
  const address = parseUrl(url);
  if ('path' in address) return { url, address };
  return { url, address: { ...address, host: (await lookup(address.host)).address } };
}

/**
 * Groups endpoints into sockets. Endpoints share a socket if the system would refuse to bind a second one: they have
 * the same address, or one has a wildcard address that covers the other.
 */
export function bindingsOf(endpoints: readonly Endpoint[]): readonly Binding[] {
  const widestFirst = endpoints.toSorted((left, right) => width(right.address) - width(left.address));
  const groups = Map.groupBy(
    endpoints,
    (each) => widestFirst.find(({ address }) => covers(address, each.address)) ?? each,
  );
  return [...groups].map(([own, served]) => ({ own, endpoints: served }));
}

/**
 * Returns the endpoints that match the local IP address of a connection. For example, `http://127.0.0.1` beside
 * `https://0.0.0.0` on one port admits plaintext only on the loopback interface.
 */
export function endpointsAt({ endpoints }: Binding, localAddress = ''): readonly Endpoint[] {
  if (endpoints.length === 1) return endpoints;
  const host = localAddress.replace(/^::ffff:(?=\d+\.)/, '');
  return endpoints.filter(({ address }) => 'path' in address || hasHost(address.host, host));
}

function covers(wide: NetworkAddress, narrow: NetworkAddress): boolean {
  if ('path' in wide || 'path' in narrow)
    return 'path' in wide && 'path' in narrow && wide.path === narrow.path;
  return wide.port !== 0 && wide.port === narrow.port && hasHost(wide.host, narrow.host);
}

/** Whether a socket bound to `bound` accepts connections to `host`. The wildcard `::` also accepts IPv4. */
function hasHost(bound: string, host: string): boolean {
  return bound === host || bound === '::' || (bound === '0.0.0.0' && !host.includes(':'));
}

function width(address: NetworkAddress): number {
  return Number(isWildcard(address)) + Number('host' in address && address.host === '::');
}
