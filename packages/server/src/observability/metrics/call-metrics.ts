import {
  type CallStatistics,
  declarations,
  type MethodCount,
  methodKind,
  methodLabels,
  type StatusName,
} from '@quorate/api';
import type { Sample, SampledMetric } from './metric.ts';

type Metric = SampledMetric<{ readonly calls: CallStatistics }>;
type Counts = Pick<MethodCount, 'path' | 'kind' | 'started' | 'handled'>;

/**
 * Prometheus computes a rate from two samples, so it misses the calls in the first sample of a series. The series of
 * these statuses therefore begin at 0: success, and the failures that etcd's alert rules and ours count. etcd does that
 * for every status, which would double the number of lines.
 */
const statusesFromStart: readonly (StatusName | 'ok')[] = [
  'ok',
  'unknown',
  'deadline-exceeded',
  'resource-exhausted',
  'failed-precondition',
  'internal',
  'unavailable',
  'data-loss',
];

/** The counters of calls by method, named as gRPC's libraries name them. */
export const callMetrics: readonly Metric[] = [
  methods(
    'grpc_server_started_total',
    [],
    'Calls and streams that have begun. Each request in a batch counts as a call of the service KV.',
    (count) => [{ value: count.started }],
  ),
  methods(
    'grpc_server_handled_total',
    ['grpc_code'],
    'Calls and streams that have ended, with their status. `OK` and the codes that alerts count begin at 0 for every method. Other codes appear when they occur.',
    ({ handled }) =>
      Array.from(new Set([...statusesFromStart, ...handled.keys()]), (status) => ({
        labels: { grpc_code: codeNames[status] },
        value: handled.get(status) ?? 0,
      })),
  ),
];

/** The statuses in the spelling of gRPC's metrics. */
const codeNames: Readonly<Record<StatusName | 'ok', string>> = {
  ok: 'OK',
  cancelled: 'Canceled',
  unknown: 'Unknown',
  'invalid-argument': 'InvalidArgument',
  'deadline-exceeded': 'DeadlineExceeded',
  'not-found': 'NotFound',
  'permission-denied': 'PermissionDenied',
  'resource-exhausted': 'ResourceExhausted',
  'failed-precondition': 'FailedPrecondition',
  'out-of-range': 'OutOfRange',
  unimplemented: 'Unimplemented',
  internal: 'Internal',
  unavailable: 'Unavailable',
  'data-loss': 'DataLoss',
  unauthenticated: 'Unauthenticated',
};

/** A metric with values for every method. */
function methods(
  name: string,
  labels: readonly string[],
  help: string,
  read: (count: Counts) => readonly Sample[],
): Metric {
  return {
    name,
    kind: 'counter',
    labels: ['grpc_service', 'grpc_method', 'grpc_type', ...labels],
    help,
    read: ({ calls }) =>
      countsOfAllMethods(calls).flatMap((count) => {
        const own = methodLabels(count);
        return read(count).map((sample) => ({ ...sample, labels: { ...own, ...sample.labels } }));
      }),
  };
}

/** `CallStatistics` keeps nothing for a method until it is called. */
function countsOfAllMethods(calls: CallStatistics): readonly Counts[] {
  const called = [...calls.all()];
  const paths = new Set(called.map(({ path }) => path));
  const others = declarations
    .filter(({ rpc }) => !paths.has(rpc.path))
    .map(({ rpc }): Counts => ({ path: rpc.path, kind: methodKind(rpc), started: 0, handled: new Map() }));
  return [...called, ...others];
}
