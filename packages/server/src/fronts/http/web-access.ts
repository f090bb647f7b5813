import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import { type Answer, json } from './answer.ts';
import { mayBeFromBrowser } from './browser-signs.ts';
import type { HttpRequest, HttpResponse } from '../http-messages.ts';

export type WebAccessOptions = {
  /** Origins whose pages may send requests, such as `https://ui.example`. `*` allows all. */
  readonly allowedOrigins: readonly string[];
  /**
   * Host names under which clients may reach this member without TLS. The names have no ports. `*` allows all names,
   * but browsers can reach data only under a name that is listed. IP addresses and `localhost` are always allowed.
   */
  readonly allowedHosts: readonly string[];
  /** Whether the `/kv/` routes currently refuse requests without valid credentials. Default: they do not. */
  readonly requiresLogin?: () => boolean;
};

/** etcd's CORS headers, extended for conditional requests and server-sent events. */
const corsHeaders = {
  'access-control-allow-methods': 'POST, GET, OPTIONS, PUT, DELETE',
  'access-control-allow-headers':
    'accept, content-type, authorization, if-match, if-none-match, last-event-id',
  'access-control-expose-headers': 'etag, quorate-outcome, retry-after',
};

/**
 * Decides what web pages may do. Everyone who can connect to a member may change its data, but the web pages that they
 * visit must not (cross-site request forgery). Any page can make a browser send a POST to any address that the browser
 * can reach.
 *
 * Browsers send the page's origin, or `null`, with each POST, and other clients do not. So the origin is checked, and
 * other clients need no special headers. The console may call the member that serves it, and the other members of its
 * cluster.
 *
 * In DNS rebinding, the host name of an attacker's page resolves first to the attacker's server and then to this
 * member. A GET from that page has no origin, so a browser may read keys only under a host name that an attacker cannot
 * control.
 */
export class WebAccess {
  readonly #options: WebAccessOptions;
  readonly #memberOrigins: () => readonly string[];

  /** `memberOrigins` returns the origins at which the members of the cluster serve the console now. */
  constructor(options: WebAccessOptions, memberOrigins: () => readonly string[]) {
    this.#options = options;
    this.#memberOrigins = memberOrigins;
  }

  /**
   * Returns the response to a refused or preflight request, or null if the request may be handled. Adds the headers
   * that let a page of an allowed origin read the response. `isKey` marks the path of a key, where every method reaches
   * data, not only POST.
   */
  check(request: HttpRequest, response: HttpResponse, isKey = false): Answer | null {
    const host = hostName(request.headers.host ?? '');
    // With TLS, a browser has checked the name against the certificate. HAProxy's health checks name no host.
    const mayBeRebound = !('encrypted' in request.socket) && host !== '' && !this.#isOwnName(host);
    if (mayBeRebound && !this.#options.allowedHosts.includes('*')) {
      return refusal(421, `this member is not called ${host}; add the name to --host-whitelist`);
    }
    const origin = originOf(request);
    if (mayBeRebound && isKey && origin === null && this.#mayBeForeignPage(request)) return foreignName(host);
    if (origin === null || this.#isOwnPage(request, host)) return null;
    if (!isAllowed(this.#options.allowedOrigins, origin) && !this.#isPageOfMember(request, origin, host)) {
      if (request.method !== 'POST' && !isKey) return null;
      if (mayBeRebound && origin === `http://${request.headers.host}`) return foreignName(host);
      return refusal(403, `pages of the origin ${origin} may not call this member; allow them with --cors`);
    }
    for (const [name, value] of Object.entries(corsHeaders)) response.setHeader(name, value);
    response.setHeader('access-control-allow-origin', origin);
    response.setHeader('vary', 'origin');
    return request.method === 'OPTIONS' ? { status: 200, contentType: 'text/plain', body: '' } : null;
  }

  /**
   * A foreign page has no valid credentials, because a browser keeps them for each host name. The page can make up
   * credentials, so an Authorization header counts only while the route verifies it.
   */
  #mayBeForeignPage(request: HttpRequest): boolean {
    const isChecked = request.headers.authorization !== undefined && this.#options.requiresLogin?.() === true;
    return !isChecked && mayBeFromBrowser(request);
  }

  /**
   * Whether a page calls the member that has served it.
   *
   * It is not enough that the page and the member have the same host name: after DNS rebinding, the browser takes a
   * foreign page and this member for the same origin.
   */
  #isOwnPage({ headers }: HttpRequest, host: string): boolean {
    // Browsers send this header only to `https://` URLs and to localhost. DNS rebinding fails there, because this
    // member would need a certificate for the attacker's name. So the check also holds behind a proxy, whatever Host it
    // forwards.
    if (headers['sec-fetch-site'] === 'same-origin') return true;
    const isSameHost = /^https?:\/\/(.*)$/.exec(headers.origin ?? '')?.[1] === headers.host?.toLowerCase();
    return isSameHost && this.#isOwnName(host);
  }

  /** Whether `host` is safe from DNS rebinding: an IP address, `localhost`, or a name that the operator has listed. */
  #isOwnName(host: string): boolean {
    return host === 'localhost' || isIP(host) !== 0 || this.#options.allowedHosts.includes(host);
  }

