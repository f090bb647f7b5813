/** The bounds of the timeout, and its value before the first measurement. */
const minMs = 50;
const maxMs = 2_000;
const firstMs = 200;
/** The timeout is this multiple of the average latency. */
const factor = 4;
/** The weight of the latest batch in the moving average. */
const weight = 1 / 8;

/** How long a batch waits for the voters before its writes go to the leader. Adapts to the voters' average latency. */
export class AdaptiveTimeout {
  #usualMs: number | null = null;

  get ms(): number {
    return this.#usualMs === null ? firstMs : Math.min(Math.max(factor * this.#usualMs, minMs), maxMs);
  }

  /**
   * Records the voters' latency for a batch, even one that stopped waiting. The sample is capped, so a hung voter
   * counts little.
   */
  note(durationMs: number): void {
    const boundedMs = Math.min(durationMs, 2 * this.ms);
    const usualMs = this.#usualMs ?? boundedMs;
    this.#usualMs = usualMs + weight * (boundedMs - usualMs);
  }
}
