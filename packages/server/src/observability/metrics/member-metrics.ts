import {
  alarmName,
  type CallStatistics,
  type ConnectFailures,
  etcdVersion,
  type Histogram,
  type MethodCount,
  runningOf,
} from '@quorate/api';
import type { Store } from '@quorate/kv';
import type { Space } from '@quorate/protocol/runtime';
import { formatMemberId, isVoter } from '@quorate/raft';
import type { Replica } from '@quorate/replica';
import type { PeerConnection } from '../../network/peer/tcp-peer-transport.ts';
import type { Expiry } from '../../network/tls/credentials.ts';
import { backupMetrics } from './backup-metrics.ts';
import { callMetrics } from './call-metrics.ts';
import type { Sample, SampledMetric } from './metric.ts';
import { quotaMetrics } from './quota-metrics.ts';

/** The sources of the metrics' values. Except for counters, nothing is kept only for the metrics. */
export type MetricSources = {
  readonly replica: Pick<
    Replica,
    'status' | 'measures' | 'isIsolated' | 'spaceQuotaBytes' | 'health' | 'backupStatus' | 'reserveUse'
  > & {
    readonly clusterVersion: Pick<Replica['clusterVersion'], 'current'>;
    readonly store: Pick<
      Store,
      | 'revision'
      | 'compactedRevision'
      | 'sizeBytes'
      | 'sizeInUseBytes'
      | 'sizes'
      | 'operations'
      | 'alarms'
      | 'quotas'
    >;
  };
  readonly peers: () => readonly PeerConnection[];
  readonly calls: CallStatistics;
  readonly failures: Pick<ConnectFailures, 'totals'>;
  readonly certificates: () => readonly Expiry[];
  /** For each check of `quorate doctor` that the member can run by itself, whether the check fails. */
  readonly checks: () => ReadonlyMap<string, boolean>;
  /** The space on the disk of the data directory, or null if it is not known. */
  readonly space: () => Space | null;
  /** The bytes written to the log's files. */
  readonly logBytes: () => number;
  /** The durations of log writes and of engine commits, in seconds. */
  readonly disk: { readonly logFlushes: Histogram; readonly engineCommits: Histogram };
  /** The version of this release. */
  readonly version: string;
};

type Metric = SampledMetric<MetricSources>;

/**
 * The metrics of a member, except durations and those of its process. Names with `etcd_` or `grpc_` have the same
 * meaning as in etcd.
 */
