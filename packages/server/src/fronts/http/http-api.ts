import type { IncomingMessage, ServerResponse } from 'node:http';
import { etcdVersion } from '@quorate/api/internal';
import type { Gateway } from '../gateway/gateway.ts';
import type { MetricsText } from '../../observability/metrics/member-registry.ts';
import { type Answer, json } from './answer.ts';
import type { ConsolePages } from './console-pages.ts';
import type { WebAccess } from './web-access.ts';
import { answerHealth, answerProbe, type HealthOptions, isProbe } from './health.ts';

export type HttpApiOptions = HealthOptions & {
  readonly metrics: () => Promise<MetricsText>;
  /** Absent on listeners that do not serve the API. */
  readonly gateway?: Gateway;
  /** Null if the member has no console. */
  readonly console?: ConsolePages | null;
  /** Absent on listeners without restrictions for web pages. */
  readonly webAccess?: WebAccess;
};

/** The paths that are neither the gateway's, the console's nor probes. */
export const plainPaths: readonly string[] = ['/version', '/health', '/metrics'];

/**
 * Handles HTTP/1.1 requests like etcd: the JSON gateway, `/metrics`, `/version`, `/health`, and the probes `/livez` and
 * `/readyz`. Browsers also get the console.
 */
export function createHttpApi(
  options: HttpApiOptions,
): (request: IncomingMessage, response: ServerResponse) => Promise<void> {
  return async (request, response) => {
    // The target is only compared, never resolved. One that is not a plain path is not found.
    const [path = '/', query = ''] = (request.url ?? '/').split('?', 2);
    const instead = options.webAccess?.check(request, response) ?? null;
    if (instead !== null) {
      send(response, instead);
    } else if (options.gateway?.serves(path) === true) {
      await options.gateway.handle(request, response, path);
    } else {
      const page = (await options.console?.answer(request, path)) ?? null;
      send(
        response,
        page ?? (await answer(request.method ?? 'GET', path, new URLSearchParams(query), options)),
      );
    }
  };
}

function send(response: ServerResponse, { status, contentType, headers, body: content }: Answer): void {
  const body = typeof content === 'string' ? Buffer.from(content) : content;
  response.writeHead(status, {
    'content-type': contentType,
    // Without a body, this would be the length of the file that the client has.
    ...(status === 304 ? {} : { 'content-length': body.length }),
    'x-content-type-options': 'nosniff',
    ...headers,
  });
  response.end(response.req.method === 'HEAD' ? undefined : body);
}

async function answer(
  method: string,
  path: string,
  query: URLSearchParams,
  options: HttpApiOptions,
): Promise<Answer> {
  const isServed = plainPaths.includes(path) || isProbe(path);
  if (!isServed) {
    return json(404, { error: 'not found', message: `nothing is served at ${path}`, code: 5 });
  }
  if (method !== 'GET') {
    const message = `${path} answers GET only`;
    return { ...json(405, { error: 'method not allowed', message, code: 12 }), headers: { allow: 'GET' } };
  }
  switch (path) {
    case '/version':
      return json(200, { etcdserver: etcdVersion, etcdcluster: etcdVersion, storage: etcdVersion });
    case '/metrics': {
      const { contentType, text } = await options.metrics();
      return { status: 200, contentType, body: text };
    }
    case '/health':
      return answerHealth(query, options);
    default:
      return answerProbe(path, query, options);
  }
}
