import { QuorateError } from '../quorate-error.ts';

/** The address of a member's client port, or of a balancer in front of members. */
export type Endpoint = {
  /**
   * `host:port`, as error messages and results show it. An IPv6 address is in brackets. For a Unix socket, this is the
   * socket's URL.
   */
  readonly address: string;
  /** The host name or IP address, without brackets. `localhost` for a Unix socket. */
  readonly host: string;
  /**
   * The IP address to connect to, if `host` resolves to several addresses. Certificates are still checked against
   * `host`.
   */
  readonly ip?: string;
  /** 0 for a Unix socket. */
  readonly port: number;
  /** The file of a Unix socket. A relative path starts at the working directory. */
  readonly path?: string;
  /** Whether to connect by TLS. */
  readonly isSecure: boolean;
};

const pattern = /^(?:([a-z][a-z0-9+.-]*):\/\/)?(\[[0-9a-f:.]+\]|[^\s/:@[\]?#]+):(\d{1,5})\/?$/i;
/** As in etcd, `unix:/run/a.sock` means `unix:///run/a.sock`, whereas `unix:2379` is a host and a port. */
const socketPattern = /^unix(s?):(?:\/\/|(?=\/[^/]))(.+)$/;

/**
 * Parses `host:port`, `http://host:port`, `https://host:port`, `unix://FILE`, or `unixs://FILE` for a Unix socket with
 * TLS. `isSecure` says whether an endpoint without a scheme uses TLS. Throws `invalid-argument`.
 */
export function parseEndpoint(text: string, isSecure = false): Endpoint {
  refuseSecret(text);
  const [, secure, path] = socketPattern.exec(text.trim()) ?? [];
  if (path !== undefined) {
    const address = `unix${secure}://${path}`;
    return { address, host: 'localhost', port: 0, path, isSecure: secure === 's' };
  }
  const match = pattern.exec(text.trim());
  const [, scheme = isSecure ? 'https' : 'http', host, portText] = match ?? [];
  const port = Number(portText);
  if (host === undefined || !(port >= 1 && port <= 65_535)) {
    throw new QuorateError('invalid-argument', `not an endpoint: ${JSON.stringify(text)}`, {
      hint: 'Write host:port, http://host:port, https://host:port or unix://FILE, for example 127.0.0.1:2379.',
    });
  }
  const protocol = scheme.toLowerCase();
  if (protocol !== 'http' && protocol !== 'https') {
    throw new QuorateError('invalid-argument', `neither an http nor an https endpoint: ${text}`);
  }
  const address = `${host}:${port}`;
  return {
    address,
    host: host.replace(/^\[|\]$/g, ''),
    port,
    isSecure: protocol === 'https',
  };
}

/** Refuses a URL with a login or a query, and does not quote it. The path of a socket may have `@` and `?`. */
function refuseSecret(text: string): void {
  const path = socketPattern.exec(text.trim())?.[2];
  if (!(path === undefined ? /[@?]/.test(text) : /^[^/\\]*:[^/\\]*@/.test(path))) return;
  const message =
    'not an endpoint: it has a login or a query, and is not shown because that may be a password';
  throw new QuorateError('invalid-argument', message, {
    hint: 'Write only the scheme, the host and the port. Log in with the option user: { name, password }, or with --user on the command line.',
  });
}

/** The text that `parseEndpoint` turns into this endpoint. */
export function formatEndpoint({ address, isSecure, path }: Endpoint): string {
  return isSecure && path === undefined ? `https://${address}` : address;
}

/**
 * Parses endpoints that are given as an array or as one comma-separated string. Each endpoint is parsed by
 * `parseEndpoint`. Throws `invalid-argument`.
 */
export function parseEndpoints(endpoints: string | readonly string[], isSecure = false): readonly Endpoint[] {
  const hint =
    "Give the address of at least one member, as in new QuorateClient({ endpoints: '127.0.0.1:2379' }).";
  const texts = typeof endpoints === 'string' ? endpoints.split(',') : endpoints;
  if (!Array.isArray(texts) || texts.some((text) => typeof text !== 'string'))
    throw new QuorateError('invalid-argument', 'endpoints must be a string or a list of strings', { hint });
  // A comma in a password splits the URL, and the error for the first part would quote the password's beginning.
  for (const text of texts) refuseSecret(text);
  const parsed = texts.filter((text) => text.trim() !== '').map((text) => parseEndpoint(text, isSecure));
  if (parsed.length === 0) throw new QuorateError('invalid-argument', 'no endpoint given', { hint });
  return [...new Map(parsed.map((endpoint) => [endpoint.address, endpoint])).values()];
}