export const memberMetrics: readonly Metric[] = [
  gauge('etcd_server_has_leader', 'Whether the member knows a leader: 1 or 0.', ({ replica }) =>
    flag(replica.status().leader !== null),
  ),
  gauge('etcd_server_is_leader', 'Whether the member leads: 1 or 0.', ({ replica }) =>
    flag(replica.status().role === 'leader'),
  ),
  gauge('etcd_server_is_learner', 'Whether the member is a learner: 1 or 0.', ({ replica }) => {
    const { configuration, memberId } = replica.status();
    return flag(!isVoter(configuration, memberId));
  }),
  counter(
    'etcd_server_leader_changes_seen_total',
    'How often the member learnt of a new leader.',
    ({ replica }) => replica.measures().leaderChanges,
  ),
  gauge(
    'etcd_server_proposals_committed_total',
    'The index of the last log entry that is known to be committed.',
    ({ replica }) => replica.status().commitIndex,
  ),
  gauge(
    'etcd_server_proposals_applied_total',
    'The index of the last log entry that is applied.',
    ({ replica }) => replica.status().appliedIndex,
  ),
  gauge(
    'etcd_server_proposals_pending',
    "Writes of this member's clients that have no answer yet.",
    ({ replica }) => replica.measures().pendingWrites,
  ),
  counter(
    'etcd_server_proposals_failed_total',
    "Writes of this member's clients that failed without an answer from the cluster.",
    ({ replica }) => replica.measures().writesFailed,
  ),
  counter(
    'etcd_server_read_indexes_failed_total',
    "Linearizable reads of this member's clients that failed.",
    ({ replica }) => replica.measures().readsFailed,
  ),
  counter(
    'etcd_server_slow_read_indexes_total',
    'Requests for a read index that had no answer in time, and were made again.',
    ({ replica }) => replica.measures().slowReadIndexes,
  ),
  counter(
    'etcd_server_heartbeat_send_failures_total',
    'Heartbeats that the leader sent more than two intervals after the last, one for each peer.',
    ({ replica }) => replica.measures().lateHeartbeats,
  ),
  counter(
    'etcd_server_health_success',
    'Healthy answers of `/health`.',
    ({ calls }) => calls.health.successes,
  ),
  counter(
    'etcd_server_health_failures',
    'Unhealthy answers of `/health`.',
    ({ calls }) => calls.health.failures,
  ),
  labelled(
    'etcd_server_healthcheck',
    ['type', 'name'],
    'Whether a check of `/livez` or `/readyz` passed the last time: 1 or 0.',
    ({ calls }) =>
      calls.health.checks.map(({ probe, name, isHealthy }) => ({
        labels: { type: probe, name },
        value: flag(isHealthy),
      })),
  ),
  {
    name: 'etcd_server_healthchecks_total',
    kind: 'counter',
    labels: ['type', 'name', 'status'],
    help: 'Checks of `/livez` and `/readyz`, with the status `success` or `error`.',
    read: ({ calls }) =>
      calls.health.checks.flatMap(({ probe, name, successes, failures }) => [
        { labels: { type: probe, name, status: 'success' }, value: successes },
        { labels: { type: probe, name, status: 'error' }, value: failures },
      ]),
  },
  counter(
    'etcd_server_slow_apply_total',
    'How often the state machine took more than 100 ms to apply a batch of entries.',
    ({ replica }) => replica.measures().slowApplies,
  ),
  gauge(
    'etcd_server_quota_backend_bytes',
    'The space that the state machine may use, in bytes.',
    ({ replica }) => replica.spaceQuotaBytes,
  ),
  labelled(
    'etcd_server_id',
    ['server_id'],
    'The id of this member, in hexadecimal. The value is always 1.',
    ({ replica }) => [{ labels: { server_id: formatMemberId(replica.status().memberId) }, value: 1 }],
  ),
  labelled(
    'etcd_cluster_version',
    ['cluster_version'],
    'The version of the API of the cluster. The value is always 1.',
    () => [{ labels: { cluster_version: etcdVersion.replace(/\.\d+$/, '') }, value: 1 }],
  ),
  labelled(
    'etcd_server_version',
    ['server_version'],
    'The version of etcd whose API the member speaks. The value is always 1.',
    () => [{ labels: { server_version: etcdVersion }, value: 1 }],
  ),
  counter('etcd_disk_wal_write_bytes_total', "Bytes that were written to the log's files.", ({ logBytes }) =>
    logBytes(),
  ),
  peers(
    'etcd_network_active_peers',
    'gauge',
    ['Local', 'Remote'],
    'Whether the peer is connected: 1 or 0.',
    (peer) => (peer.isConnected ? 1 : 0),
  ),
  labelled(
    'etcd_network_known_peers',
    ['Local', 'Remote'],
    'A member of the cluster, including this one. The value is always 1.',
    ({ replica }) => {
      const { configuration, memberId } = replica.status();
      return configuration.addresses.map(({ id }) => ({
        labels: { Local: formatMemberId(memberId), Remote: formatMemberId(id) },
        value: 1,
      }));
    },
  ),
  peers(
    'etcd_network_peer_sent_failures_total',
    'counter',
    ['To'],
    'Messages to the peer that were dropped, because it was not connected or read too slowly.',
    (peer) => peer.sendFailures,
  ),
  peers(
    'etcd_network_peer_sent_bytes_total',
    'counter',
    ['To'],
    'Bytes that were sent to the peer.',
    (peer) => peer.sentBytes,
  ),
  peers(
    'etcd_network_peer_received_bytes_total',
    'counter',
    ['From'],
    'Bytes that were received from the peer.',
    (peer) => peer.receivedBytes,
  ),
  counter(
    'etcd_network_client_grpc_received_bytes_total',
    'Bytes of requests from clients, by gRPC or the gateway.',
    ({ calls }) => sum(calls, (count) => count.receivedBytes),
  ),
  counter(
    'etcd_network_client_grpc_sent_bytes_total',
    'Bytes of answers to clients, by gRPC or the gateway.',
    ({ calls }) => sum(calls, (count) => count.sentBytes),
  ),
  counter(
    'etcd_mvcc_put_total',
    'Puts that the member has applied.',
    ({ replica }) => replica.store.operations.puts,
  ),
  counter(
    'etcd_mvcc_delete_total',
    'Requests to delete keys that the member has applied.',
    ({ replica }) => replica.store.operations.deletes,
  ),
  counter(
    'etcd_mvcc_range_total',
    'Reads of keys that the member has executed.',
    ({ replica }) => replica.store.operations.ranges,
  ),
  counter(
    'etcd_mvcc_txn_total',
    'Transactions of more than one operation that the member has executed.',
    ({ replica }) => replica.store.operations.transactions,
  ),
  gauge(
    'etcd_mvcc_db_total_size_in_bytes',
    'Bytes that the engine takes on the disk, or in memory for the engine `memory`.',
    ({ replica }) => replica.store.sizeBytes,
  ),
  gauge(
    'etcd_mvcc_db_total_size_in_use_in_bytes',
    'Bytes of the engine that hold data; the rest is free.',
    ({ replica }) => replica.store.sizeInUseBytes,
  ),
  gauge(
    'etcd_debugging_mvcc_keys_total',
    'Keys that exist.',
    ({ replica }) => replica.store.sizes.existingKeys,
  ),
  gauge(
    'etcd_debugging_mvcc_current_revision',
    'The revision of the store.',
    ({ replica }) => replica.store.revision,
  ),
  gauge(
    'etcd_debugging_mvcc_compact_revision',
    'The oldest revision that can be read.',
    ({ replica }) => replica.store.compactedRevision,
  ),
  gauge(
    'etcd_debugging_mvcc_watcher_total',
    'Watches at this member.',
    ({ replica }) => replica.store.sizes.watchers,
  ),
  gauge(
    'etcd_debugging_mvcc_slow_watcher_total',
    'Watches at this member that lag behind.',
    ({ replica }) => replica.store.sizes.watchersBehind,
  ),
  gauge('etcd_debugging_mvcc_watch_stream_total', 'Streams of watches at this member.', ({ calls }) =>
    sum(calls, (count) => (count.path === '/etcdserverpb.Watch/Watch' ? runningOf(count) : 0)),
  ),
  ...callMetrics,
  gauge('quorate_raft_term', 'The term of the member.', ({ replica }) => replica.status().term),
  gauge(
    'quorate_raft_last_index',
    "The index of the last entry in the member's log.",
    ({ replica }) => replica.status().lastIndex,
  ),
  labelled('quorate_members', ['role'], 'Members of the cluster, voters and learners.', ({ replica }) => {
    const { voters, learners } = replica.status().configuration;
    return [
      { labels: { role: 'voter' }, value: voters.length },
      { labels: { role: 'learner' }, value: learners.length },
    ];
  }),
  labelled(
    'quorate_alarms',
    ['alarm'],
    'Alarms that are raised, over all members: `NOSPACE`, `CORRUPT` or `STALE`.',
    ({ replica }) => {
      const counts = new Map<string, number>();
      for (const { alarm } of replica.store.alarms()) {
        const name = alarmName(alarm);
        counts.set(name, (counts.get(name) ?? 0) + 1);
      }
      return [...counts].map(([alarm, value]) => ({ labels: { alarm }, value }));
    },
  ),
  gauge(
    'quorate_isolated',
    'Whether the member serves nothing, because of the alarm CORRUPT or STALE: 1 or 0.',
    ({ replica }) => flag(replica.isIsolated),
  ),
  labelled(
    'quorate_check_failing',
    ['check'],
    'Whether a check of `quorate doctor` that the member makes by itself fails: 1 or 0. Disk, clock and bucket are examined every five minutes.',
    ({ checks }) =>
      [...checks()].map(([check, isFailing]) => ({ labels: { check }, value: flag(isFailing) })),
  ),
  labelled(
    'quorate_cluster_info',
    ['cluster_id', 'history_id'],
    'The ids of the cluster and of its history, in hexadecimal. The latter is empty while the member knows none. The value is always 1.',
    ({ replica }) => {
      const { clusterId, historyId } = replica.status();
      return [
        {
          labels: { cluster_id: clusterId.toString(16), history_id: historyId?.toString(16) ?? '' },
          value: 1,
        },
      ];
    },
  ),
  {
    name: 'quorate_leader_handovers_total',
    kind: 'counter',
    labels: ['reason'],
    help: 'How often the member began to give up leadership by itself: for `hung-disk`, `slow-disk`, `slow-event-loop` or `priority`.',
    read: ({ replica }) =>
      Object.entries(replica.health.handovers).map(([reason, value]) => ({ labels: { reason }, value })),
  },
  gauge(
    'quorate_leader_priority',
    "The member's `--leader-priority`.",
    ({ replica }) => replica.health.leaderPriority,
  ),
  gauge(
    'quorate_disk_hung_seconds',
    'For how long a write to the log has had no answer. 0 unless that is two election timeouts or more.',
    ({ replica }) => replica.health.diskHungMs / 1000,
  ),
  gauge(
    'quorate_index_keys',
    'Keys in memory, including deleted ones that are not compacted yet.',
    ({ replica }) => replica.store.sizes.keys,
  ),
  gauge('quorate_leases', 'Leases in the store.', ({ replica }) => replica.store.sizes.leases),
  gauge(
    'quorate_reads_pending',
    "Linearizable reads of this member's clients that wait.",
    ({ replica }) => replica.measures().pendingReads,
  ),
  gauge(
    'quorate_inputs_pending',
    'Messages, ticks and results of the disk that wait for the core.',
    ({ replica }) => replica.measures().inputs,
  ),
  gauge(
    'quorate_log_unwritten_bytes',
    'Bytes of log entries that wait for the disk.',
    ({ replica }) => replica.measures().unwrittenBytes,
  ),
  gauge('quorate_calls_running', 'Running calls, without streams.', ({ calls }) =>
    sum(calls, (count) => (count.kind === 'unary' ? runningOf(count) : 0)),
  ),
  gauge('quorate_streams_open', 'Streams that are open.', ({ calls }) =>
    sum(calls, (count) => (count.kind === 'unary' ? 0 : runningOf(count))),
  ),
  labelled('quorate_disk_free_bytes', [], 'Free bytes on the disk of the data directory.', ({ space }) =>
    spaceOf(space(), 'freeBytes'),
  ),
  labelled(
    'quorate_disk_size_bytes',
    [],
    'The size of the disk of the data directory, in bytes.',
    ({ space }) => spaceOf(space(), 'sizeBytes'),
  ),
  labelled(
    'quorate_certificate_expiry_seconds',
    ['file'],
    'When the certificate in a file expires, or the last one if it has several authorities, in seconds since 1970.',
    ({ certificates }) =>
      certificates().map(({ file, untilMs }) => ({ labels: { file }, value: untilMs / 1000 })),
  ),
  {
    name: 'quorate_client_connect_failures_total',
    kind: 'counter',
    labels: ['reason'],
    help: 'Handshakes and logins of clients that have failed. The reasons are `member-certificate` (the client does not accept it), `client-certificate`, `protocol`, `interrupted` and `login`.',
    read: ({ failures }) => Array.from(failures.totals, ([reason, value]) => ({ labels: { reason }, value })),
  },
  ...backupMetrics,
  ...quotaMetrics,
  gauge(
    'quorate_cluster_version',
    'The cluster version, as far as the member has applied the log.',
    ({ replica }) => replica.clusterVersion.current,
  ),
  labelled(
    'quorate_version_info',
    ['version', 'node'],
    'The release of the member and of Node.js. The value is always 1.',
    ({ version }) => [{ labels: { version, node: process.version }, value: 1 }],
  ),
];

