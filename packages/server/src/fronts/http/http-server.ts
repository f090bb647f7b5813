import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { HttpExchange } from '@quorate/grpc/internal';
import type { Clock, Logger, Timer } from '@quorate/replica';
import type { Front } from '../front.ts';
import { Http2Response, type HttpRequest, type HttpResponse } from '../http-messages.ts';

// An import would load all that the module loads on demand, such as its WebSocket client, at each start of a member.
const { createServer } = process.getBuiltinModule('node:http');

/** The size of a request's line and headers, in bytes. */
const headersMaxBytes = 16 * 1024;
/** The time for the first request to arrive, and for each next one after the previous response, in milliseconds. */
const requestTimeoutMs = 10_000;
/** The most requests on one connection. */
const connectionRequestsMax = 1000;

type HttpHandler = (request: HttpRequest, response: HttpResponse) => Promise<void>;

/**
 * Serves HTTP/1.1 on connections that a listener has accepted. Node's server enforces its timeouts only if it listens
 * itself. So this class closes a connection that has no complete request for too long, even if it sends bytes slowly.
 */
export class HttpServer implements Front {
  readonly #server: Server;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #handle: HttpHandler;
  /** The connections without a running request, each with the timer that closes it. */
  readonly #idle = new Map<Socket, Timer>();
  #stopping = false;

  constructor(handle: HttpHandler, options: { readonly clock: Clock; readonly logger: Logger }) {
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#handle = handle;
    this.#server = createServer({ maxHeaderSize: headersMaxBytes, noDelay: true });
    this.#server.maxRequestsPerSocket = connectionRequestsMax;
    this.#server.on('request', (request: IncomingMessage, response: ServerResponse) => {
      this.#begin(request, response);
      this.answer(response);
    });
  }

  /** Accepts a connection. Bytes that were read from it must have been put back (`unshift`). */
  accept(socket: Socket): void {
    this.#wait(socket);
    socket.once('close', () => this.#stopWaiting(socket));
    this.#server.emit('connection', socket);
  }

  /** Closes idle connections now, and the others after their response. */
  stop(): void {
    this.#stopping = true;
    for (const socket of this.#idle.keys()) socket.destroy();
  }

  /** Answers a request that has come over HTTP/2. The gRPC server owns that connection. */
  serve(exchange: HttpExchange, socket: Socket): void {
    this.answer(new Http2Response(exchange, socket));
  }

  answer(response: HttpResponse): void {
    this.#handle(response.req, response).catch((error: unknown) => {
      const fields = { err: error, url: response.req.url };
      this.#logger.error(fields, 'an HTTP request failed in a way that is a fault of the server');
      response.destroy();
    });
  }

  #begin(request: IncomingMessage, response: ServerResponse): void {
    const { socket } = request;
    this.#stopWaiting(socket);
    // Node drops an unread body when the response is sent.
    response.once('close', () => {
      if (this.#stopping) socket.destroySoon();
      else if (!socket.destroyed) this.#wait(socket);
    });
  }

  #wait(socket: Socket): void {
    this.#stopWaiting(socket); // The socket has a timer already if it has pipelined requests.
    const timer = this.#clock.setTimer(requestTimeoutMs, () => socket.destroy());
    this.#idle.set(socket, timer);
  }

  #stopWaiting(socket: Socket): void {
    this.#idle.get(socket)?.cancel();
    this.#idle.delete(socket);
  }
}
