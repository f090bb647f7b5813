import * as http from 'node:http';
import * as https from 'node:https';
import { BlockList, isIP } from 'node:net';
import { unescape } from 'node:querystring';
import type { Duplex } from 'node:stream';
import * as tls from 'node:tls';

const connectMaxMs = 15_000;

/**
 * The proxy that the usual variables name for a URL, or null. One that cannot be used gives only a warning, because it may be
 * set for another program. Node.js reads these variables only from 22.21 on.
 */
export function proxyFor(
  url: URL,
  variable: (name: string) => string | undefined,
  warnings: string[] = [],
): URL | null {
  const name = [`${url.protocol.slice(0, -1)}_proxy`, 'all_proxy']
    .flatMap((lower) => [lower, lower.toUpperCase()])
    .find((each) => variable(each) !== undefined);
  const exceptions = (variable('no_proxy') ?? variable('NO_PROXY') ?? '').toLowerCase().split(/[\s,]+/);
  if (name === undefined || exceptions.some((entry) => covers(entry, url))) return null;
  const text = variable(name) ?? '';
  const proxy = URL.parse(text.includes('://') ? text : `http://${text}`);
  if (proxy?.protocol === 'http:' || proxy?.protocol === 'https:') {
    // A proxy on another host would reach its own loopback.
    return isLoopback(url) && !isLoopback(proxy) ? null : proxy;
  }
  warnings.push(
    `${name} is not the URL of an HTTP proxy, so requests go directly; write it like http://proxy.example.com:3128, or add ${url.hostname} to NO_PROXY`,
  );
  return null;
}

function isLoopback(url: URL): boolean {
  return ['localhost', '127.0.0.0/8', '::1'].some((entry) => covers(entry, url));
}

/** An entry of `NO_PROXY` is `*`, a CIDR range, or an address or a domain with an optional port. */
function covers(entry: string, url: URL): boolean {
  const address = hostOf(url);
  const [, network = '', bits = ''] = /^(.+)\/(\d+)$/.exec(entry) ?? [];
  const version = isIP(address);
  if (version !== 0 && version === isIP(network) && Number(bits) <= (version === 4 ? 32 : 128)) {
    const range = new BlockList();
    const family = version === 4 ? 'ipv4' : 'ipv6';
    range.addSubnet(network, Number(bits), family);
    return range.check(address, family);
  }
  const domain = entry.replace(/^\*?\./, '');
  const port = url.port || (url.protocol === 'https:' ? 443 : 80);
  const names = ['*', address, url.hostname, `${url.hostname}:${port}`];
  return (
    domain !== '' && names.some((name) => name === domain || (version === 0 && name.endsWith(`.${domain}`)))
  );
}

function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[(.*)\]$/, '$1');
}

/** Begins a request to the proxy itself, with the user and password of its URL. */
export function requestToProxy(
  proxy: URL,
  options: Omit<https.RequestOptions, 'headers'> & { readonly headers: http.OutgoingHttpHeaders },
): http.ClientRequest {
  const login = Buffer.from(unescape(`${proxy.username}:${proxy.password}`)).toString('base64');
  const host = hostOf(proxy);
  return (proxy.protocol === 'https:' ? https : http).request({
    ...options,
    host,
    port: proxy.port,
    // Otherwise the proxy's certificate would be checked against the header Host.
    servername: isIP(host) === 0 ? host : '',
    headers: {
      ...options.headers,
      ...(proxy.username !== '' && { 'proxy-authorization': `Basic ${login}` }),
    },
  });
}

/** Makes TLS connections through a proxy, with CONNECT. */
export class TunnelAgent extends https.Agent {
  readonly #proxy: URL;

  constructor(proxy: URL, options: https.AgentOptions) {
    super(options);
    this.#proxy = proxy;
  }

  override createConnection(
    { host: givenHost, port, servername, ca }: https.RequestOptions,
    callback?: (error: Error | null, socket: Duplex) => void,
  ): undefined {
    const done = callback as (error: Error | null, socket?: Duplex) => void;
    const host = givenHost ?? '';
    const path = `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
    const failure = (reason: string): Error => Object.assign(new Error(reason), { code: 'ERR_PROXY_TUNNEL' });
    const options = { method: 'CONNECT', path, headers: { host: path }, agent: false, ca };
    const request = requestToProxy(this.#proxy, { ...options, timeout: connectMaxMs });
    // The request that waits for the tunnel has a timer. If it is aborted, the process may end.
    request.on('socket', (socket) => socket.unref());
    request.on('timeout', () => request.destroy(failure('the proxy does not answer')));
    request.on('error', done);
    request.on('connect', ({ statusCode }, socket) => {
      socket.setTimeout(0);
      if (statusCode === 200) return done(null, tls.connect({ socket, host, servername, ca }));
      socket.destroy();
      done(failure(`the proxy refuses the connection with HTTP ${statusCode}`));
    });
    request.end();
  }
}
