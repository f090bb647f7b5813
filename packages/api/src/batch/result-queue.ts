import type { OperationResult, ResultBatch } from '@quorate/protocol';
import { toError } from '@quorate/protocol/realms';
import type { Reservation } from '../calls/reservation.ts';
import { Wakeup } from '../calls/wakeup.ts';

/** The most bytes of responses in one message to the client. A response that exceeds this limit is sent alone. */
const messageMaxBytes = 1024 * 1024;
/**
 * The threshold for backpressure. While the queued results total at least this many bytes, the stream starts no further
 * reads. The stream also stops taking request messages from the client.
 */
const waitingMaxBytes = 4 * 1024 * 1024;
/**
 * The queue reserves memory in steps of this many bytes. The reserved amount is rounded down, so a queue with only a
 * few small results reserves nothing.
 */
const stepBytes = 64 * 1024;
/** The memory overhead of a result, in addition to its response. */
const overheadBytes = 128;

/** The results of a stream's operations that have not been sent to the client yet. */
export class ResultQueue {
  readonly #results: OperationResult[] = [];
  readonly #reservation: Reservation;
  readonly #added = new Wakeup();
  #awaitingRoom: (() => void)[] = [];
  #bytes = 0;
  #end: { readonly error: Error | null } | null = null;

  constructor(reservation: Reservation) {
    this.#reservation = reservation;
  }

  /**
   * Queues a result. Returns false, and adds nothing, if memory is exhausted. A result with a response of at most
   * `overheadBytes` is accepted even then, so that a failure can always be reported.
   */
  add(result: OperationResult): boolean {
    if (this.#end !== null) return true;
    const bytes = this.#bytes + result.response.length + overheadBytes;
    if (!this.#reserve(bytes) && result.response.length > overheadBytes) return false;
    this.#results.push(result);
    this.#bytes = bytes;
    this.#added.wake();
    return true;
  }

  get hasRoom(): boolean {
    return this.#bytes < waitingMaxBytes;
  }

  /** Resolves when fewer than `waitingMaxBytes` bytes of results are queued. */
  async room(): Promise<void> {
    while (!this.hasRoom) {
      await new Promise<void>((resolve) => {
        this.#awaitingRoom.push(resolve);
      });
    }
  }

  /** Ends the queue once the queued results are taken. Results that are added later are dropped. */
  end(): void {
    this.#end ??= { error: null };
    this.#added.wake();
  }

  /** Like `end`, but `next` throws the error after the last result. */
  fail(cause: unknown): void {
    this.#end ??= { error: toError(cause) };
    this.#added.wake();
  }

  /** Drops all results, because the consumer has gone. */
  abandon(): void {
    this.end();
    this.#results.length = 0;
    this.#taken(this.#bytes);
  }

  /**
   * Takes the results that are ready, or waits until there are some. Once the queue has ended and is empty, returns
   * null, or throws the error that was passed to `fail`.
   */
  async next(): Promise<ResultBatch | null> {
    while (this.#results.length === 0) {
      if (this.#end !== null) {
        if (this.#end.error !== null) throw this.#end.error;
        return null;
      }
      await this.#added.wait();
    }
    let count = 0;
    let bytes = 0;
    for (const { response } of this.#results) {
      if (count > 0 && bytes + response.length > messageMaxBytes) break;
      bytes += response.length;
      count += 1;
    }
    this.#taken(bytes + count * overheadBytes);
    return { results: this.#results.splice(0, count) };
  }

  #reserve(bytes: number): boolean {
    return this.#reservation.tryResize(bytes - (bytes % stepBytes));
  }

  #taken(bytes: number): void {
    this.#bytes -= bytes;
    this.#reserve(this.#bytes);
    const waiting = this.#awaitingRoom;
    this.#awaitingRoom = [];
    for (const resolve of waiting) resolve();
  }
}