  /**
   * Whether the page is the console of a member of this cluster. The console fails over to this member when the member
   * that served it fails.
   */
  #isPageOfMember({ socket }: HttpRequest, origin: string, host: string): boolean {
    if (!this.#memberOrigins().includes(origin)) return false;
    const { protocol, hostname } = new URL(origin);
    // Anybody on the network can tamper with a page served without TLS, and could then use the browser's certificate.
    if (protocol === 'http:' && 'encrypted' in socket) return false;
    // For a browser on another machine, a loopback origin is some program on that machine, and not a member.
    if (isLocal(hostname)) return isLocal(host);
    return protocol === 'https:' || isIP(hostname) !== 0 || this.#options.allowedHosts.includes(hostname);
  }
}

/** The origin of the page that sent a request. Null if it does not come from a page. */
function originOf({ headers }: HttpRequest): string | null {
  if (headers.origin !== undefined) return headers.origin;
  // Reports that a browser sends on its own may have no origin.
  const site = headers['sec-fetch-site'];
  if (site === undefined) return isFormOfOldBrowser(headers) ? 'null' : null;
  return site === 'none' ? null : 'null';
}

/**
 * Browsers before 2020 may submit a form without an origin, and a form of the type `text/plain` can spell JSON. Such a
 * browser sends a Referer header. If the page suppresses that header, the browser still asks for `text/html` in Accept.
 */
function isFormOfOldBrowser(headers: IncomingHttpHeaders): boolean {
  const { 'content-type': type = '', 'user-agent': agent = '', accept = '', referer } = headers;
  if (!type.toLowerCase().startsWith('text/plain')) return false;
  return referer !== undefined || (agent.startsWith('Mozilla/') && accept.includes('text/html'));
}

/** Removes port and brackets: `[::1]:2379` is `::1`. */
function hostName(host: string): string {
  return host
    .toLowerCase()
    .replace(/:\d*$/, '')
    .replace(/^\[(.*)\]$/, '$1');
}

function isLocal(host: string): boolean {
  return /^(localhost|127(\.\d+){3}|0\.0\.0\.0)$/.test(host);
}

function isAllowed(allowed: readonly string[], value: string): boolean {
  return allowed.includes('*') || allowed.includes(value);
}

/** The advice keeps `*` in the list, because listing only this name would lock out programs that use other names. */
function foreignName(host: string): Answer {
  const advice = `use an IP address, or if the name is yours, add it as in --host-whitelist='*,${host}'`;
  return refusal(
    403,
    `browsers may not use the name ${host} without TLS, and behind a proxy a program may look like one; ${advice}`,
  );
}

function refusal(status: number, message: string): Answer {
  return json(status, { error: message, message, code: 7 });
}
