import * as http from 'node:http';
import * as https from 'node:https';
import type { Clock, Timer } from './clock.ts';

export interface HttpRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  /** The exchange fails with ETIMEDOUT if it has waited this long for the server to take or send anything. */
  readonly silenceMaxMs: number;
  readonly signal: AbortSignal | undefined;
}

export interface HttpResponse {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  /** The caller must begin to read it. Leaving the loop early closes the connection. */
  readonly body: AsyncIterable<Uint8Array>;
}

const sliceBytes = 64 * 1024;

/** Sends requests over connections that it keeps for a while. They do not keep the process alive. It follows no redirect. */
export class HttpExchange {
  readonly #clock: Clock;
  readonly #transport: typeof http | typeof https;
  readonly #agent: http.Agent;

  constructor(clock: Clock, isSecure: boolean, ca: readonly string[] | null) {
    this.#clock = clock;
    this.#transport = isSecure ? https : http;
    // The agent's timeout closes only idle connections.
    const pool = { keepAlive: true, timeout: 15_000, maxFreeSockets: 8 };
    this.#agent = isSecure
      ? new https.Agent(ca === null ? pool : { ...pool, ca: [...ca] })
      : new http.Agent(pool);
  }

  send({ method, url, headers, body, silenceMaxMs, signal }: HttpRequest): Promise<HttpResponse> {
    signal?.throwIfAborted();
    return new Promise((resolve, reject) => {
      const length = method === 'GET' ? {} : { 'content-length': body.length };
      const request = this.#transport.request(url, {
        method,
        headers: { ...headers, ...length },
        agent: this.#agent,
      });
      let response: http.IncomingMessage | undefined;
      let timer: Timer | undefined;
      const fail = (error: Error): void => void (response ?? request).destroy(error);
      const abort = (): void => fail(new Error('aborted'));
      const expectProgress = (): void => {
        timer?.cancel();
        timer = this.#clock.setTimer(silenceMaxMs, () =>
          fail(timedOut(`it was silent for ${silenceMaxMs / 1000} s`)),
        );
      };
      const release = (): void => {
        timer?.cancel();
        signal?.removeEventListener('abort', abort);
      };
      const write = (offset: number): void => {
        if (response !== undefined || request.destroyed) return;
        expectProgress();
        const end = offset + sliceBytes;
        if (end >= body.length) request.end(body.subarray(offset));
        else request.write(body.subarray(offset, end), () => write(end));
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
      write(0);
    });
  }
}

export function timedOut(reason: string): Error {
  return Object.assign(new Error(reason), { code: 'ETIMEDOUT' });
}
