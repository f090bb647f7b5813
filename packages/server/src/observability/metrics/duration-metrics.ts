import { doublings, handlingBuckets, methodLabels, requestBuckets, writingTypes } from '@quorate/api';
import { formatMemberId } from '@quorate/raft';
import type { MetricSources } from './member-metrics.ts';
import type { HistogramMetric, HistogramSample } from './metric.ts';

/** Durations, with etcd's buckets, so that its alerts compute the same quantiles. */
export const durationMetrics: readonly HistogramMetric<MetricSources>[] = [
  {
    name: 'etcd_disk_wal_fsync_duration_seconds',
    kind: 'histogram',
    labels: [],
    help: 'How long a write to the log took until it was durable, in seconds.',
    buckets: doublings(0.001, 14),
    read: ({ disk }) => [{ histograms: [disk.logFlushes] }],
  },
  {
    name: 'etcd_disk_backend_commit_duration_seconds',
    kind: 'histogram',
    labels: [],
    help: 'How long the engine took to commit applied entries, in seconds. It does not wait for the disk.',
    buckets: doublings(0.001, 14),
    read: ({ disk }) => [{ histograms: [disk.engineCommits] }],
  },
  {
    name: 'etcd_network_peer_round_trip_time_seconds',
    kind: 'histogram',
    labels: ['To'],
    help: 'How long the peer took to answer a ping, in seconds.',
    buckets: doublings(0.0001, 16),
    read: ({ peers }) =>
      peers().map(({ id, roundTrips }) => ({ labels: { To: formatMemberId(id) }, histograms: [roundTrips] })),
  },
  {
    name: 'etcd_server_request_duration_seconds',
    kind: 'histogram',
    labels: ['type', 'success'],
    help: 'How long requests took, by type, in seconds.',
    buckets: requestBuckets,
    read: ({ calls }) => {
      const byType = Map.groupBy(calls.all(), ({ metric }) => metric);
      // The series of writes begin at 0, or the alert for slow writes would miss the first ones.
      return [...new Set([...writingTypes, ...byType.keys()])].flatMap((type): readonly HistogramSample[] => {
        if (type === null) return [];
        const durations = (byType.get(type) ?? []).map((count) => count.durations);
        return [
          { labels: { type, success: 'true' }, histograms: durations.map(({ succeeded }) => succeeded) },
          { labels: { type, success: 'false' }, histograms: durations.map(({ failed }) => failed) },
        ];
      });
    },
  },
  {
    name: 'grpc_server_handling_seconds',
    kind: 'histogram',
    labels: ['grpc_service', 'grpc_method', 'grpc_type'],
    help: 'How long calls and streams took until they ended, in seconds.',
    buckets: handlingBuckets,
    read: ({ calls }) =>
      [...calls.all()].map((count) => ({
        labels: methodLabels(count),
        histograms: [count.durations.succeeded, count.durations.failed],
      })),
  },
];
