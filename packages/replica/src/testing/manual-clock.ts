import assert from 'node:assert/strict';
import type { Clock, Timer } from '../ports.ts';

/** The origins differ from each other and from 0, because a member must not rely on either. */
const monotonicOriginMs = 5_000_000;
const wallOriginMs = 1_767_225_600_000;

/** How far `until` advances between two checks of the condition. */
const stepMs = 10;

/** The most rounds that `settling` waits. No test needs nearly as many. */
const pausesMax = 20_000;

/** A clock that stands still until a test moves it. Members of one cluster share one. */
export class ManualClock implements Clock {
  #elapsedMs = 0;
  readonly #timers = new Set<{ readonly dueMs: number; readonly callback: () => void }>();
  #deferred = 0;

  /** How far tests have moved the clock. */
  get elapsedMs(): number {
    return this.#elapsedMs;
  }

  monotonicMs(): number {
    return monotonicOriginMs + this.#elapsedMs;
  }

  wallMs(): number {
    return wallOriginMs + this.#elapsedMs;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const timer = { dueMs: this.#elapsedMs + delayMs, callback };
    this.#timers.add(timer);
    return { cancel: () => void this.#timers.delete(timer) };
  }

  defer(callback: () => void): void {
    this.#deferred += 1;
    setImmediate(() => {
      this.#deferred -= 1;
      callback();
    });
  }

  /** Timers that have neither fired nor been cancelled: a test that ends with some has found a leak. */
  get pendingTimers(): number {
    return this.#timers.size;
  }

  /** Advances by `ms`, from timer to timer, and lets the work that each timer starts settle. */
  async advance(ms: number): Promise<void> {
    const endMs = this.#elapsedMs + ms;
    await this.settle();
    for (;;) {
      const nextMs = Math.min(endMs, ...Array.from(this.#timers, (timer) => timer.dueMs));
      this.#elapsedMs = Math.max(this.#elapsedMs, nextMs);
      for (const timer of this.#timers) {
        if (timer.dueMs <= this.#elapsedMs && this.#timers.delete(timer)) timer.callback();
      }
      await this.settle();
      if (this.#elapsedMs >= endMs) return;
    }
  }

  /** Moves on by `ms` and lets nothing happen, as if the process were blocked. Overdue timers fire at the next `advance`. */
  block(ms: number): void {
    this.#elapsedMs += ms;
  }

  /**
   * Moves on by `ms` in one step, and fires the timers that are then due. Timers that their callbacks set wait for the
   * next move.
   */
  jump(ms: number): void {
    this.block(ms);
    for (const timer of [...this.#timers].filter(({ dueMs }) => dueMs <= this.#elapsedMs)) {
      if (this.#timers.delete(timer)) timer.callback();
    }
  }

  /** Advances until the condition holds. Fails after `withinMs`. */
  async until(condition: () => boolean, withinMs = 5_000): Promise<void> {
    const endMs = this.#elapsedMs + withinMs;
    while (!condition()) {
      assert(this.#elapsedMs < endMs, `${String(condition)} within ${withinMs} ms`);
      await this.advance(stepMs);
    }
  }

  /** Advances until the promise settles, and returns its result. */
  async finish<Result>(work: Promise<Result>): Promise<Result> {
    const state = watch(work);
    await this.settle();
    await this.until(() => state.isOver);
    return work;
  }

  /** Advances until the promise settles. Returns `done`, or the code of the error. */
  async outcome(work: Promise<unknown>): Promise<string> {
    return this.finish(
      work.then(
        () => 'done',
        (error: unknown) => String(error instanceof Error && 'code' in error ? error.code : error),
      ),
    );
  }

  /** Awaits work that yields to the event loop but needs no timer. Rejects if the work does not finish that way. */
  async settling<Result>(work: Promise<Result>): Promise<Result> {
    const state = watch(work);
    for (let pauses = 0; !state.isOver; pauses += 1) {
      assert(pauses < pausesMax, 'it is over without the clock being moved');
      await this.settle();
    }
    return work;
  }

  /** Waits until all deferred callbacks have run, including those that they defer. */
  async settle(): Promise<void> {
    do {
      // Twice: the simulated disk answers through chains of promises.
      await new Promise((resolve) => setImmediate(resolve));
      await new Promise((resolve) => setImmediate(resolve));
    } while (this.#deferred > 0);
  }
}

function watch(work: Promise<unknown>): { readonly isOver: boolean } {
  const state = { isOver: false };
  const end = (): void => {
    state.isOver = true;
  };
  work.then(end, end);
  return state;
}
