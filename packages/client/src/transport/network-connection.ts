import { performance } from 'node:perf_hooks';
import { watchService } from '@quorate/protocol';
import { backoffDelayMs, type BackoffPolicy } from '../backoff.ts';
import { setAnswerTimer, systemClock } from '../clock.ts';
import type { Endpoint } from './endpoint.ts';
import {
  type Connection,
  type ConnectResult,
  failedStream,
  type MessageStream,
  tokenKey,
  type UnaryAttempt,
  type UnaryResult,
} from './connection.ts';
import type { NetworkSettings } from './network-settings.ts';
import { Http2Connection } from './http2-connection.ts';
import { renewalPath } from './first-answer.ts';
import { RenewalBypass } from './renewal-bypass.ts';
import { type TransportFailure, unsent } from './transport-failure.ts';
import { inBackground } from '../diagnostics/call-context.ts';

/** The pauses between attempts to connect. */
const reconnectPauses: BackoffPolicy = { baseMs: 100, maxMs: 3_000 };

/**
 * The lowest size limit for a message on a watch stream. If `responseMaxBytes` is lower, a response that exceeds it
 * then ends only its own watch, and not the stream that other watches share.
 */
const watchResponseMaxBytes = 64 * 1024 * 1024;

/**
 * A connection over the network. It connects when it is first used and after it was lost. Between failed attempts it
 * pauses, first for 100 ms and later for up to 3 s.
 */
export class NetworkConnection implements Connection {
  readonly takesPutMany = true;
  readonly takesGetMany = true;
  readonly isReplaceable = true;
  readonly #settings: NetworkSettings;
  readonly #endpoint: Endpoint;
  /**
   * The open connections. New calls use the newest. A server that shuts down may still answer calls on an older one.
   */
  readonly #connections = new Set<Http2Connection>();
  readonly #renewals = new RenewalBypass(() => new Http2Connection(this.#endpoint, this.#settings));
  #newest: Http2Connection | null = null;
  /**
   * The number of failed attempts since the last successful connection. `#retryAtMs` is the earliest time for the next
   * attempt, by `performance.now()`.
   */
  #failures = 0;
  #retryAtMs = 0;
  #hasWorked = false;
  #closed = false;

  constructor(endpoint: Endpoint, settings: NetworkSettings) {
    this.#endpoint = endpoint;
    this.#settings = settings;
  }

  get isReady(): boolean {
    return this.#newest?.state === 'ready';
  }

  get spreadsCalls(): boolean {
    return this.isReady && this.#newest?.isDirect === false;
  }

  async connect(timeoutMs: number, signal: AbortSignal | undefined): Promise<ConnectResult> {
    if (this.#closed || signal?.aborted === true) return 'gave-up';
    if (this.isReady) return 'ready';
    if (this.#newest?.state !== 'connecting' && performance.now() < this.#retryAtMs) return 'failed';
    const http2 =
      this.#newest?.state === 'connecting' ? this.#newest : inBackground('connection', () => this.#open());
    const isSettled = await settlesWithin(http2.settled, timeoutMs, signal);
    if (!isSettled || this.#closed) return 'gave-up';
    return http2.state === 'ready' ? 'ready' : 'failed';
  }

  forgetFailure(): void {
    this.#retryAtMs = 0;
  }

  unary(attempt: UnaryAttempt): Promise<UnaryResult> {
    const http2 = this.#current();
    if (!(http2 instanceof Http2Connection)) return Promise.resolve({ ok: false, failure: http2 });
    const { token } = this.#settings.login;
    if (attempt.path === renewalPath) return this.#renewals.ask(http2, attempt, token);
    return http2.operations.ask(attempt, token);
  }

  openStream(path: string, requireLeader: boolean): MessageStream {
    const http2 = this.#current();
    if (!(http2 instanceof Http2Connection)) return failedStream(http2);
    const { token } = this.#settings.login;
    const fields = requireLeader ? ['hasleader', 'true'] : [];
    if (token !== null) fields.push(tokenKey, token);
    const { responseMaxBytes } = this.#settings;
    const isShared = path === watchService.methods.watch.path;
    if (isShared) fields.push('quorate-bookmarks', 'true');
    const maxBytes = isShared ? Math.max(responseMaxBytes, watchResponseMaxBytes) : responseMaxBytes;
    return http2.openStream(path, fields, maxBytes);
  }

  close(): void {
    this.#closed = true;
    for (const http2 of this.#connections) http2.destroy();
  }

  #open(): Http2Connection {
    const http2 = new Http2Connection(this.#endpoint, this.#settings, this.#hasWorked);
    this.#newest = http2;
    this.#connections.add(http2);
    void http2.settled.then(() => {
      this.#failures = http2.state === 'ready' ? 0 : this.#failures + 1;
      this.#hasWorked ||= this.#failures === 0;
      if (this.#failures === 0) return;
      const pauseMs = backoffDelayMs(this.#failures, reconnectPauses, this.#settings.random);
      this.#retryAtMs = performance.now() + pauseMs;
    });
    void http2.lost.then(() => this.#connections.delete(http2));
    return http2;
  }

  /** The connection for a new call, or the reason why there is none. */
  #current(): Http2Connection | TransportFailure {
    if (this.#closed) return unsent({ reason: 'the client was closed', code: 'unavailable' });
    const http2 = this.#newest;
    if (http2 === null) return unsent({ reason: 'no connection', code: 'unavailable' });
    return http2.state === 'ready' ? http2 : unsent(http2.problem);
  }
}

/** Resolves to true when `settled` resolves, or to false if the timeout or an aborted signal comes first. */
function settlesWithin(
  settled: Promise<void>,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  return new Promise((resolve) => {
    const finish = (isSettled: boolean): void => {
      cancelTimer();
      signal?.removeEventListener('abort', giveUp);
      resolve(isSettled);
    };
    const giveUp = (): void => finish(false);
    const cancelTimer = setAnswerTimer(systemClock, timeoutMs, giveUp);
    signal?.addEventListener('abort', giveUp);
    void settled.then(() => finish(true));
  });
}
