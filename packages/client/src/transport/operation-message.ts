import { type Operation, OperationBatch, OperationMethod, type SessionStamp } from '@quorate/protocol';
import { answerMarginMs } from './answer-margin.ts';
import type { OperationAttempt } from './connection.ts';

/**
 * The most operations in a message. One message with all calls of a client would prevent pipelining: client, leader and
 * followers would take turns instead of working in parallel.
 */
export const operationsMax = 256;
/**
 * The most bytes of requests in a message. With its envelope, the message stays within the 512 KiB that every member
 * accepts.
 */
export const requestsMaxBytes = 480 * 1024;
const sequenceMaxBytes = 8;

const noStamp: Partial<SessionStamp> = {};

/** Collects the operations of one message. */
export class OperationMessage {
  readonly #operations: Operation[] = [];
  #bytes = 0;
  /** The shortest timeout of the operations in the message. */
  #timeoutMs = Infinity;
  #longestMs = 0;
  #session = 0n;
  #firstIncomplete = 0;

  get isEmpty(): boolean {
    return this.#operations.length === 0;
  }

  takes({ body, session: stamp, timeoutMs, operation }: OperationAttempt): boolean {
    if (this.isEmpty) return true;
    // A PUT_MANY starts a new message, because it would overtake earlier writes in the same message.
    if (operation === OperationMethod.PUT_MANY) return false;
    const isFull = this.#operations.length >= operationsMax || this.#bytes + body.length > requestsMaxBytes;
    const isOfOtherSession = stamp !== null && this.#session !== 0n && stamp.session !== this.#session;
    // The server applies the shortest timeout to all operations of a message. A write that times out early is retried,
    // and then takes a second entry in the log. So only similar timeouts share a message.
    const hasOtherTime = timeoutMs > 2 * this.#timeoutMs || timeoutMs < this.#longestMs / 2;
    return !isFull && !isOfOtherSession && !hasOtherTime;
  }

  add(id: number, { body: request, session: stamp, timeoutMs, operation: method }: OperationAttempt): void {
    const { sequence = 0, nonce = 0, predecessors } = stamp ?? noStamp;
    this.#operations.push({ id, method, request, sequence, nonce, predecessors });
    this.#bytes += request.length + sequenceMaxBytes * (predecessors?.sequences.length ?? 0);
    this.#timeoutMs = Math.min(this.#timeoutMs, timeoutMs);
    this.#longestMs = Math.max(this.#longestMs, timeoutMs);
    if (stamp !== null) ({ session: this.#session, firstIncomplete: this.#firstIncomplete } = stamp);
  }

  /** Returns an encoded `OperationBatch`. */
  encode(responseMaxBytes: number): Uint8Array {
    return OperationBatch.encode({
      operations: this.#operations,
      timeoutMs: Math.max(1, Math.floor(this.#timeoutMs - answerMarginMs(this.#timeoutMs))),
      session: this.#session,
      firstIncomplete: this.#firstIncomplete,
      responseMaxBytes,
    }).finish();
  }
}
