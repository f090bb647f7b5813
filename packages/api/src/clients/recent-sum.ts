const partsPerWindow = 12;

/** The sum of the amounts in a sliding window of time. The start of the window is exact to a twelfth of its length. */
export class RecentSum {
  readonly #partMs: number;
  /** The newest last. */
  #parts: Array<{ readonly startMs: number; sum: number }> = [];

  constructor(windowMs: number) {
    this.#partMs = windowMs / partsPerWindow;
  }

  add(nowMs: number, amount: number): void {
    const last = this.#parts.at(-1);
    if (last !== undefined && nowMs < last.startMs + this.#partMs) last.sum += amount;
    else this.#parts = [...this.#parts.slice(-partsPerWindow), { startMs: nowMs, sum: amount }];
  }

  read(nowMs: number): number {
    // A part counts while its middle is in the window.
    const earliestMs = nowMs - (partsPerWindow + 0.5) * this.#partMs;
    return this.#parts.reduce((total, { startMs, sum }) => (startMs > earliestMs ? total + sum : total), 0);
  }
}
