import { isIP } from 'node:net';
import { canonicalUrl } from '@quorate/text';
import { MalformedValue } from './configuration-error.ts';
import { scalarText, type ValueType } from './value-type.ts';

/** The URL schemes other than `http`. Their TLS variants end with `s`. */
const protocols = ['memcached'] as const;
type Protocol = (typeof protocols)[number];

/** An address for `node:net` to listen on or to connect to. */
export type NetworkAddress = HostAddress | SocketFile;

export type HostAddress = {
  /** Whether connections are encrypted: the URL begins with `https:` or `unixs:`. */
  readonly isSecure: boolean;
  /** A name or an IP address, IPv6 without brackets. */
  readonly host: string;
  /** 0 to 65535. With 0, the system chooses a port to listen on. */
  readonly port: number;
  /** Absent: HTTP, and gRPC over it. */
  readonly protocol?: Protocol;
};

/** A Unix socket, which only this machine can reach. */
export type SocketFile = { readonly isSecure: boolean; readonly path: string };

/**
 * Parses a base URL such as `https://127.0.0.1:2379` or `unix:///run/quorate.sock`. As in etcd, a path after `unix://`
 * that does not begin with a slash is relative, and `unixs` is a Unix socket with TLS. Throws `MalformedValue` for
 * anything else, such as a URL without a port, with a path or with a user.
 */
export function parseUrl(url: string): NetworkAddress {
  const socket = /^unixs?:(?:\/\/)?([^\s,?#]+)$/.exec(url)?.[1];
  if (socket !== undefined) return { isSecure: url.startsWith('unixs:'), path: socket };
  const match = /^([a-z]+):\/\/(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):([0-9]{1,5})\/?$/.exec(canonicalUrl(url));
  const host = match?.[2]?.replace(/^\[|\]$/g, '') ?? '';
  const port = Number(match?.[3] ?? Number.NaN);
  const scheme = match?.[1];
  const protocol = ['http' as const, ...protocols].find((name) => scheme === name || scheme === `${name}s`);
  const bracketed = url.includes('[');
  if (protocol === undefined || port > 65_535 || (bracketed && isIP(host) !== 6)) {
    throw new MalformedValue(
      `"${url}" is no base URL; write it as https://HOST:PORT or http://HOST:PORT, such as http://127.0.0.1:2379`,
    );
  }
  return { isSecure: scheme !== protocol, host, port, ...(protocol !== 'http' && { protocol }) };
}

/** The normalized base URL of an address. Equal addresses have equal URLs. */
export function formatUrl(address: NetworkAddress): string {
  if ('path' in address) return `${address.isSecure ? 'unixs' : 'unix'}://${address.path}`;
  const host = address.host.toLowerCase();
  const scheme = `${address.protocol ?? 'http'}${address.isSecure ? 's' : ''}`;
  return `${scheme}://${isIP(host) === 6 ? `[${host}]` : host}:${address.port}`;
}

/** Whether only this machine can reach the address. */
export function isLocal(address: NetworkAddress): boolean {
  if ('path' in address) return true;
  const { host } = address;
  return host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));
}

/** Whether other hosts can reach the address. */
export function isOnNetwork(address: NetworkAddress): boolean {
  // Names below `localhost` are reserved for loopback (RFC 6761, section 6.3).
  const isLoopbackName = 'host' in address && /(^|\.)localhost\.?$/i.test(address.host);
  return !isLocal(address) && !isLoopbackName;
}

/** Whether others on the network could read or change what is sent there. */
export function isExposed(address: NetworkAddress): boolean {
  return !address.isSecure && isOnNetwork(address);
}

/** The URLs that are not Unix sockets, or all URLs if there are no others. */
export function networkUrls(urls: readonly string[]): readonly string[] {
  const found = urls.filter((url) => 'host' in parseUrl(url));
  return found.length === 0 ? urls : found;
}

/** Whether the address means all interfaces. Other machines cannot connect to such an address. */
export function isWildcard(address: NetworkAddress): boolean {
  return 'host' in address && (address.host === '0.0.0.0' || address.host === '::');
}

/** One or more base URLs to listen on. */
export const listenUrls: ValueType<readonly string[]> = urlList(() => undefined);

/** One or more URLs to listen on for clients of another protocol than HTTP. */
export function protocolUrls(protocol: Protocol): ValueType<readonly string[]> {
  const description = `URLs \`${protocol}://HOST:PORT\`, \`${protocol}s://HOST:PORT\` for TLS, or \`unix://FILE\`, separated by commas`;
  return { ...urlList(() => undefined, protocol), description };
}

/** One or more base URLs that clients or peers connect to. The port must not be 0. */
export const advertiseUrls: ValueType<readonly string[]> = urlList((url, address) => {
  if ('port' in address && address.port === 0)
    throw new MalformedValue(`"${url}" cannot be connected to; advertise a port other than 0`);
});

/** Parses and normalizes one advertised URL. Throws `MalformedValue`. */
export function parseAdvertisedUrl(url: string): string {
  const [first] = advertiseUrls.parseText(url);
  if (first === undefined) throw new MalformedValue('is empty; give a base URL');
  return first;
}

/** Like `parseAdvertisedUrl`, but returns null for a malformed URL. */
export function normalizedUrl(url: string): string | null {
  try {
    return parseAdvertisedUrl(url);
  } catch (error) {
    if (error instanceof MalformedValue) return null;
    throw error;
  }
}

function urlList(
  check: (url: string, address: NetworkAddress) => void,
  protocol?: Protocol,
): ValueType<readonly string[]> {
  const parseList = (parts: readonly string[]): readonly string[] => {
    const urls = parts.map((part) => {
      const address = parseUrl(part.trim().replace(/^[A-Za-z]+:/, (scheme) => scheme.toLowerCase()));
      if ('host' in address && address.protocol !== protocol) {
        const scheme = protocol ?? 'http';
        throw new MalformedValue(`"${part.trim()}" must begin with ${scheme}:// or ${scheme}s://`);
      }
      check(part.trim(), address);
      return formatUrl(address);
    });
    // Each URL with port 0 gets a port of its own.
    return urls.filter((url, position) => urls.indexOf(url) === position || url.endsWith(':0'));
  };
  return {
    description: 'base URLs `https://HOST:PORT`, `http://HOST:PORT` or `unix://FILE`, separated by commas',
    placeholder: 'URLS',
    parseText: (value) => parseList(value.split(',')),
    parseFileValue: (value) =>
      Array.isArray(value) && value.length > 0
        ? parseList(value.map(scalarText))
        : parseList(scalarText(value).split(',')),
    format: (urls) => urls.join(','),
  };
}
