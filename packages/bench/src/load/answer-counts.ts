/** So long that no run is longer. The system gives memory only to the part that is used. */
const maxMs = 4 * 3_600_000;

/** A time without an answer. Times are in milliseconds of `PreciseClock`. */
export type Gap = { readonly startMs: number; readonly lengthMs: number };

/** Counts answered requests by the millisecond. All threads of the process write to the same memory. */
export class AnswerCounts {
  readonly startMs: number;
  /** The memory, to share the timeline with another thread. */
  readonly buffer: SharedArrayBuffer;
  readonly #counts: Uint32Array;

  constructor(startMs: number, buffer = new SharedArrayBuffer(maxMs * 4)) {
    this.startMs = startMs;
    this.buffer = buffer;
    this.#counts = new Uint32Array(buffer);
  }

  /** Counts an answer. Later than four hours after the start, it counts nothing. */
  record(nowMs: number): void {
    const position = Math.floor(nowMs - this.startMs);
    if (position >= 0 && position < this.#counts.length) Atomics.add(this.#counts, position, 1);
  }

  /** The number of answers in each interval between two times, in whole milliseconds. The last may be cut short. */
  counts(fromMs: number, toMs: number, intervalMs: number): number[] {
    const answers = this.#between(fromMs, toMs);
    return Array.from({ length: Math.ceil(answers.length / intervalMs) }, (_, index) =>
      sum(answers.subarray(index * intervalMs, (index + 1) * intervalMs)),
    );
  }

  total(fromMs: number, toMs: number): number {
    return sum(this.#between(fromMs, toMs));
  }

  /** The longest time without an answer between two times. `lengthMs` is exact to a millisecond. */
  longestGap(fromMs: number, toMs: number): Gap {
    let longest: Gap = { startMs: fromMs, lengthMs: 0 };
    let lastMs = fromMs;
    const notice = (nowMs: number): void => {
      if (nowMs - lastMs > longest.lengthMs) longest = { startMs: lastMs, lengthMs: nowMs - lastMs };
      lastMs = nowMs;
    };
    for (const [index, count] of this.#between(fromMs, toMs).entries()) {
      if (count > 0) notice(fromMs + index);
    }
    notice(toMs);
    return longest;
  }

  #between(fromMs: number, toMs: number): Uint32Array {
    const position = (ms: number): number => Math.max(0, Math.round(ms - this.startMs));
    return this.#counts.subarray(position(fromMs), position(toMs));
  }
}

function sum(counts: Uint32Array): number {
  return counts.reduce((total, count) => total + count, 0);
}
