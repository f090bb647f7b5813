import { authFailure, etcdVersion, isPathOfKeys } from '@quorate/api';
import type { Gateway } from '../gateway/gateway.ts';
import { failureOf } from '../gateway/http-failure.ts';
import type { Front, FrontContext } from '../front.ts';
import type { PlainApi } from '../plain/plain-api.ts';
import { type Answer, json } from './answer.ts';
import { ConsolePages } from './console-pages.ts';
import { HttpServer } from './http-server.ts';
import { memberOrigins } from './member-origins.ts';
import { WebAccess } from './web-access.ts';
import { answerHealth, answerProbe, isProbe } from './health.ts';
import type { HttpRequest, HttpResponse } from '../http-messages.ts';

/** The paths that belong neither to the gateway, nor to the console, nor to the probes. */
const plainPaths: readonly string[] = ['/version', '/health', '/metrics'];

const notGrpc = json(415, {
  error: 'unsupported media type',
  message: 'this is a gRPC method: it needs HTTP/2, POST and the content type application/grpc',
  code: 12,
});

/** Serves keys as plain HTTP, etcd's JSON gateway, and all that `openProbes` serves. Browsers also get the console. */
export function openHttp(context: FrontContext, gateway: Gateway, plain: PlainApi): HttpServer {
  const { cors, hostWhitelist, console: hasConsole } = context.configuration;
  const requiresLogin = (): boolean => context.member.store.auth.isEnabled;
  const webAccess = new WebAccess({ allowedOrigins: cors, allowedHosts: hostWhitelist, requiresLogin }, () =>
    hasConsole ? memberOrigins(context.member).map(({ origin }) => origin) : [],
  );
  const pages = hasConsole ? new ConsolePages(context.member, context.directoryHost) : null;
  return new HttpServer(async (request, response) => {
    const [path] = targetOf(request);
    const isKey = isPathOfKeys(path);
    // Refuse preflights for gRPC paths: a page must not make a gRPC call, which the browser's certificate would
    // authenticate.
    const instead = context.api.methods.has(path) ? notGrpc : webAccess.check(request, response, isKey);
    if (instead !== null || !(isKey || gateway.serves(path))) countRequest(request, context);
    if (instead !== null) send(response, instead);
    else if (isKey) await plain.handle(request, response);
    else if (gateway.serves(path)) await gateway.handle(request, response, path);
    else if (!isOpenPath(path) && context.api.access.shutsOut(request.socket))
      send(response, protectedMode());
    else send(response, (await pages?.answer(request, path)) ?? (await answer(request, context)));
  }, context);
}

/** Serves only `/metrics`, `/version`, `/health`, and the probes `/livez` and `/readyz`. */
export function openProbes(context: FrontContext): Front {
  return new HttpServer(async (request, response) => {
    countRequest(request, context);
    send(response, await answer(request, context));
  }, context);
}

/** Counts a request that calls no method of the API, which counts the others. */
function countRequest({ socket }: HttpRequest, { clients, clock }: FrontContext): void {
  clients?.count({ connection: socket }, clock.monotonicMs(), 1, null);
}

function isOpenPath(path: string): boolean {
  return plainPaths.includes(path) || isProbe(path);
}

function protectedMode(): Answer {
  const { httpStatus, body } = failureOf(authFailure('protected-mode'));
  return json(httpStatus, body);
}

/** Splits the request target. The target is only compared, never resolved, so anything but a plain path gets a 404. */
function targetOf({ url = '/' }: HttpRequest): readonly [path: string, query: string] {
  const [path = '/', query = ''] = url.split('?', 2);
  return [path, query];
}

export function send(response: HttpResponse, { status, contentType, headers, body: content }: Answer): void {
  const body = typeof content === 'string' ? Buffer.from(content) : content;
  response.writeHead(status, {
    'content-type': contentType,
    // In a 304, Content-Length would have to be the length of the client's cached file, so it is omitted.
    ...(status === 304 ? {} : { 'content-length': body.length }),
    'x-content-type-options': 'nosniff',
    ...headers,
  });
  response.end(response.req.method === 'HEAD' ? undefined : body);
}

async function answer(request: HttpRequest, context: FrontContext): Promise<Answer> {
  const [path, query] = targetOf(request);
  if (!isOpenPath(path)) {
    return json(404, { error: 'not found', message: `nothing is served at ${path}`, code: 5 });
  }
  if (request.method !== 'GET' && request.method !== 'HEAD') {
    const message = `${path} answers GET and HEAD only`;
    return {
      ...json(405, { error: 'method not allowed', message, code: 12 }),
      headers: { allow: 'GET, HEAD' },
    };
  }
  const { gate, access } = context.api;
  const health = { ...context, ...context.times, counts: context.statistics.health, gate, access };
  switch (path) {
    case '/version':
      return json(200, { etcdserver: etcdVersion, etcdcluster: etcdVersion, storage: etcdVersion });
    case '/metrics': {
      const { contentType, text } = await context.metrics();
      return { status: 200, contentType, body: text };
    }
    case '/health':
      return answerHealth(new URLSearchParams(query), health);
    default:
      return answerProbe(path, new URLSearchParams(query), health);
  }
}
