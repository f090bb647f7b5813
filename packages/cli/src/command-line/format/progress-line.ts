import type { Output } from '../context.ts';

const barColumns = 30;
const redrawMs = 100;

/** A progress bar on one line of a terminal. Writes nothing to other outputs. */
export class ProgressLine implements Disposable {
  readonly #output: Output;
  #lastDrawnMs = Number.NEGATIVE_INFINITY;
  #isDrawn = false;

  constructor(output: Output) {
    this.#output = output;
  }

  /** Shows the progress, a number from 0 to 1. May be called often: it draws at most every 100 ms. */
  update(portion: number, text: string): void {
    const nowMs = performance.now();
    if (this.#output.isTTY !== true || nowMs - this.#lastDrawnMs < redrawMs) return;
    this.#lastDrawnMs = nowMs;
    this.#isDrawn = true;
    const filled = Math.round(Math.max(0, Math.min(1, portion)) * barColumns);
    const line = `[${'#'.repeat(filled)}${'-'.repeat(barColumns - filled)}] ${text}`;
    this.#output.write(`\r${line.slice(0, (this.#output.columns ?? 80) - 1)}\u001b[K`);
  }

  /** Erases the line. */
  clear(): void {
    if (!this.#isDrawn) return;
    this.#isDrawn = false;
    this.#output.write('\r\u001b[2K');
  }

  [Symbol.dispose](): void {
    this.clear();
  }
}
