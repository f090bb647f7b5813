const periodMinMs = 250;
const periodMinAnswers = 4;
/** The quickest of so many periods counts, so that one stall, such as a failover, does not. */
const periodsMax = 3;

/** Measures how quickly the calls of a queue are answered. Both results are 0 until two periods have ended. */
export class Throughput {
  /** The time between two answers. */
  intervalMs = 0;
  /** The longest time that a call of the last period took after its wait. */
  serviceMs = 0;
  readonly #intervalsMs: number[] = [];
  #sinceMs: number;
  #answers = 0;
  #longestMs = 0;

  constructor(nowMs: number) {
    this.#sinceMs = nowMs;
  }

  /** Counts an answer that took `serviceMs`, or is one of so many `inFlight`. Returns whether there are new results. */
  count(nowMs: number, serviceMs: number, inFlight: number): boolean {
    this.#answers += 1;
    this.#longestMs = Math.max(this.#longestMs, serviceMs);
    const elapsedMs = nowMs - this.#sinceMs;
    if (elapsedMs < periodMinMs || this.#answers < periodMinAnswers) return false;
    if (this.#intervalsMs.push(elapsedMs / this.#answers) > periodsMax) this.#intervalsMs.shift();
    const hasResults = this.#intervalsMs.length > 1;
    if (hasResults) {
      this.intervalMs = Math.min(...this.#intervalsMs);
      // By Little's law, the product is how long a call is in flight.
      this.serviceMs = Math.max(this.#longestMs, inFlight * this.intervalMs);
    }
    [this.#sinceMs, this.#answers, this.#longestMs] = [nowMs, 0, 0];
    return hasResults;
  }
}
