import * as http from 'node:http';
import * as https from 'node:https';
import type { Clock, Timer } from './clock.ts';
import { requestToProxy, TunnelAgent } from './http-proxy.ts';

/** How servers are reached. */
export interface HttpRoute {
  /** Null for the CAs that Node.js trusts. */
  readonly ca: readonly string[] | null;
  readonly proxyFor: (url: URL) => URL | null;
}

export interface HttpRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** The exchange fails with ETIMEDOUT if it has waited this long for the server to take or send anything. */
  readonly silenceMaxMs: number;
  readonly signal: AbortSignal | undefined;
  /** Called while the body is on its way. */
  readonly progressed?: (() => void) | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  /** The caller must begin to read it. Leaving the loop early closes the connection. */
  readonly body: AsyncIterable<Uint8Array>;
}

const sliceBytes = 64 * 1024;
/**
 * The buffers of the kernel and of proxies take megabytes at once, and nothing shows how they drain. So silence counts only from
 * when the slowest supported link would have carried them.
 */
const bufferedMaxBytes = 4 * 1024 * 1024;
const slowestBytesPerSecond = 32 * 1024;

/** Sends requests over connections that it keeps for a while. They do not keep the process alive. It follows no redirect. */
export class HttpExchange {
  readonly #clock: Clock;
  readonly #route: HttpRoute;
  readonly #agents = new Map<string, http.Agent>();

  constructor(clock: Clock, route: HttpRoute) {
    this.#clock = clock;
    this.#route = route;
  }

  send(sent: HttpRequest): Promise<HttpResponse> {
    const { body, silenceMaxMs, signal, progressed } = sent;
    signal?.throwIfAborted();
    return new Promise((resolve, reject) => {
      const request = this.#begin(sent);
      let response: http.IncomingMessage | undefined;
      let timer: Timer | undefined;
      const fail = (error: Error): void => {
        (response ?? request).destroy(error);
        // A request that waits for a tunnel emits no error yet.
        release();
        reject(error);
      };
      const abort = (): void => fail(new Error('aborted'));
      const expectProgress = (): void => {
        timer?.cancel();
        timer = this.#clock.setTimer(silenceMaxMs, () =>
          fail(timedOut(`it was silent for ${silenceMaxMs / 1000} s`)),
        );
      };
      const drain = (bufferedBytes: number): void => {
        progressed?.();
        if (bufferedBytes < slowestBytesPerSecond) return expectProgress();
        timer?.cancel();
        timer = this.#clock.setTimer(1000, () => drain(bufferedBytes - slowestBytesPerSecond));
      };
      const release = (): void => {
        timer?.cancel();
        signal?.removeEventListener('abort', abort);
      };
      const write = (offset: number): void => {
        const end = Math.min(offset + sliceBytes, body.length);
        const written = (error?: Error | null): void => {
          if (error || response !== undefined || request.destroyed) return;
          drain(Math.min(end, bufferedMaxBytes));
          if (end < body.length) write(end);
        };
        if (end === body.length) request.end(body.subarray(offset), written);
        else request.write(body.subarray(offset, end), written);
      };
      // The time that the reader takes does not count as silence.
      async function* read(message: http.IncomingMessage): AsyncIterable<Uint8Array> {
        try {
          expectProgress();
          for await (const piece of message) {
            timer?.cancel();
            yield piece as Buffer;
            expectProgress();
          }
        } finally {
          release();
          // A server may refuse a request before it has taken the body.
          if (!request.writableEnded) request.destroy();
        }
      }
      signal?.addEventListener('abort', abort);
      request.on('error', (error) => {
        release();
        reject(error);
      });
      request.on('response', (message) => {
        response = message;
        timer?.cancel();
        resolve({ status: message.statusCode ?? 0, headers: message.headers, body: read(message) });
      });
      expectProgress();
      write(0);
    });
  }

  #begin({ method, url, headers: given, body }: HttpRequest): http.ClientRequest {
    const headers = { ...given, ...(method !== 'GET' && { 'content-length': body.length }) };
    const proxy = this.#route.proxyFor(url);
    const key = `${url.protocol}${proxy?.href}`;
    const agent = this.#agents.get(key) ?? this.#createAgent(url, proxy);
    this.#agents.set(key, agent);
    if (url.protocol === 'https:') return https.request(url, { method, headers, agent });
    if (proxy === null) return http.request(url, { method, headers, agent });
    return requestToProxy(proxy, { method, path: url.href, headers: { ...headers, host: url.host }, agent });
  }

  #createAgent(url: URL, proxy: URL | null): http.Agent {
    const { ca } = this.#route;
    // The agent's timeout closes only idle connections.
    const pool = { keepAlive: true, timeout: 15_000, maxFreeSockets: 8, ...(ca !== null && { ca: [...ca] }) };
    if (proxy !== null && url.protocol === 'https:') return new TunnelAgent(proxy, pool);
    return (proxy ?? url).protocol === 'https:' ? new https.Agent(pool) : new http.Agent(pool);
  }
}

export function timedOut(reason: string): Error {
  return Object.assign(new Error(reason), { code: 'ETIMEDOUT' });
}
