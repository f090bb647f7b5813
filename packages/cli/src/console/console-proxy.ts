import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { messageOf } from '@quorate/protocol/realms';
import { requestMember } from '@quorate/embedded/socket-requests';

const connectionsMax = 256;
/** How long a request waits for a host. The page retries by itself after that. */
const hostWaitMs = 2_000;
/** Any port will do, because an SSH tunnel may begin at another one. */
const loopbackHost = /^(?:localhost|127\.0\.0\.1|\[::1\])(?::\d+)?$/i;

/**
 * Passes HTTP from a loopback port to the socket of a shared directory. Every local user can connect to a port, so each path must
 * begin with a random token. The token is in the path because a browser would send a cookie to every port of this machine.
 */
export class ConsoleProxy implements AsyncDisposable {
  readonly #dataDir: string;
  readonly #prefix = `/${randomBytes(24).toString('hex')}/`;
  readonly #server: Server = createServer((request, response) => void this.#answer(request, response));

  /** With port 0, the system chooses a free one. Rejects with the error of the system. */
  static async open(dataDir: string, port: number): Promise<ConsoleProxy> {
    const proxy = new ConsoleProxy(dataDir);
    proxy.#server.maxConnections = connectionsMax;
    await once(proxy.#server.listen(port, '127.0.0.1'), 'listening');
    return proxy;
  }

  private constructor(dataDir: string) {
    this.#dataDir = dataDir;
  }

  /** The address of the console, with the token. */
  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}${this.#prefix}console/`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server.close(), 'close');
    this.#server.closeAllConnections();
    await closed;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const refusal = this.#findRefusal(request);
    if (refusal !== null) return refuse(response, 403, 7, refusal);
    try {
      await this.#forward(request, response);
    } catch (error) {
      // A stream that ends with the host must not look complete, so that the page opens it again.
      if (response.headersSent) response.destroy();
      else refuse(response, 503, 14, `no process hosts ${this.#dataDir} now (${messageOf(error)})`);
    }
  }

  #findRefusal({ url = '', headers: { host = '', origin } }: IncomingMessage): string | null {
    const [given, wanted] = [Buffer.from(url.slice(0, this.#prefix.length)), Buffer.from(this.#prefix)];
    if (given.length !== wanted.length || !timingSafeEqual(given, wanted))
      return 'the token is missing or wrong: open the address that "quorate console" has printed';
    if (!loopbackHost.test(host)) return 'the console answers only as 127.0.0.1 or localhost';
    return origin === undefined || origin === `http://${host}`
      ? null
      : 'pages of other origins may not call the console';
  }

  async #forward(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url = '', headers } = request;
    const path = url.slice(this.#prefix.length - 1);
    const sent = await requestMember(
      this.#dataDir,
      { method, path, headers },
      AbortSignal.timeout(hostWaitMs),
    );
    sent.on('error', () => sent.destroy());
    response.once('close', () => sent.destroy());
    // The browser may have left while this waited for a host.
    if (response.destroyed) sent.destroy();
    const [answer] = (await once(request.pipe(sent), 'response')) as [IncomingMessage];
    const { connection: _, ...passed } = answer.headers;
    // The page adds the directory to the commands that it offers.
    if (path === '/console/member.json') passed['quorate-data-dir'] = encodeURIComponent(this.#dataDir);
    response
      .writeHead(answer.statusCode ?? 502, { ...passed, 'referrer-policy': 'no-referrer' })
      .flushHeaders();
    await pipeline(answer, response);
  }
}

/** In the form of the member's own errors. `code` is that of gRPC. */
function refuse(response: ServerResponse, status: number, code: number, message: string): void {
  const headers = {
    'content-type': 'application/json',
    'x-content-type-options': 'nosniff',
    connection: 'close',
  };
  response.writeHead(status, headers).end(JSON.stringify({ error: message, message, code }));
}
