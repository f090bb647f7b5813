import type { Output } from '../context.ts';

const barColumns = 30;
const redrawMs = 100;

/** A progress bar on one line of a terminal. Writes nothing to other outputs. */
export class ProgressLine implements Disposable {
  readonly #output: Output;
  readonly #signal: AbortSignal | undefined;
  #lastDrawnMs = Number.NEGATIVE_INFINITY;
  #isDrawn = false;

  /** When `signal` is aborted, `update` throws its reason, which ends the work that reports its progress. */
  constructor(output: Output, signal?: AbortSignal) {
    this.#output = output;
    this.#signal = signal;
  }

  /** Shows the progress, a number from 0 to 1. May be called often: it draws at most every 100 ms. */
  update(portion: number, text: string): void {
    this.#signal?.throwIfAborted();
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
