/** A request. Its latency is Infinity if it failed. */
export type Sample = { readonly startMs: number; readonly latencyMs: number };

/** What a fault did to the latency. A median is null if there was no request, or if half of them failed. */
export type Recovery = {
  readonly medianBeforeMs: number | null;
  /** Of the requests that began in the last second of the fault. */
  readonly medianAfterMs: number | null;
  /** The time from the fault until the median is at most twice the old one, and stays so. Null if that did not happen. */
  readonly backAfterMs: number | null;
};

const windowMs = 1_000;

/**
 * Judges requests, in the order of their start, around a fault that lasted from `faultMs` to `endMs`. The median is back
 * with the first quick request from which both the next second and the whole rest have a quick median.
 */
export function recoveryOf(samples: readonly Sample[], faultMs: number, endMs: number): Recovery {
  const median = (fromMs: number, toMs: number): number => {
    const latencies = samples
      .filter(({ startMs }) => startMs >= fromMs && startMs < toMs)
      .map(({ latencyMs }) => latencyMs)
      .sort((one, other) => one - other);
    return latencies[Math.floor(latencies.length / 2)] ?? Number.POSITIVE_INFINITY;
  };
  const medianBeforeMs = rounded(median(Number.NEGATIVE_INFINITY, faultMs));
  const quickMs = 2 * (medianBeforeMs ?? 0);
  const back = samples.find(
    ({ startMs, latencyMs }) =>
      startMs >= faultMs &&
      startMs + windowMs <= endMs &&
      latencyMs <= quickMs &&
      median(startMs, startMs + windowMs) <= quickMs &&
      median(startMs, endMs) <= quickMs,
  );
  return {
    medianBeforeMs,
    medianAfterMs: rounded(median(Math.max(faultMs, endMs - windowMs), endMs)),
    backAfterMs: back === undefined ? null : Math.round(back.startMs - faultMs),
  };
}

function rounded(ms: number): number | null {
  return Number.isFinite(ms) ? Math.round(ms * 10) / 10 : null;
}
