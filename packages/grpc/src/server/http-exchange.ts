import { Readable } from 'node:stream';
import type { Fields } from '../http2/header-decoder.ts';
import type { FieldList } from '../http2/header-encoder.ts';
import { fieldBytes } from '../http2/hpack-tables.ts';
import type { Http2Connection } from '../http2/http2-connection.ts';
import type { Http2Stream, StreamUser } from '../http2/http2-stream.ts';
import { errorCode, Http2Error } from '../http2/protocol.ts';
import type { MemoryShare } from './memory-share.ts';

/** A request that is not for gRPC, and its response. The methods do nothing once the exchange is closed. */
export interface HttpExchange {
  /** The headers of the request, including `:method` and `:path`. */
  readonly fields: Iterable<readonly [name: string, value: string]>;
  /** The client may send more as this is read. It is destroyed when the exchange closes. */
  readonly body: Readable;
  readonly isClosed: boolean;
  /** Resolves when the exchange is closed: to true if the whole response has left. */
  readonly whenClosed: Promise<boolean>;
  /** What waits until the client has room for it. */
  readonly unsentBytes: number;
  /** Sets the headers of the response, which leave with its first part: names and values in turn, `:status` first. */
  respond(fields: readonly string[]): void;
  /**
   * Sends a part of the body, and resolves when it has left or the exchange is closed. Until then it counts as memory of
   * the connection, unless the caller has reserved that. Await it before the next part, unless that is the last. A part that
   * `mayWait` is small: it does not count, and the client has any time to read it.
   */
  send(
    data: Uint8Array,
    options: { readonly isLast: boolean; readonly isReserved: boolean; readonly mayWait?: boolean },
  ): Promise<void>;
  cancel(): void;
}

/** The memory of the objects of an exchange, and of those around a piece of its body. */
const exchangeBytes = 4 * 1024;
const pieceBytes = 256;

/** A client has so many sweeps to read something of a response that is complete or has reserved memory. */
const idleSweepsMax = 6;

