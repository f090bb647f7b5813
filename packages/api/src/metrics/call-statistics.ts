import { doublings, fineDurationBounds, Histogram } from './histogram.ts';
import type { StatusName } from '../errors/api-error.ts';
import type { Method } from '../method.ts';
import { HealthCounts } from './health-counts.ts';

/** Named as in the metrics of gRPC libraries. */
export type MethodKind = 'unary' | 'server_stream' | 'bidi_stream';

/** The counters of one method since the start. */
export type MethodCount = {
  readonly path: string;
  readonly kind: MethodKind;
  /** See `Rules.metric`. */
  readonly metric: string | null;
  started: number;
  /** The number of calls that ended, by status. */
  readonly handled: Map<StatusName | 'ok', number>;
  /** The durations of the calls that ended, in seconds. */
  readonly durations: { readonly succeeded: Histogram; readonly failed: Histogram };
  /** `CallStatistics.reads` or `writes` if the method reads or writes keys. All such methods share that histogram. */
  readonly total: Histogram | null;
  /** Sizes of the messages, without the overhead of the transport. */
  receivedBytes: number;
  sentBytes: number;
};

/** Histogram buckets in seconds, as in the metrics of gRPC libraries and in etcd's request metrics. */
export const handlingBuckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10] as const;
export const requestBuckets = doublings(0.001, 14);
const durationBounds = [...new Set([...handlingBuckets, ...requestBuckets])].sort(
  (one, other) => one - other,
);

/** The values of `Rules.metric` for requests that write keys. */
export const writingTypes: ReadonlySet<string | null> = new Set(['Put', 'DeleteRange', 'Txn']);

/**
 * Counts calls and streams by method, for all transports. Uses plain numbers because it is called for every message.
 */
export class CallStatistics {
  readonly #counts = new Map<Method<never>, MethodCount>();
  /** The latency of successful requests that write or read keys, in seconds. */
  readonly writes = new Histogram(fineDurationBounds);
  readonly reads = new Histogram(fineDurationBounds);
  readonly health = new HealthCounts();

  /** Returns the counters of a method, always as the same object. */
  of(method: Method<never>): MethodCount {
    const known = this.#counts.get(method);
    if (known !== undefined) return known;
    const { rpc, metric } = method;
    const count: MethodCount = {
      path: rpc.path,
      kind: methodKind(rpc),
      metric,
      started: 0,
      handled: new Map(),
      durations: { succeeded: new Histogram(durationBounds), failed: new Histogram(durationBounds) },
      total: writingTypes.has(metric) ? this.writes : metric === 'Range' ? this.reads : null,
      receivedBytes: 0,
      sentBytes: 0,
    };
    this.#counts.set(method, count);
    return count;
  }

  /** The counters of all methods that have been called. */
  all(): Iterable<MethodCount> {
    return this.#counts.values();
  }
}

/** Counts `calls` calls that ended with the same status and duration. */
export function countEnd(
  count: MethodCount,
  status: StatusName | 'ok',
  durationMs: number,
  calls: number,
): void {
  count.handled.set(status, (count.handled.get(status) ?? 0) + calls);
  const { succeeded, failed } = count.durations;
  (status === 'ok' ? succeeded : failed).observe(durationMs / 1000, calls);
  if (status === 'ok') count.total?.observe(durationMs / 1000, calls);
}

export function methodKind(rpc: Pick<Method<never>['rpc'], 'requestStream' | 'responseStream'>): MethodKind {
  return rpc.requestStream ? 'bidi_stream' : rpc.responseStream ? 'server_stream' : 'unary';
}

/** The labels of a method, as in the metrics of gRPC libraries. */
export function methodLabels({
  path,
  kind,
}: Pick<MethodCount, 'path' | 'kind'>): Readonly<Record<string, string>> {
  const [, service = '', method = ''] = path.split('/');
  return { grpc_service: service, grpc_method: method, grpc_type: kind };
}

/** The number of running calls. */
export function runningOf({ started, handled }: MethodCount): number {
  let ended = 0;
  for (const each of handled.values()) ended += each;
  return started - ended;
}
