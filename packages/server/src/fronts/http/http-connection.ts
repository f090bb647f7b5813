import type { Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Clock, Timer } from '@quorate/replica';
import { idleMaxMs, keepIdle } from '../../network/listen/idle-connections.ts';
import { isOrderedWrite } from '../pipelined-writes.ts';
import type { Answer } from './answer.ts';
import { ParserStream } from './parser-stream.ts';
import { RequestFeed } from './request-feed.ts';
import { lastResponse, refusals } from './request-rules.ts';

/** The timeout for a request's headers, from their first byte. It also limits the rest of a body after its response. */
const requestTimeoutMs = 10_000;
/** The time for which a client may go on sending after the last response. */
const lingerMs = 10_000;
/** The timeout for a response to a client that has half-closed the connection, and so may be gone. */
const halfClosedMs = 2_000;
/**
 * A client that half-closes this long or longer after its last bytes has given up. Its request must not take effect
 * later.
 */
const givenUpMs = 500;
/** The interval in which a running request is checked for a stall. */
const stallCheckMs = 60_000;
/** The connection stops reading while this many bytes of pipelined requests wait to be parsed. */
const waitingMaxBytes = 16 * 1024;
/** Parsing pauses while the unanswered requests reach this number or this total size. */
const queueMaxRequests = 256;
const queueMaxBytes = 512 * 1024;

/** These calls acquire a lock for their client, so they must not continue if the client may be gone. */
const lockingTargets = /^\/v3(beta)?\/(lock\/lock|election\/campaign)(\?|$)/;

/** A request whose headers are parsed, and whose response has not been sent. */
type Exchange = {
  readonly response: ServerResponse;
  /** Whether the request is an ordered write, which may run concurrently with other ordered writes. */
  readonly isWrite: boolean;
  /** The number of bytes that the connection had parsed before this request's body. */
  readonly offset: number;
  /** Starts the request's handler. Null once it has been called. */
  handle: (() => void) | null;
};

/** The state of the oldest request. */
type State =
  /** No byte of the next request has been parsed. */
  | { readonly kind: 'idle' }
  /** A request has begun, and its headers are incomplete. */
  | { readonly kind: 'headers' }
  /** A request has a response that is not sent yet. Its body may still arrive. */
  | { readonly kind: 'running'; readonly response: ServerResponse }
  /** The response is sent, and the rest of the request's body is dropped. */
  | { readonly kind: 'skipping'; readonly response: ServerResponse }
  /** The parser gets no more bytes. */
  | { readonly kind: 'closing' };

/**
 * One HTTP/1.1 connection. Node parses the requests and sends the responses in order, and this class decides when each
 * handler runs. Consecutive writes run concurrently, and `ProposalOrder` proposes them in request order. Any other
 * request runs alone (RFC 9112, section 9.3.2). Requests that do not fit into the queue stay unparsed, and TCP's flow
 * control holds back the rest.
 */
export class HttpConnection {
  readonly stream: ParserStream;
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #feed = new RequestFeed();
  /** The unanswered requests, oldest first. Only the last may be incomplete, or still wait for its handler to start. */
  readonly #queue: Exchange[] = [];
  #parsedBytes = 0;
  /** Whether the parser is in the middle of a request's headers. */
  #isWithinHeaders = false;
  #isAdvancing = false;
  /** A refusal that will close the connection. It waits here until the earlier responses have been sent. */
  #refusal: Answer | null = null;
  #state: State = { kind: 'idle' };
  /** The timeout of the current state. */
  #timer: Timer | null = null;
  #receivedAtMs = 0;
  #isFull = false;
  #hasClientEnded = false;
  #isStopping = false;

  constructor(socket: Socket, clock: Clock) {
    this.stream = new ParserStream(socket);
    this.#socket = socket;
    this.#clock = clock;
  }