type Read = (sources: MetricSources) => number;

function gauge(name: string, help: string, read: Read): Metric {
  return { name, kind: 'gauge', labels: [], help, read: (sources) => [{ value: read(sources) }] };
}

function counter(name: string, help: string, read: Read): Metric {
  return { name, kind: 'counter', labels: [], help, read: (sources) => [{ value: read(sources) }] };
}

function labelled(name: string, labels: readonly string[], help: string, read: Metric['read']): Metric {
  return { name, kind: 'gauge', labels, help, read };
}

/** A metric with one value for each peer. Its labels are the ids of this member and the peer, or the peer's alone. */
function peers(
  name: string,
  kind: 'gauge' | 'counter',
  labels: readonly string[],
  help: string,
  read: (peer: PeerConnection) => number,
): Metric {
  const sample = (own: string, peer: PeerConnection): Sample => {
    const ids = [own, formatMemberId(peer.id)].slice(-labels.length);
    const named = labels.map((label, position): [string, string] => [label, ids[position] ?? '']);
    return { value: read(peer), labels: Object.fromEntries(named) };
  };
  return {
    name,
    kind,
    labels,
    help,
    read: (sources) => {
      const own = formatMemberId(sources.replica.status().memberId);
      return sources.peers().map((peer) => sample(own, peer));
    },
  };
}

function sum(calls: CallStatistics, value: (count: MethodCount) => number): number {
  let total = 0;
  for (const count of calls.all()) total += value(count);
  return total;
}

function spaceOf(space: Space | null, part: keyof Space): readonly Sample[] {
  return space === null ? [] : [{ value: space[part] }];
}

function flag(condition: boolean): number {
  return condition ? 1 : 0;
}
