import { type CallStatus, grpcStatus, localStatus, statusOf, statusOfFailure } from '../call-status.ts';
import { unpack } from '../compression.ts';
import type { Fields } from '../http2/header-decoder.ts';
import type { Http2Connection } from '../http2/http2-connection.ts';
import type { Http2Stream, StreamFailure, StreamUser } from '../http2/http2-stream.ts';
import { errorCode } from '../http2/protocol.ts';
import { MessageError, OnlyMessage } from '../message-reader.ts';
import { MessageStream } from '../message-stream.ts';

/** The only message of an answer, or why there is none. */
export type Answer =
  | { readonly ok: true; readonly body: Uint8Array }
  | { readonly ok: false; readonly status: CallStatus };

/** While this much waits for a server that does not read, a call takes no further message. Small ones cost more. */
const unsentMaxBytes = 1024 * 1024;
const unsentMessagesMax = 16_384;

/**
 * One gRPC call, made by `ClientConnection.call`. One request with one answer is `ask`; other calls `send`, `end` and
 * `receive`. Every call ends with a status.
 */
export class ClientCall implements StreamUser {
  readonly stream: Http2Stream;
  readonly #connection: Http2Connection;
  readonly #responseMaxBytes: number;
  /** The answer's headers, and the last that came: its trailers in the end. One without a message has them in one. */
  #headers: Fields | null = null;
  #lastFields: Fields | null = null;
  #status: CallStatus | null = null;
  /** The answer of `ask`, and who waits for it. */
  #only: OnlyMessage | null = null;
  #settle: ((answer: Answer) => void) | null = null;
  /** The answers that `receive` takes, once there are any or somebody waits for them. */
  #answers: MessageStream | null = null;

  constructor(connection: Http2Connection, responseMaxBytes: number) {
    this.#connection = connection;
    this.#responseMaxBytes = responseMaxBytes;
    this.stream = connection.newStream(this);
  }

  /** How the call ended; null while it goes on. */
  get status(): CallStatus | null {
    return this.#status;
  }

  /** The metadata that the answer began with; null until it begins. */
  get headers(): Fields | null {
    return this.#headers;
  }

  /** Sends the only message of the request, and waits for the only one of the answer. */
  ask(message: Uint8Array): Promise<Answer> {
    return new Promise((resolve) => {
      this.#settle = resolve;
      this.#only = new OnlyMessage(this.#responseMaxBytes);
      if (this.#status === null) this.#connection.sendLast(this.stream, message, false, null);
      else this.#settleWith(this.#status);
    });
  }

  /** Sends a message. If the server does not read, the call ends when 1 MiB or 16,384 messages wait for it. */
  send(message: Uint8Array): void {
    if (this.#status !== null || this.stream.isEnding) return;
    const { unsent, unsentBytes } = this.stream;
    if (unsentBytes < unsentMaxBytes && unsent.length < unsentMessagesMax)
      this.#connection.send(this.stream, message, false);
    else this.cancel(localStatus(grpcStatus.resourceExhausted, 'the server does not read what it is sent'));
  }

  /**
   * Null if a message may be sent now. Otherwise much waits, and it resolves when that is sent or the call has ended. It
   * resolves at once if the stream is not open yet.
   */
  room(): Promise<void> | null {
    return this.stream.unsentBytes < unsentMaxBytes / 2 ? null : this.#connection.sent(this.stream);
  }

  /** Tells the server that nothing more will be sent. */
  end(): void {
    if (this.#status === null && !this.stream.isEnding) this.#connection.end(this.stream, null);
  }

  /** The next message; null when none comes any more, and `status` says why. One caller at a time. */
  async receive(): Promise<Uint8Array | null> {
    try {
      const answers = this.#openAnswers();
      const message = await answers.next();
      if (message === null || !answers.isCompressed) return message;
      return await unpack(message, this.#responseMaxBytes);
    } catch (error) {
      this.#refuse(error);
      return null;
    }
  }

  /** Ends the call at once, with a status for who still asks. What was not received is dropped. */
  cancel(status: CallStatus = cancelled): void {
    if (this.#status !== null) return;
    this.#connection.reset(this.stream, errorCode.cancel);
    this.#answers?.clear();
    // Nothing was sent on a stream that has no number yet.
    this.#finish(this.stream.id === 0 ? { ...status, isUnprocessed: true } : status);
  }

  takeHeaders(fields: Fields, isLast: boolean): void {
    this.#headers ??= fields;
    this.#lastFields = fields;
    if (isLast) this.#complete();
    // A proxy explains its error to people. That is no message.
    else if (Number(fields.get(':status')) >= 300) this.cancel(statusOf(fields));
  }

  takeData(data: Buffer, isLast: boolean): void {
    if (this.#status !== null) return;
    if (this.#only === null) {
      this.#openAnswers().add(data);
    } else {
      this.#connection.use(this.stream, data.length);
      this.#addToOnly(this.#only, data);
    }
    if (isLast) this.#complete();
  }

  streamFailed(failure: StreamFailure): void {
    const status = statusOfFailure(failure);
    // A server that has begun to answer has processed the request, even if it denies that afterwards.
    this.#finish(status.isUnprocessed && this.#headers !== null ? givenUp : status);
  }

  #openAnswers(): MessageStream {
    if (this.#answers === null) {
      this.#answers = new MessageStream(this.#connection, this.stream, this.#responseMaxBytes);
      if (this.#status !== null) this.#answers.end();
    }
    return this.#answers;
  }

  /** The server has sent everything. It may have answered before it read all of the request: then it needs no more. */
  #complete(): void {
    if (this.#status !== null) return;
    if (!this.stream.isSent) this.#connection.reset(this.stream, errorCode.cancel);
    this.#finish(statusOf(this.#lastFields));
  }

  #finish(status: CallStatus): void {
    if (this.#status !== null) return;
    this.#status = status;
    this.#settleWith(status);
    this.#answers?.end();
  }

  #settleWith(status: CallStatus): void {
    const settle = this.#settle;
    if (settle === null || this.#only === null) return;
    if (status.code !== grpcStatus.ok) {
      settle({ ok: false, status });
      return;
    }
    try {
      const { message, isCompressed } = this.#only.finish();
      if (!isCompressed) {
        settle({ ok: true, body: message });
        return;
      }
      unpack(message, this.#responseMaxBytes).then(
        (body) => settle({ ok: true, body }),
        (error: unknown) => settle({ ok: false, status: this.#refuse(error) }),
      );
    } catch (error) {
      settle({ ok: false, status: this.#refuse(error) });
    }
  }

  #addToOnly(only: OnlyMessage, data: Buffer): void {
    try {
      only.add(data);
    } catch (error) {
      this.#refuse(error);
    }
  }

  /** The server has sent what is no answer, whatever it says about the call afterwards. */
  #refuse(error: unknown): CallStatus {
    if (!(error instanceof MessageError)) throw error;
    // A call that was broken off may end amid a message.
    if (error.kind !== 'too-large' && this.#status?.trailers === null) return this.#status;
    const code = error.kind === 'too-large' ? grpcStatus.resourceExhausted : grpcStatus.internal;
    const status = localStatus(code, error.message);
    this.cancel(status);
    this.#status = status;
    return status;
  }
}

const cancelled = localStatus(grpcStatus.cancelled, 'the call was cancelled');
const givenUp = localStatus(
  grpcStatus.unavailable,
  'the server gave up a request that it had begun to answer',
);
