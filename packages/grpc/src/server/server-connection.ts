import type { Duplex } from 'node:stream';
import type { Fields } from '../http2/header-decoder.ts';
import { type ConnectionUser, Http2Connection, type RequestHandler } from '../http2/http2-connection.ts';
import type { Http2Stream } from '../http2/http2-stream.ts';
import { errorCode, Http2Error, settingId } from '../http2/protocol.ts';
import { type HttpExchange, StreamExchange } from './http-exchange.ts';
import { type MemoryPool, MemoryShare } from './memory-share.ts';
import { type CallConnection, type CallHandler, noRoom, ServerCall } from './server-call.ts';

export { MessageError } from '../message-reader.ts';
export { parseGrpcTimeout } from './grpc-timeout.ts';
export { type CallHandler, okStatus, RequestError, ServerCall, type ServerStatus } from './server-call.ts';

export type ServerConnectionOptions = {
  readonly handler: CallHandler;
  /** The largest message of a request, in bytes. */
  readonly messageMaxBytes: number;
  /** The most calls at a time. Further ones wait at the client. */
  readonly callsMax: number;
  readonly memory: MemoryPool;
  /** A client that is silent for so many sweeps is asked for a sign of life. */
  readonly silentSweepsMax: number;
  /** @internal Handles the requests that are not for gRPC, which count as calls. Without it they get the status 415. */
  readonly serveHttp?: ((exchange: HttpExchange) => void) | undefined;
};

/** So many sweeps later a connection ends whose client has not greeted, or has given no sign of life. */
const answerSweepsMax = 2;

/** The server's end of a connection to a gRPC client, over any duplex stream. */
export class ServerConnection implements ConnectionUser, RequestHandler, CallConnection {
  readonly remoteAddress: string | undefined;
  readonly memory: MemoryShare;
  readonly messageMaxBytes: number;
  readonly handler: CallHandler;
  readonly #http2: Http2Connection;
  readonly #options: ServerConnectionOptions;
  readonly #closed = Promise.withResolvers<void>();
  #isLeaving = false;
  /** How many sweeps there have been since the last frame, which was number `frameCount`. */
  #silentSweeps = 0;
  #frameCount = 0;

  constructor(
    duplex: Duplex & { readonly remoteAddress?: string | undefined },
    options: ServerConnectionOptions,
  ) {
    this.remoteAddress = duplex.remoteAddress;
    this.#options = options;
    this.messageMaxBytes = options.messageMaxBytes;
    this.handler = options.handler;
    this.memory = new MemoryShare(options.memory, this);
    this.#http2 = new Http2Connection(duplex, this, this, [
      [settingId.maxConcurrentStreams, options.callsMax],
      [settingId.isOrigin, 1],
    ]);
  }

  /** Resolves when nothing is left of the connection. */
  get whenClosed(): Promise<void> {
    return this.#closed.promise;
  }

  /** Takes no further calls, and closes the connection when the last one has ended. */
  leave(): void {
    if (this.#isLeaving) return;
    this.#isLeaving = true;
    this.#http2.sendGoAway();
    this.#finishIfDone();
  }

  /**
   * Ends what takes too long: requests that do not arrive, answers that are not read, and connections whose clients are
   * gone. To be called every ten seconds.
   */
  sweep(): void {
    for (const { user } of this.#http2.streams.values()) {
      if (user instanceof ServerCall || user instanceof StreamExchange) user.sweep();
    }
    const { frameCount, hasPeerSettings } = this.#http2;
    this.#silentSweeps = frameCount === this.#frameCount ? this.#silentSweeps + 1 : 0;
    this.#frameCount = frameCount;
    const allowedSweeps = hasPeerSettings ? this.#options.silentSweepsMax : 0;
    if (this.#silentSweeps >= allowedSweeps + answerSweepsMax) this.#http2.destroy();
    else if (hasPeerSettings && this.#silentSweeps === allowedSweeps) void this.#http2.ping();
  }

  takeRequest(streamId: number, fields: Fields, isLast: boolean): void {
    for (const name of [':method', ':scheme', ':path']) {
      if ((fields.get(name) ?? '') === '') {
        throw new Http2Error(errorCode.protocolError, `a request has no ${name}`);
      }
    }
    if (this.#isLeaving || this.#http2.streams.size >= this.#options.callsMax) {
      this.#http2.refuse(streamId);
      return;
    }
    const call = new ServerCall(this, this.#http2, fields);
    const serveHttp = call.isGrpc ? undefined : this.#options.serveHttp;
    if (serveHttp !== undefined) {
      const exchange = new StreamExchange(this.#http2, this.memory, fields);
      this.#http2.accept(exchange.stream, streamId, isLast);
      if (exchange.admit()) serveHttp(exchange);
      return;
    }
    this.#http2.accept(call.stream, streamId, isLast);
    // Nobody makes an answer for which there is no room.
    if (this.memory.isExhausted) this.handler.refuseCall(call, noRoom());
    else if (call.isGrpc) this.handler.handleCall(call);
    if (isLast) call.takeEnd();
  }

  streamClosed({ user }: Http2Stream): void {
    if (user instanceof ServerCall || user instanceof StreamExchange) user.close();
    this.#finishIfDone();
  }

  closed(): void {
    this.#closed.resolve();
  }

  settingsReceived(): void {
    // What clients allow concerns only their answers, and the connection minds it.
  }

  peerLeaves(): void {
    // The client opens no more streams. It closes the connection when it has its answers.
  }

  drained(): void {
    // Calls wait for their own data.
  }

  #finishIfDone(): void {
    if (this.#isLeaving && this.#http2.streams.size === 0) this.#http2.finish();
  }
}
