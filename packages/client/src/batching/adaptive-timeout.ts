/** The limits of the timeout, and what it is before anything was measured. */
const minMs = 50;
const maxMs = 2_000;
const firstMs = 200;
/** The timeout is so many times the usual time. */
const factor = 4;
/** How much the last batch counts in the usual time. */
const weight = 1 / 8;

/** How long a batch waits for the voters before its writes go to the leader. It follows the time that they usually take. */
export class AdaptiveTimeout {
  #usualMs: number | null = null;

  get ms(): number {
    return this.#usualMs === null ? firstMs : Math.min(Math.max(factor * this.#usualMs, minMs), maxMs);
  }

  /** Notes how long the voters took for a batch, even if it did not wait for them. A voter that hung counts little. */
  note(durationMs: number): void {
    const boundedMs = Math.min(durationMs, 2 * this.ms);
    const usualMs = this.#usualMs ?? boundedMs;
    this.#usualMs = usualMs + weight * (boundedMs - usualMs);
  }
}
