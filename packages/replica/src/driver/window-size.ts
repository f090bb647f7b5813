import type { MonotonicMs } from '@quorate/raft';

/** The smallest window. So few bytes are no queue, so a write behind them shows the latency. */
export const windowMinBytes = 32 * 1024;
/** How long a write may take beyond twice the latency. A shorter time would leave a link with an uneven delay idle. */
const queueMaxMs = 250;
/** The throughput that is assumed before it is measured. */
const initialBytesPerMs = 1024;
/** The window grows at most by this factor in a round trip, because a link can be quick for a moment. */
const growthMax = 4;
/** A drain idles the link for about one latency. So drains without a sudden cause are this far apart. */
const drainIntervalLatencies = 100;
const drainIntervalMinMs = 2000;
/** While nothing is applied, the timeout grows up to this. It is below the usual deadline of a queued write. */
const backoffMaxMs = 2500;
/** The share of the latency that remains after a drain that measures less. A link with an uneven delay needs its peak. */
const latencyDecay = 0.75;
/**
 * The weight of other members' writes in the throughput. With 1, the queue would be as many times too long as there are
 * members. With 0, a member that began first would keep its larger share.
 */
const othersWeight = 0.25;

/** When a write entered the window, and the counters of applied bytes at that time. */
export type Mark = {
  readonly atMs: MonotonicMs;
  /** The time over which the writes ahead of it had entered. */
  readonly aheadMs: number;
  readonly appliedBytes: number;
  readonly weightedBytes: number;
};

/**
 * Sizes the `ProposalWindow` to what the cluster applies in `queueMaxMs` and twice its latency.
 *
 * A quick write lets the window grow. A slow write may have met a queue or a longer latency, and shrinking the window
 * would cure the first and lose throughput in the second. So a slow write begins a *drain*, as in TCP BBR: the window is
 * at its minimum until a write has passed with nothing ahead of it. That write shows the latency, and the drain shows the
 * throughput.
 */
export class WindowSize {
  /** See `ProposalWindow.tookMs`. */
  tookMs = 0;
  /** The size of all applied entries, and that size with `othersWeight` for the entries of other members. */
  appliedBytes = 0;
  weightedBytes = 0;
  /** The highest throughput since the last drain, and the highest that has lasted for as long as the window does. */
  #bytesPerMs = initialBytesPerMs;
  #sustainedBytesPerMs = 0;
  /** A link that a drain has idled may be quick for a moment. So until this time, only sustained throughput counts. */
  #idledUntilMs: MonotonicMs = 0;
  #latencyMs = 0;
  /** Writes that entered before this time do not change the latency. So it changes once in a round trip at most. */
  #latencyFromMs: MonotonicMs = 0;
  /** The write that began the drain. Null unless the window drains. */
  #drain: Mark | null = null;
  #nextDrainMs: MonotonicMs = 0;
  #appliedMs: MonotonicMs = 0;
  /** The pause before the latest applied batch. In a drain, the longest pause. */
  #pauseMs = 0;

  get bytes(): number {
    return this.isDraining ? windowMinBytes : Math.max(windowMinBytes, this.#bytesPerMs * this.#targetMs);
  }

  get isDraining(): boolean {
    return this.#drain !== null;
  }

  /** A longer wait means that the cluster has suddenly become slower, or has lost the write. */
  get timeoutMs(): number {
    return Math.max(2 * this.#targetMs, Math.min(3 * this.tookMs, backoffMaxMs));
  }

  /** Counts applied entries, of which `ownBytes` were in this member's window. */
  count(bytes: number, ownBytes: number, nowMs: MonotonicMs): void {
    this.#pauseMs = Math.max(this.#drain === null ? 0 : this.#pauseMs, nowMs - this.#appliedMs);
    this.#appliedMs = nowMs;
    this.appliedBytes += bytes;
    this.weightedBytes += ownBytes + othersWeight * (bytes - ownBytes);
  }

  /** Begins a drain if this write takes too long. */
  drainIfSlow(write: Mark, nowMs: MonotonicMs): void {
    const waitMaxMs = nowMs >= this.#nextDrainMs ? this.#targetMs : this.timeoutMs;
    if (this.#drain !== null || nowMs - write.atMs <= waitMaxMs) return;
    this.#drain = write;
    this.#latencyFromMs = nowMs;
  }

  /** Called with an applied write that had less than `windowMinBytes` ahead of it. */
  measureLatency(write: Mark, nowMs: MonotonicMs): void {
    if (write.atMs < this.#latencyFromMs) return;
    // The time to transfer a large write is no latency. Neither is a single stall, so the rise is limited.
    const tookMs = nowMs - write.atMs;
    const sampleMs = tookMs - (this.appliedBytes - write.appliedBytes) / this.#bytesPerMs;
    const maxMs = 2 * this.#latencyMs + queueMaxMs;
    // Outside a drain, the write may have shared its batch with many others, so the sample may be too low.
    const keptMs = this.#drain === null ? Math.min(tookMs, this.#latencyMs) : 0;
    this.#latencyMs = Math.max(latencyDecay * this.#latencyMs, keptMs, Math.min(sampleMs, maxMs));
    this.#latencyFromMs = nowMs;
    if (this.#drain === null) return;
    // If the writes before took hardly longer, they have met no queue, and show nothing about the throughput.
    if (this.tookMs < 1.5 * sampleMs) this.cancelDrain();
    else this.endDrain(nowMs);
    this.#idledUntilMs = nowMs + queueMaxMs - sampleMs;
    const intervalMs = Math.max(drainIntervalMinMs, drainIntervalLatencies * sampleMs);
    if (sampleMs <= maxMs) this.#nextDrainMs = nowMs + intervalMs;
  }

  /** Called with the last write of an applied batch. It shows only that the cluster can do at least so much. */
  measureThroughput(write: Mark, nowMs: MonotonicMs): void {
    this.tookMs = nowMs - write.atMs;
    const servedBytes = this.weightedBytes - write.weightedBytes;
    // After a stall, the writes ahead are applied all at once. So they count as no quicker than they entered.
    const spanMs = Math.max(this.tookMs, write.aheadMs);
    const targetMs = this.#targetMs;
    this.#sustainedBytesPerMs = Math.max(this.#sustainedBytesPerMs, servedBytes / Math.max(spanMs, targetMs));
    this.#bytesPerMs =
      write.atMs < this.#idledUntilMs || (this.tookMs > targetMs && servedBytes > windowMinBytes)
        ? this.#sustainedBytesPerMs
        : Math.max(this.#bytesPerMs, servedBytes / Math.max(spanMs, targetMs / growthMax));
  }

  /** Ends the drain, if there is one, and takes its throughput for the cluster's. */
  endDrain(nowMs: MonotonicMs): void {
    if (this.#drain === null) return;
    const servedBytes = this.weightedBytes - this.#drain.weightedBytes;
    const spanMs = nowMs - this.#drain.atMs;
    // One stall does not lower the throughput.
    const workedMs = Math.max(spanMs - this.#pauseMs, spanMs / growthMax);
    this.#bytesPerMs = Math.max(1, Math.min(this.#bytesPerMs, servedBytes / workedMs));
    this.#sustainedBytesPerMs = this.#bytesPerMs;
    this.#drain = null;
  }

  /** Ends the drain without a result. */
  cancelDrain(): void {
    this.#drain = null;
  }

  get #targetMs(): number {
    return 2 * this.#latencyMs + queueMaxMs;
  }
}
