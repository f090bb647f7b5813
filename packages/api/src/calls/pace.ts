import type { Clock } from '@quorate/replica';

/** The longest pause in milliseconds, however long a step took. */
const restMaxMs = 50;

export type PaceOptions = {
  /**
   * The total time that steps may take before a pause, in milliseconds. Between those steps, the event loop handles
   * only the events that are ready. Default 0.
   */
  readonly burstMs?: number;
  /** The shortest pause in milliseconds. Raise it for steps that keep the disk busy as well. Default 1. */
  readonly restMinMs?: number;
};

/**
 * Divides long work into steps with pauses, so that other work gets as much time as the steps take. Without pauses, a
 * put would wait for several steps, because it passes through the event loop several times.
 */
export class Pace {
  readonly #clock: Clock;
  readonly #burstMs: number;
  readonly #restMinMs: number;
  /** The pause that is still due. Negative if other work got time in advance. */
  #owedMs = 0;

  constructor(clock: Clock, { burstMs = 0, restMinMs = 1 }: PaceOptions = {}) {
    this.#clock = clock;
    this.#burstMs = burstMs;
    this.#restMinMs = restMinMs;
  }

  /** Call and await this after each step. `startedMs` is when the step began. */
  async restAfter(startedMs: number): Promise<void> {
    const clock = this.#clock;
    const burstMs = this.#burstMs;
    const endedMs = clock.monotonicMs();
    this.#owedMs = Math.min(restMaxMs, this.#owedMs + endedMs - startedMs);
    await new Promise<void>((resolve) => {
      if (this.#owedMs < burstMs) clock.defer(resolve);
      else clock.setTimer(Math.max(this.#restMinMs, this.#owedMs), resolve);
    });
    this.#owedMs = Math.max(-burstMs, this.#owedMs - (clock.monotonicMs() - endedMs));
  }
}
