import { BucketError } from '@quorate/backup';
import { isError } from '@quorate/protocol/realms';
import type { MonotonicMs } from '@quorate/raft';
import type { Clock } from '../ports.ts';

/** One try of a job. */
export interface Attempt {
  readonly signal: AbortSignal;
  /** Reports progress, which restarts the stall timeout. Throws if the attempt was aborted. */
  progressed(): void;
}

export type JobOptions = {
  readonly clock: Clock;
  /**
   * An attempt without progress for so long is aborted. Each such attempt in a row doubles the timeout, in case the
   * bucket is only slow.
   */
  readonly stallMs: number;
  readonly retryMaxMs: number;
  readonly failed: (error: Error, isFirst: boolean) => void;
};

const doublingsMax = 5;
const cancelled = new Error('the work was cancelled');

/** Background work, one attempt at a time, with growing pauses after failures. No failure of it stops the member. */
export class Job {
  /** Why the last attempt has failed, or null. */
  error: Error | null = null;
  readonly #options: JobOptions;
  #running: { readonly controller: AbortController; readonly done: Promise<void> } | null = null;
  #progressMs: MonotonicMs = 0;
  #retryAtMs: MonotonicMs = 0;
  #failures = 0;
  #stalls = 0;

  constructor(options: JobOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#running !== null;
  }

  /** Whether an attempt may start. Call it regularly, because it also aborts a stalled attempt. */
  poll(nowMs: MonotonicMs): boolean {
    if (this.#running === null) return nowMs >= this.#retryAtMs;
    const { controller } = this.#running;
    const limitMs = this.#options.stallMs * 2 ** Math.min(this.#stalls, doublingsMax);
    if (nowMs - this.#progressMs > limitMs && !controller.signal.aborted) {
      this.#stalls += 1;
      controller.abort(new BucketError('unavailable', `there was no progress for ${limitMs / 1000} s`));
    }
    return false;
  }

  start(work: (attempt: Attempt) => Promise<void>): void {
    const controller = new AbortController();
    const { signal } = controller;
    const progressed = (): void => {
      signal.throwIfAborted();
      this.#progressMs = this.#options.clock.monotonicMs();
    };
    progressed();
    const done = work({ signal, progressed }).then(
      () => this.#ended(null),
      (error: unknown) => this.#ended(signal.aborted ? signal.reason : error),
    );
    this.#running = { controller, done };
  }

  /** Ends the pause after a failure. */
  retryNow(): void {
    this.#retryAtMs = 0;
  }

  /** Aborts the attempt, and forgets the failures. */
  cancel(): void {
    this.#running?.controller.abort(cancelled);
    this.error = null;
    this.#failures = 0;
    this.#stalls = 0;
    this.#retryAtMs = 0;
  }

  /** Resolves when the present attempt has ended. Never rejects. */
  async idle(): Promise<void> {
    await this.#running?.done;
  }

  #ended(cause: unknown): void {
    this.#running = null;
    if (cause === null || cause === cancelled) return this.cancel();
    const { clock, retryMaxMs, failed } = this.#options;
    this.error = isError(cause) ? cause : new Error('the work has failed', { cause });
    this.#retryAtMs = clock.monotonicMs() + retryMaxMs / 2 ** Math.max(0, doublingsMax - this.#failures);
    this.#failures += 1;
    failed(this.error, this.#failures === 1);
  }
}

/** Passes on the items, each of which counts as progress. */
export async function* withProgress<Item>(
  items: AsyncIterable<Item>,
  attempt: Attempt,
): AsyncGenerator<Item, void> {
  for await (const item of items) {
    attempt.progressed();
    yield item;
  }
}

/** Resolves after `ms`, or when `work` has ended if that is sooner. `work` must not reject. */
export async function waitAtMost(clock: Clock, ms: number, work?: Promise<unknown>): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const timer = clock.setTimer(ms, resolve);
  await Promise.race([promise, work ?? promise]);
  timer.cancel();
}
