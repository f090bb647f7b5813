import type { ProcessClock } from './process-clock.ts';

/** What `setTimeout` and `setInterval` return in a simulated process. It has the methods of `NodeJS.Timeout`. */
export class SimulatedTimer implements Disposable {
  readonly #clock: ProcessClock;
  readonly #callback: () => void;
  readonly #delayMs: number;
  readonly #isRepeated: boolean;
  #cancel: () => void = () => undefined;

  constructor(clock: ProcessClock, callback: () => void, delayMs = 1, isRepeated = false) {
    this.#clock = clock;
    this.#callback = callback;
    // As in Node.js.
    this.#delayMs = delayMs >= 1 ? delayMs : 1;
    this.#isRepeated = isRepeated;
    this.refresh();
  }

  refresh(): this {
    this.close();
    this.#cancel = this.#clock.setTimer(this.#delayMs, () => {
      if (this.#isRepeated) this.refresh();
      this.#callback();
    });
    return this;
  }

  close(): this {
    this.#cancel();
    return this;
  }

  /** A simulated timer never keeps the real process running. */
  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }

  hasRef(): boolean {
    return true;
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
