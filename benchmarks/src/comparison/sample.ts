import type { LoadResult } from './load.ts';

/** What one system has shown in one turn. */
export type Sample = {
  /** By unit. NaN is unknown. The guard judges `successRateUnit`, and the units that begin with `CPU`. */
  readonly values: Readonly<Record<string, number>>;
  /** The loads of the turn, whose failed requests are reported. */
  readonly loads?: readonly LoadResult[];
};

export const successRateUnit = 'successes/s';

/** The rate and the cost of a load in which each answer begins the next request. A request makes `each` of `what`. */
export function throughput(load: LoadResult, what = 'request', each = 1): Sample {
  const count = load.requests * each;
  return {
    values: {
      [`${what}s/s`]: count / load.seconds,
      'p99 ms': load.p99Us / 1000,
      [`CPU µs/${what}`]: (load.cpuMs * 1000) / count,
    },
    loads: [load],
  };
}

/** The latencies of a load on a schedule. `beside` is other work, whose cost is shown instead of the load's. */
export function latency(load: LoadResult, beside?: Sample): Sample {
  return {
    values: {
      'median ms': load.p50Us / 1000,
      'p99 ms': load.p99Us / 1000,
      ...(beside?.values ?? { 'CPU µs/request': (load.cpuMs * 1000) / load.requests }),
    },
    loads: [load, ...(beside?.loads ?? [])],
  };
}

/** The same with the rate of successes. It is for a load that the machine can easily carry, so that only waiting lowers it. */
export function successes(load: LoadResult): Sample {
  const { values } = latency(load);
  return { values: { [successRateUnit]: load.requests / load.seconds, ...values }, loads: [load] };
}
