const firstBytes = 1024 * 1024;
const laterMinBytes = 2 * firstBytes;
/** A change of segments costs a few flushes, so a segment should last this long. */
const lifeMs = 4_000;

/** Chooses the sizes of a log's segments by the present rate of writes, so that a quiet log stays small at any age. */
export class SegmentSizes {
  readonly #maxBytes: number;
  readonly #clock: { monotonicMs(): number } | undefined;
  #last = { sequence: 0, bytes: 0, chosenMs: 0 };

  /** Without a clock, each segment is twice as large as the one before. */
  constructor(maxBytes: number, clock?: { monotonicMs(): number }) {
    this.#maxBytes = maxBytes;
    this.#clock = clock;
  }

  /**
   * The size of the next segment in bytes. Repeated calls for a segment return the same size, because its file is
   * prepared early.
   */
  of(sequence: number): number {
    const last = this.#last;
    if (sequence === last.sequence) return last.bytes;
    const chosenMs = this.#clock?.monotonicMs() ?? 0;
    const factor = lifeMs / Math.max(chosenMs - last.chosenMs, lifeMs / 2);
    const wantedBytes = sequence === 1 ? firstBytes : Math.max(laterMinBytes, Math.ceil(last.bytes * factor));
    this.#last = { sequence, bytes: Math.min(this.#maxBytes, wantedBytes), chosenMs };
    return this.#last.bytes;
  }
}
