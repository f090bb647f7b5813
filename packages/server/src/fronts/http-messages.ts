import { EventEmitter } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import type { HttpExchange } from '@quorate/grpc';

type ResponseHeaders = Readonly<Record<string, string | number>>;

/** The part of Node's request that the routes use. With this type, the same routes serve HTTP/1.1 and HTTP/2. */
export type HttpRequest = Readable &
  Pick<IncomingMessage, 'method' | 'url' | 'headers' | 'socket' | 'httpVersionMajor'> &
  Partial<Pick<IncomingMessage, 'complete'>>;

/** The part of Node's response that the routes use. */
export interface HttpResponse {
  readonly req: HttpRequest;
  readonly destroyed: boolean;
  readonly headersSent: boolean;
  readonly writableEnded: boolean;
  readonly writableFinished: boolean;
  readonly writableNeedDrain: boolean;
  /** Whether the route has reserved memory for its next write. If so, HTTP/2 does not count those bytes again. */
  isReserved?: boolean;
  setHeader(name: string, value: string): void;
  writeHead(status: number, headers: ResponseHeaders): void;
  /**
   * A caller that passes `written` waits for it before the next write. It buffers so little that the write is not
   * charged to the memory pool.
   */
  write(data: string | Uint8Array, written?: () => void): void;
  end(body?: string | Uint8Array): void;
  destroy(): void;
  once(event: 'drain' | 'close', listener: () => void): this;
  off(event: 'drain' | 'close', listener: () => void): this;
}

/** Adapts an HTTP/2 exchange to the shape of Node's response, with the request as `req`. */
export class Http2Response extends EventEmitter implements HttpResponse {
  readonly req: HttpRequest;
  headersSent = false;
  writableEnded = false;
  writableFinished = false;
  isReserved = false;
  readonly #exchange: HttpExchange;
  readonly #headers: Record<string, string> = {};

  constructor(exchange: HttpExchange, socket: Socket) {
    super();
    this.#exchange = exchange;
    this.req = requestOf(exchange, socket);
    void exchange.whenClosed.then((isSent) => {
      this.writableFinished = isSent;
      this.emit('close');
    });
  }

  get destroyed(): boolean {
    return this.#exchange.isClosed;
  }

  get writableNeedDrain(): boolean {
    return this.#exchange.unsentBytes > 0;
  }

  setHeader(name: string, value: string): void {
    this.#headers[name] = value;
  }

  writeHead(status: number, headers: ResponseHeaders): void {
    this.headersSent = true;
    const fields = Object.entries({ ':status': status, ...this.#headers, ...headers });
    this.#exchange.respond(fields.flat().map(String));
  }

  write(data: string | Uint8Array, written?: () => void): void {
    const bytes = typeof data === 'string' ? Buffer.from(data) : data;
    const sent = this.#exchange.send(bytes, {
      isLast: false,
      isReserved: this.isReserved,
      mayWait: written !== undefined,
    });
    if (written !== undefined) void sent.then(written);
    else if (this.writableNeedDrain) void sent.then(() => this.emit('drain'));
  }

  end(body: string | Uint8Array = ''): void {
    this.writableEnded = true;
    const content = this.req.method === 'HEAD' ? '' : body;
    const data = typeof content === 'string' ? Buffer.from(content) : content;
    void this.#exchange.send(data, { isLast: true, isReserved: this.isReserved });
  }

  destroy(): void {
    this.#exchange.cancel();
  }
}

/**
 * The request carries the socket and not the gRPC connection, so a client certificate does not authenticate the
 * request.
 */
function requestOf({ fields, body }: HttpExchange, socket: Socket): HttpRequest {
  const all = new Map<string, string>();
  for (const [name, value] of fields) all.set(name, all.has(name) ? `${all.get(name)}, ${value}` : value);
  const headers = { ...Object.fromEntries(all), host: all.get(':authority') ?? all.get('host') };
  const line = { method: all.get(':method'), url: all.get(':path'), httpVersionMajor: 2 };
  return Object.assign(body, { ...line, headers, socket });
}
