import type { Clock } from '@quorate/client';
import type { SimulatedClock } from '../host/simulated-clock.ts';

/** The clock of a simulated process, in the form that the client library takes. */
export class ClientClock implements Clock {
  readonly #clock: SimulatedClock;

  constructor(clock: SimulatedClock) {
    this.#clock = clock;
  }

  nowMs(): number {
    return this.#clock.monotonicMs();
  }

  dateMs(): number {
    return this.#clock.wallMs();
  }

  setTimer(delayMs: number, callback: () => void): () => void {
    const timer = this.#clock.setTimer(delayMs, callback);
    return () => timer.cancel();
  }

  /** Stands for `setImmediate`, by which the client collects the calls of one turn into a batch. */
  defer(callback: () => void): void {
    this.#clock.defer(callback);
  }
}
