import type { Author } from '@quorate/protocol';
import type { Call, Clock } from '@quorate/replica';
import type { ApiError } from '../errors/api-error.ts';
import { CallContext, type CallTimes, type IncomingCall } from './call-context.ts';
import type { Connection } from './fair-pool.ts';
import { historyIdKey } from './history-metadata.ts';
import type { FormattedCall, WatchFormat } from './watch-format.ts';

/**
 * What a handler knows about its stream. A stream has no deadline, but each request to the replica on its behalf has
 * one.
 */
export class StreamContext {
  /**
   * Aborted when the stream is over for any reason. The handler must then return, and what it still yields is dropped.
   */
  readonly signal: AbortSignal;
  /** The user who opened the stream. Set before the handler runs. Undefined if no login is required. */
  author: Author | undefined = undefined;
  readonly #incoming: IncomingCall;
  readonly #clock: Clock;
  readonly #times: CallTimes;
  readonly #controller = new AbortController();
  #reason: ApiError | null = null;
  #operationMetadata: IncomingCall['metadata'] | null = null;

  constructor(incoming: IncomingCall, clock: Clock, times: CallTimes) {
    this.#incoming = incoming;
    this.#clock = clock;
    this.#times = times;
    this.signal = this.#controller.signal;
    if (incoming.signal.aborted) this.#controller.abort();
    else incoming.signal.addEventListener('abort', this.#abandon, { once: true });
  }

  /**
   * The error by which the server ended the stream. Null if the stream is open, or if the client or the handler ended
   * it.
   */
  get failure(): ApiError | null {
    return this.#reason;
  }

  get connection(): Connection {
    return this.#incoming.connection;
  }

  get sendsParts(): boolean {
    return this.#incoming.sendsParts === true;
  }

  get watchFormat(): WatchFormat | undefined {
    return (this.#incoming as FormattedCall).watchFormat;
  }

  get login(): Author | undefined {
    return this.#incoming.login;
  }

  metadata(name: string): string | null {
    return this.#incoming.metadata(name);
  }

  /** Creates a `Call` for one request to the replica. The request is abandoned when the stream is over. */
  call(): Call {
    const deadlineMs = this.#clock.monotonicMs() + this.#times.timeoutMaxMs;
    return { deadlineMs, signal: this.signal, caller: this.connection, author: this.author };
  }

  /**
   * Creates the context of an operation that counts as a call of its own. The client has already subtracted the
   * response's travel time from `timeoutMs`.
   */
  operation(timeoutMs: number | null, startedMs: number): CallContext {
    const metadata = (this.#operationMetadata ??=
      this.metadata(historyIdKey) === '0' ? anyTimeline : noMetadata);
    const incoming = { timeoutMs, signal: this.signal, connection: this.connection, metadata };
    const context = new CallContext(incoming, startedMs, {
      timeoutMaxMs: this.#times.timeoutMaxMs,
      answerReserveMs: 0,
    });
    context.author = this.author;
    return context;
  }

  /** Ends the stream with an error for the client. Does nothing if the stream is over. */
  fail(failure: ApiError): void {
    if (this.signal.aborted) return;
    this.#reason = failure;
    this.#controller.abort(failure);
  }

  /** Called when the handler has returned. */
  close(): void {
    this.#incoming.signal.removeEventListener('abort', this.#abandon);
    this.#controller.abort();
  }

  readonly #abandon = (): void => {
    this.#controller.abort();
  };
}

const noMetadata = (): null => null;
/**
 * Operations ask for the history id only if their stream accepts any timeline. A client that names a timeline already
 * knows the id.
 */
const anyTimeline = (name: string): string | null => (name === historyIdKey ? '0' : null);
