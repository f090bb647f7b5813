import { backoffDelayMs } from '../backoff.ts';
import { setRetryTimer } from '../clock.ts';
import { cancelled, QuorateError } from '../quorate-error.ts';
import type { Settings } from '../client-options.ts';
import type { EndpointSet } from './endpoint-set.ts';

/** The backoffs and other pauses of a client's calls. They end early when the client is closed. */
export class Pauses {
  /** Set when the client begins to close. No call is retried afterwards. */
  isClosed = false;
  readonly #settings: Settings;
  readonly #endpoints: EndpointSet;
  /** Maps the function that ends each current pause to whether that pause is a backoff before a retry. */
  readonly #ends = new Map<() => void, boolean>();

  constructor(settings: Settings, endpoints: EndpointSet) {
    this.#settings = settings;
    this.#endpoints = endpoints;
  }

  /** Resolves after `delayMs`, or earlier if a signal is aborted or `endAll` is called. */
  wait(delayMs: number, ...signals: readonly (AbortSignal | undefined)[]): Promise<void> {
    return this.#wait(delayMs, signals, false);
  }

  /** Like `wait`, and `endBackoffs` ends it, too. */
  backOff(delayMs: number, signal: AbortSignal | undefined): Promise<void> {
    return this.#wait(delayMs, [signal], true);
  }

  async #wait(
    delayMs: number,
    signals: readonly (AbortSignal | undefined)[],
    isBackoff: boolean,
  ): Promise<void> {
    if (signals.some((signal) => signal?.aborted)) return;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        cancelTimer();
        for (const signal of signals) signal?.removeEventListener('abort', end);
        this.#ends.delete(end);
        resolve();
      };
      const { clock } = this.#settings;
      const cancelTimer = isBackoff ? setRetryTimer(clock, delayMs, end) : clock.setTimer(delayMs, end);
      for (const signal of signals) signal?.addEventListener('abort', end);
      this.#ends.set(end, isBackoff);
    });
  }

  /** Pauses before retry number `retry`, from 1 on. */
  before(retry: number, signal: AbortSignal): Promise<void> {
    return this.backOff(backoffDelayMs(retry, this.#settings.backoff, this.#settings.random), signal);
  }

  /**
   * Retries `work` after each outage until it succeeds, the signal is aborted or the client is closed. `work` must have
   * the same effect if it runs twice.
   */
  async throughOutages<Result>(work: () => Promise<Result>, signal: AbortSignal): Promise<Result> {
    for (let retry = 1; ; retry += 1) {
      try {
        return await work();
      } catch (error) {
        const isOutage = error instanceof QuorateError && error.isOutage;
        if (!isOutage || signal.aborted || this.isClosed) throw error;
      }
      await this.before(retry, signal);
    }
  }

  /**
   * Throws `cancelled` or `client-closed`, with the given outcome, if the signal or `close` has ended a call. `lastFailure` is the
   * error of the call's last attempt that the signal did not end. What the connection knows of its member is newer, and comes first.
   */
  throwIfEnded(
    signal: AbortSignal | undefined,
    { outcome }: Pick<QuorateError, 'outcome'>,
    lastFailure?: QuorateError,
  ): void {
    if (signal?.aborted === true) {
      const trouble = this.#endpoints.knownTrouble();
      const known = trouble && new QuorateError('unavailable', trouble.message, trouble.details);
      throw cancelled(signal, outcome, known ?? lastFailure);
    }
    if (this.isClosed)
      throw new QuorateError('client-closed', 'the client was closed during the call', { outcome });
  }

  /** Ends all backoffs early. Called when a working connection has been found. */
  endBackoffs(): void {
    for (const [end, isBackoff] of this.#ends) if (isBackoff) end();
  }

  endAll(): void {
    for (const end of this.#ends.keys()) end();
  }
}