  /** Gives `stream` to Node's server, which must report each request to `begin`. */
  start(server: Server): void {
    const socket = this.#socket;
    const { stream } = this;
    const destroy = (): void => void stream.destroy();
    server.emit('connection', stream);
    // The server's listener was added first, so the server has parsed the piece when this listener runs.
    stream.on('data', () => this.#parsed());
    // The server ends the stream after a response with `Connection: close`.
    stream.once('finish', () => this.#close());
    stream.on('error', destroy);
    socket.allowHalfOpen = true;
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('error', destroy).on('timeout', destroy);
    socket.once('end', () => this.#clientEnded());
    socket.once('close', () => this.#closed());
    this.#awaitRequest();
  }

  /**
   * Called when the parser has read a request's headers. Calls `handle` when the request may run, which may be never.
   */
  begin(response: ServerResponse, handle: () => void): void {
    if (this.#state.kind === 'closing') return;
    if (!this.#isWithinHeaders) {
      // The feed and the parser disagree about the end of the previous request.
      this.#socket.destroy();
      return;
    }
    const { req: request } = response;
    const isWrite =
      isOrderedWrite(request) && request.httpVersion === '1.1' && request.headers.expect === undefined;
    const exchange: Exchange = { response, isWrite, offset: this.#parsedBytes, handle };
    this.#isWithinHeaders = false;
    this.#feed.expectBody(Number(request.headers['content-length'] ?? 0));
    response.once('close', () => this.#responded(response));
    if (this.#queue.push(exchange) === 1) this.#run(response);
    else if (!isWrite || this.#isStopping) return;
    this.#startHandler(exchange);
  }

  /**
   * Refuses the latest request and closes the connection. Sends `answer` unless that request's response has already
   * begun. Earlier requests get their responses first.
   */
  refuse(answer: Answer): void {
    const state = this.#state;
    if (state.kind === 'closing') return;
    if (this.#queue.length > (this.#isWithinHeaders ? 0 : 1)) {
      this.#refusal ??= answer;
      return;
    }
    const hasResponse = 'response' in state && state.response.headersSent;
    const isHead = 'response' in state && state.response.req.method === 'HEAD';
    if (!hasResponse && this.stream.writable)
      this.stream.write(lastResponse(answer, this.#clock.wallMs(), isHead));
    this.#close();
  }

  /** Closes the connection now, or after the responses to its running requests. */
  stop(): void {
    this.#isStopping = true;
    if (this.#state.kind === 'running') {
      const last = this.#queue.findLast(({ handle }) => handle === null)?.response;
      if (last?.headersSent === false) last.setHeader('connection', 'close');
    } else if (this.stream.writableLength === 0) this.#socket.destroy();
  }

  #startHandler(exchange: Exchange): void {
    const { handle } = exchange;
    exchange.handle = null;
    if (!this.#socket.destroyed) handle?.();
  }

  #receive(chunk: Buffer): void {
    if (this.#state.kind === 'closing') return;
    if (this.#feed.length >= waitingMaxBytes) {
      this.#isFull = true;
      this.#socket.pause().unshift(chunk);
      return;
    }
    this.#receivedAtMs = this.#clock.monotonicMs();
    this.#feed.add(chunk);
    this.#advance();
  }

  /** Feeds the parser piece by piece, for as long as the queue has room. */
  #advance(): void {
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    while (this.#wantsBytes()) {
      const isBetweenRequests = !this.#isWithinHeaders && !this.#isWithinBody();
      if (isBetweenRequests) this.#feed.skipLineEnds();
      if (this.#feed.length === 0) {
        if (this.#hasClientEnded && !isBetweenRequests) this.refuse(refusals.cutOff);
        else if (this.#hasClientEnded && this.#state.kind === 'idle') this.#close();
        break;
      }
      const piece = this.#feed.take();
      if (isBetweenRequests) this.#isWithinHeaders = true;
      this.#parsedBytes += piece.length;
      this.stream.push(piece);
    }
    this.#isAdvancing = false;
    if (this.#isFull && this.#feed.length < waitingMaxBytes) {
      this.#isFull = false;
      this.#socket.resume();
    }
  }

  #parsed(): void {
    const state = this.#state;
    if (state.kind === 'idle' || (state.kind === 'skipping' && state.response.req.complete))
      this.#awaitRequest();
    this.#advance();
  }

  #isWithinBody(): boolean {
    return this.#state.kind === 'skipping' || this.#queue.at(-1)?.response.req.complete === false;
  }

  #wantsBytes(): boolean {
    if (this.#socket.destroyed || !this.stream.writable || this.#refusal !== null) return false;
    // The server has not taken the previous piece yet.
    if (this.stream.readableLength > 0) return false;
    const [first] = this.#queue;
    const last = this.#queue.at(-1);
    if (first === undefined || last === undefined) return true;
    if (last.handle !== null) return false;
    const { req: request, headersSent } = last.response;
    if (!request.complete) return true;
    // No request may run after a response that closes the connection, and a response that was sent early may close it.
    const mayClose = this.#isStopping || headersSent || /close/i.test(request.headers.connection ?? '');
    const hasRoom = this.#queue.length < queueMaxRequests && this.#parsedBytes - first.offset < queueMaxBytes;
    return last.isWrite && hasRoom && !mayClose;
  }

  #awaitRequest(): void {
    if (this.#isWithinHeaders)
      this.#limit({ kind: 'headers' }, requestTimeoutMs, () => this.refuse(refusals.tooSlow));
    else this.#enter({ kind: 'idle' }, keepIdle(this.#socket, this.#clock, idleMaxMs));
  }

  /**
   * Sets the timeout of a running request. A half-close looks the same whether the client has gone or, like `nc`, waits
   * for the response. So a half-closed client gets a response that is ready soon, but no stream and no lock.
   */
  #run(response: ServerResponse): void {
    const isStream = response.headersSent && !response.writableEnded;
    if (!this.#hasClientEnded) this.#checkForStall(response, null);
    else if (isStream || lockingTargets.test(response.req.url ?? '')) this.#socket.destroy();
    else {
      this.#limit({ kind: 'running', response }, halfClosedMs, () => {
        if (response.writableEnded) this.#checkForStall(response, null);
        else this.#socket.destroy();
      });
    }
  }

  /**
   * Closes the connection if no byte of a complete response was sent between two checks. The same applies to an
   * unfinished response, such as a watch, while the socket is paused, because the client's close would then go
   * unnoticed.
   */
  #checkForStall(response: ServerResponse, sentBefore: number | null): void {
    this.#limit({ kind: 'running', response }, stallCheckMs, () => {
      const sent = response.writableEnded || this.#isFull ? this.stream.sentBytes : null;
      if (sent !== null && sent === sentBefore) this.#socket.destroy();
      else this.#checkForStall(response, sent);
    });
  }

  #responded(response: ServerResponse): void {
    if (this.#state.kind !== 'running' || this.#socket.destroyed) return;
    if (this.#state.response !== response) {
      // A handler has destroyed a response that waited for its turn.
      this.#socket.destroy();
      return;
    }
    const next = this.#queue[1];
    if (!this.stream.writable || (this.#isStopping && next?.handle !== null)) {
      this.#close();
      return;
    }
    this.#queue.shift();
    if (next !== undefined) {
      this.#run(next.response);
      this.#startHandler(next);
    } else if (response.req.complete) this.#awaitRequest();
    else this.#limit({ kind: 'skipping', response }, requestTimeoutMs, () => this.#close());
    if (this.#refusal !== null) this.refuse(this.#refusal);
    // Yield to the event loop. Otherwise requests that are answered without waiting would all run in one iteration.
    if (this.#feed.length > 0) this.#clock.defer(() => this.#advance());
    else this.#advance();
  }

  #clientEnded(): void {
    this.#hasClientEnded = true;
    if (this.#state.kind === 'running') {
      const { response } = this.#state;
      const hasGivenUp = this.#clock.monotonicMs() - this.#receivedAtMs >= givenUpMs;
      if (hasGivenUp && !response.writableEnded) this.#socket.destroy();
      else this.#run(response);
    }
    this.#advance();
  }

  #closed(): void {
    this.#enter({ kind: 'closing' }, null);
    this.stream.destroy();
    // Before version 26, Node.js may emit `close` only on the response being sent. Cancel the other calls too.
    for (const { response } of this.#queue.splice(0).slice(1)) response.destroy().emit('close');
  }

  /**
   * Half-closes the connection, and discards input until the client closes its side (RFC 9112, section 9.6). Closing a
   * socket with unread bytes sends a TCP reset, and a client that is still sending would then lose the response.
   */
  #close(): void {
    const socket = this.#socket;
    const state = this.#state;
    if (state.kind === 'closing' || socket.destroyed) return;
    const isSending = this.#feed.length > 0 || this.#isWithinHeaders || this.#isWithinBody();
    this.#limit({ kind: 'closing' }, lingerMs, () => socket.destroy());
    this.#feed.clear();
    socket.resume();
    const end = (): void => {
      socket.end(() => {
        if (this.#isStopping && !isSending) socket.destroy();
      });
    };
    if (this.stream.writableFinished) end();
    else this.stream.once('finish', end).end();
  }

  #limit(state: State, timeoutMs: number, expire: () => void): void {
    this.#enter(state, this.#clock.setTimer(timeoutMs, expire));
  }

  #enter(state: State, timer: Timer | null): void {
    this.#timer?.cancel();
    this.#timer = timer;
    this.#state = state;
  }
}
