import type { Clock } from '../clock.ts';

/** The pauses of a client's calls, which end early when it is closed. */
export class Pauses {
  readonly #clock: Clock;
  /** A function for each current pause, which ends it. */
  readonly #ends = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves after `delayMs`, or earlier if the signal is aborted or `endAll` is called. */
  async wait(delayMs: number, signal: AbortSignal | undefined): Promise<void> {
    if (signal?.aborted === true) return;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        cancelTimer();
        signal?.removeEventListener('abort', end);
        this.#ends.delete(end);
        resolve();
      };
      const cancelTimer = this.#clock.setTimer(delayMs, end);
      signal?.addEventListener('abort', end);
      this.#ends.add(end);
    });
  }

  endAll(): void {
    for (const end of this.#ends) end();
  }
}
