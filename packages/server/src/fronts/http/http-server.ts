import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { ConnectedClients } from '@quorate/api';
import type { HttpExchange } from '@quorate/grpc';
import type { Clock, Logger } from '@quorate/replica';
import type { Front } from '../front.ts';
import { Http2Response, type HttpRequest, type HttpResponse } from '../http-messages.ts';
import type { Answer } from './answer.ts';
import { HttpConnection } from './http-connection.ts';
import { headersMaxBytes, headRefusal, parseRefusal, refusals, useOriginForm } from './request-rules.ts';

// An `import` would load the module's lazy parts, such as its WebSocket client, at each start of a member.
const { createServer } = process.getBuiltinModule('node:http');

type HttpHandler = (request: HttpRequest, response: HttpResponse) => Promise<void>;
type HttpServerOptions = {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly clients?: ConnectedClients | undefined;
};

/** The first byte of a TLS handshake. */
const tlsStart = 22;

/**
 * Serves HTTP/1.1 on connections that a listener has accepted. Node's server parses requests and writes responses.
 * `HttpConnection` decides the order of requests and enforces all timeouts.
 */
export class HttpServer implements Front {
  readonly #server: Server;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #clients: ConnectedClients | undefined;
  readonly #handle: HttpHandler;
  readonly #connections = new Map<Duplex, HttpConnection>();
  #stopping = false;

  constructor(handle: HttpHandler, options: HttpServerOptions) {
    this.#clock = options.clock;
    this.#logger = options.logger;
    this.#clients = options.clients;
    this.#handle = handle;
    const server = createServer({
      maxHeaderSize: headersMaxBytes,
      // `headRefusal` checks the Host header instead. Unlike Node, it tells the client what is wrong.
      requireHostHeader: false,
      // A program that embeds a member may have chosen the lenient parser for its own servers.
      insecureHTTPParser: false,
    });
    // Node would close idle connections by itself, and silently drop the headers beyond a count.
    server.keepAliveTimeout = 0;
    server.maxHeadersCount = 0;
    server.on('request', (_request, response) => this.#begin(response, null));
    server.on('checkExpectation', (_request, response) => this.#begin(response, refusals.expectation));
    server.on('checkContinue', (request, response) => {
      // The HttpClient of Java 17 hangs, even beyond its timeout, if a refusal comes in place of 100 Continue.
      if (request.headers['user-agent']?.startsWith('Java-http-client/') === true) response.writeContinue();
      else continueWhenRead(request, response);
      this.#begin(response, null);
    });
    server.on('connect', (_request, socket) => this.#refuse(socket, refusals.tunnel));
    server.on('clientError', (error: NodeJS.ErrnoException & { rawPacket?: Buffer }, socket) => {
      if (error.rawPacket?.[0] === tlsStart)
        this.#clients?.failures.add(socket as Socket, 'protocol', 'it uses TLS, which this port does not');
      if (error.code?.startsWith('HPE_') === true) this.#refuse(socket, parseRefusal(error));
      else socket.destroy();
    });
    this.#server = server;
  }

  /** Accepts a connection. Bytes that were read from it must have been put back (`unshift`). */
  accept(socket: Socket): void {
    const connection = new HttpConnection(socket, this.#clock);
    this.#connections.set(connection.stream, connection);
    socket.once('close', () => this.#connections.delete(connection.stream));
    this.#clients?.connect(socket, 'http', connection.stream);
    connection.start(this.#server);
  }

  /** Closes idle connections now, and busy connections after their response. */
  stop(): void {
    this.#stopping = true;
    for (const connection of this.#connections.values()) connection.stop();
  }

  /** Answers a request that has come over HTTP/2. The gRPC server owns that connection. */
  serve(exchange: HttpExchange, socket: Socket): void {
    const response = new Http2Response(exchange, socket);
    response.setHeader('date', new Date(this.#clock.wallMs()).toUTCString());
    this.answer(response);
  }

  answer(response: HttpResponse): void {
    this.#clients?.noteHttp(response.req.socket, response.req.headers['user-agent']);
    if (response.req.method === 'OPTIONS' && response.req.url === '*') {
      // `OPTIONS *` asks about the server and not about a route (RFC 9110, section 9.3.7).
      response.writeHead(200, { 'content-length': 0 });
      response.end();
      return;
    }
    this.#handle(response.req, response).catch((error: unknown) => {
      const fields = { err: error, url: response.req.url };
      this.#logger.error(fields, 'an HTTP request failed in a way that is a fault of the server');
      response.destroy();
    });
  }

  #begin(response: ServerResponse, unmet: Answer | null): void {
    const request = response.req;
    const connection = this.#connections.get(request.socket);
    const refusal = headRefusal(request) ?? unmet;
    useOriginForm(request);
    connection?.begin(response, () => {
      // The connection may have been accepted after the stop, such as at the end of its TLS handshake.
      if (this.#stopping) connection.stop();
      if (refusal === null) this.answer(response);
      else connection.refuse(refusal);
    });
  }

  #refuse(socket: Duplex, refusal: Answer): void {
    const connection = this.#connections.get(socket);
    if (connection === undefined) socket.destroy();
    else connection.refuse(refusal);
  }
}

/** Sends 100 Continue only when a route reads the body, so that a client that is refused earlier need not send it. */
function continueWhenRead(request: IncomingMessage, response: ServerResponse): void {
  const onListener = (event: string | symbol): void => {
    if (event !== 'data' && event !== 'readable') return;
    request.off('newListener', onListener);
    if (!response.headersSent) response.writeContinue();
  };
  request.on('newListener', onListener);
}