/** An exchange on a stream of HTTP/2. */
export class StreamExchange implements HttpExchange, StreamUser {
  readonly fields: Fields;
  readonly stream: Http2Stream;
  readonly body: Readable = new Readable({ highWaterMark: 0, read: () => this.#read() });
  isClosed = false;
  readonly #http2: Http2Connection;
  readonly #memory: MemoryShare;
  readonly #closed = Promise.withResolvers<boolean>();
  /** The bytes of memory for the headers, for `#pieces`, for what `body` got last, and for the response. */
  readonly #held = { headers: 0, pieces: 0, passed: 0, response: 0 };
  #pieces: Buffer[] = [];
  #isReading = false;
  #receivedBytes = 0;
  #unsentHeaders: FieldList | null = null;
  /** Ends the wait of `#skipBody`. */
  #stopSkipping: (() => void) | null = null;
  #hasResponded = false;
  #hasTimeLimit = false;
  #idleSweeps = 0;
  #sweptBytes = 0;

  constructor(http2: Http2Connection, memory: MemoryShare, fields: Fields) {
    this.#http2 = http2;
    this.#memory = memory;
    this.fields = fields;
    this.stream = http2.newStream(this);
  }

  get whenClosed(): Promise<boolean> {
    return this.#closed.promise;
  }

  get unsentBytes(): number {
    return this.stream.unsentBytes;
  }

  /** Returns false, and refuses the request, if there is no memory for it. */
  admit(): boolean {
    if (this.stream.isReceived) this.#checkLength();
    let bytes = exchangeBytes;
    for (const [name, value] of this.fields) bytes += fieldBytes(name, value);
    if (!this.#hold('headers', bytes)) return false;
    if (this.fields.get('expect')?.toLowerCase() === '100-continue') {
      this.#http2.respond(this.stream, [':status', '100'], false);
    }
    return true;
  }

  respond(fields: FieldList): void {
    this.#hasResponded = true;
    this.#unsentHeaders = fields;
  }

  async send(data: Uint8Array, options: Parameters<HttpExchange['send']>[1]): Promise<void> {
    const { isLast, isReserved, mayWait = false } = options;
    const headers = this.#unsentHeaders;
    this.#unsentHeaders = null;
    if (headers !== null && isLast && this.#isUploading) await this.#skipBody(data.length);
    if (this.isClosed) return;
    if (headers !== null) this.#http2.respond(this.stream, headers, false);
    this.#hasTimeLimit = isLast || isReserved;
    this.#idleSweeps = 0;
    if (data.length === 0) {
      if (isLast) this.#http2.end(this.stream, null);
    } else if (isLast) this.#http2.sendPlain(this.stream, data);
    else this.#http2.sendData(this.stream, data);
    if (this.unsentBytes === 0) return;
    // All of the data stays in memory until its last byte has left.
    if (!isReserved && !mayWait && !this.#hold('response', data.length)) return;
    await (isLast ? this.whenClosed : this.#http2.sent(this.stream));
    this.#release('response');
  }

  cancel(): void {
    if (!this.isClosed) this.#http2.reset(this.stream, errorCode.cancel);
  }

  /** Ends an exchange whose response is not read. */
  sweep(): void {
    this.#stopSkipping?.();
    const isUnread = this.#hasTimeLimit && this.unsentBytes > 0 && this.unsentBytes === this.#sweptBytes;
    this.#sweptBytes = this.unsentBytes;
    this.#idleSweeps = isUnread ? this.#idleSweeps + 1 : 0;
    if (this.#idleSweeps >= idleSweepsMax) this.cancel();
  }

  takeHeaders([first]: Fields, isLast: boolean): void {
    if (!isLast || first?.[0].startsWith(':') === true) {
      throw new Http2Error(errorCode.protocolError, 'the trailers of a request are malformed');
    }
    this.takeData(Buffer.alloc(0), true);
  }

  takeData(data: Buffer, isLast: boolean): void {
    this.#receivedBytes += data.length;
    if (isLast) this.#checkLength();
    if (this.#stopSkipping !== null) {
      this.#http2.use(this.stream, data.length);
      if (isLast) this.#stopSkipping();
      return;
    }
    if (data.length > 0) {
      if (!this.#hold('pieces', data.length + pieceBytes)) return;
      // A copy does not keep the whole packet in memory.
      this.#pieces.push(Buffer.from(data));
    }
    if (this.#isReading) this.#read();
  }

  streamFailed(): void {
    // The connection has called `close` already.
  }

  /** Nothing is left of the stream. */
  close(): void {
    this.isClosed = true;
    this.#stopSkipping?.();
    this.#pieces = [];
    for (const part of ['headers', 'pieces', 'passed', 'response'] as const) this.#release(part);
    this.body.destroy();
    this.#closed.resolve(this.stream.isSent && this.#hasResponded);
  }

  get #isUploading(): boolean {
    return !this.isClosed && !this.stream.isReceived && this.fields.get('content-length') !== undefined;
  }

  /**
   * Drops the rest of the request, until the next sweep at most. An early response would end with a reset of the stream,
   * and curl 7 reports that instead of the response.
   */
  async #skipBody(responseBytes: number): Promise<void> {
    this.body.destroy();
    for (const { length } of this.#pieces.splice(0)) this.#http2.use(this.stream, length);
    this.#release('pieces');
    if (!this.#hold('response', responseBytes)) return;
    await new Promise<void>((resolve) => {
      this.#stopSkipping = resolve;
    });
    this.#release('response');
  }

  #checkLength(): void {
    const length = this.fields.get('content-length');
    if (length === undefined || Number(length) === this.#receivedBytes) return;
    // The reader must not take what has come for the whole request.
    this.body.destroy();
    throw new Http2Error(errorCode.protocolError, 'a request does not have the length that it announces');
  }

  /** The reader has used what it got, and wants more. */
  #read(): void {
    this.#release('passed');
    this.#isReading = this.#pieces.length === 0;
    if (this.#isReading) {
      if (this.stream.isReceived) this.body.push(null);
      return;
    }
    const data = Buffer.concat(this.#pieces.splice(0));
    this.#held.passed = this.#held.pieces;
    this.#held.pieces = 0;
    this.#http2.use(this.stream, data.length);
    this.body.push(data);
  }

  /** Returns false, and ends the exchange, if there is no room for so many more bytes. */
  #hold(part: HeldPart, bytes: number): boolean {
    if (this.#memory.hold(bytes)) {
      this.#held[part] += bytes;
      return true;
    }
    if (this.#hasResponded) this.#http2.reset(this.stream, errorCode.enhanceYourCalm);
    else this.#http2.respond(this.stream, [':status', '429'], true);
    this.close();
    return false;
  }

  #release(part: HeldPart): void {
    this.#memory.release(this.#held[part]);
    this.#held[part] = 0;
  }
}

type HeldPart = 'headers' | 'pieces' | 'passed' | 'response';
