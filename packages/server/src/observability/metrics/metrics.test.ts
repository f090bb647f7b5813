import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { RecordingLogger } from '@quorate/api/testing';
import { DeleteRangeRequest, PutRequest } from '@quorate/protocol';
import { parseConfiguration } from '../../configuration/parse-configuration.ts';
import type { RunningServer } from '../../lifecycle/running-server.ts';
import { startServer } from '../../server.ts';
import { TestClient } from '../../testing/test-client.ts';
import { durationMetrics } from './duration-metrics.ts';
import { memberMetrics } from './member-metrics.ts';
import { MemberRegistry } from './member-registry.ts';

/** Starts a cluster of one. */
async function start(dataDir: string): Promise<RunningServer> {
  const flags = ['--data-dir', dataDir, '--listen-client-urls', 'http://127.0.0.1:0'];
  flags.push(
    '--listen-metrics-urls',
    'http://127.0.0.1:0',
    '--listen-peer-urls',
    'http://127.0.0.1:0',
    '--initial-advertise-peer-urls',
    'http://127.0.0.1:1',
  );
  const { configuration } = parseConfiguration({
    flags,
    environment: {},
    readFile: () => Buffer.alloc(0),
  });
  return startServer(configuration, { logger: new RecordingLogger(), version: '1.2.3' });
}

/** The values of all metrics, by name and labels. */
async function scrape(url: string): Promise<ReadonlyMap<string, number>> {
  const response = await fetch(`${url}/metrics`);
  assert.equal(response.status, 200);
  assert.match(response.headers.get('content-type') ?? '', /^text\/plain; version=0\.0\.4/);
  const lines = (await response.text()).split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  return new Map(
    lines.map((line) => {
      const space = line.lastIndexOf(' ');
      return [line.slice(0, space), Number(line.slice(space + 1))];
    }),
  );
}

test('a member serves its metrics', async () => {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-metrics-'));
  const server = await start(directory);
  const [url = ''] = server.clientUrls;
  const client = new TestClient(url);
  try {
    await client.kv.put(PutRequest.create({ key: Buffer.from('a'), value: Buffer.from('1') }));
    await assert.rejects(client.kv.put(PutRequest.create()));
    const headers = { 'content-type': 'application/json' };
    await fetch(`${url}/v3/kv/put`, { method: 'POST', headers, body: '{"key":"Yg=="}' });
    const [apart = ''] = server.metricsUrls;
    assert.equal((await fetch(`${apart}/readyz`)).status, 200);
    assert.equal(
      (await fetch(`${apart}/v3/kv/range`, { method: 'POST', body: '{"key":"Yg=="}' })).status,
      404,
    );
    assert.equal((await scrape(apart)).get('etcd_server_has_leader'), 1);
    await client.kv.compact({ revision: 3, physical: true });
    const metrics = await scrape(url);
    const put = 'grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_type="unary"';
    const expected: readonly [string, number][] = [
      ['etcd_server_has_leader', 1],
      ['etcd_server_is_leader', 1],
      ['etcd_server_leader_changes_seen_total', 1],
      ['etcd_server_proposals_pending', 0],
      ['etcd_debugging_mvcc_current_revision', 3],
      ['etcd_debugging_mvcc_keys_total', 2],
      [`grpc_server_started_total{${put}}`, 3],
      [`grpc_server_handled_total{${put},grpc_code="OK"}`, 2],
      [`grpc_server_handled_total{${put},grpc_code="InvalidArgument"}`, 1],
      ['etcd_mvcc_put_total', 2],
      [`grpc_server_handling_seconds_count{${put}}`, 3],
      [`grpc_server_handling_seconds_bucket{${put},le="+Inf"}`, 3],
      ['etcd_server_request_duration_seconds_count{type="Put",success="true"}', 2],
      ['etcd_server_request_duration_seconds_count{type="Put",success="false"}', 1],
      ['quorate_members{role="voter"}', 1],
      ['quorate_calls_running', 0],
    ];
    for (const [name, value] of expected) assert.equal(metrics.get(name), value, name);
    const positive = [
      'etcd_server_proposals_applied_total',
      'etcd_disk_wal_fsync_duration_seconds_count',
      'etcd_disk_wal_write_bytes_total',
      'etcd_disk_backend_commit_duration_seconds_count',
      'etcd_disk_backend_commit_duration_seconds_bucket{le="+Inf"}',
      'etcd_mvcc_db_total_size_in_bytes',
      'process_resident_memory_bytes',
      'quorate_raft_term',
    ];
    for (const name of positive) assert.ok((metrics.get(name) ?? 0) > 0, name);
    // The member does not wait for the disk when it is asked.
    while (!((await scrape(url)).get('quorate_disk_free_bytes') ?? 0)) await pause(2);
    assert.deepEqual(
      [...metrics.keys()].filter((name) => name.startsWith('quorate_version_info')),
      [`quorate_version_info{version="1.2.3",node="${process.version}"}`],
    );
    await changesAreCounted(server, client);
  } finally {
    client.close();
    await server.close();
    await rm(directory, { recursive: true });
  }
});

test('the series whose rates alerts compute exist before the first call', async () => {
  const directory = await mkdtemp(path.join(tmpdir(), 'quorate-metrics-'));
  const server = await start(directory);
  try {
    const metrics = await scrape(server.clientUrls[0] ?? '');
    // These are the codes of the alert etcdHighNumberOfFailedGRPCRequests, which include those of QuorateCallsFail.
    const failures =
      'Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded';
    for (const method of [
      'grpc_service="etcdserverpb.KV",grpc_method="Put",grpc_type="unary"',
      'grpc_service="etcdserverpb.Watch",grpc_method="Watch",grpc_type="bidi_stream"',
      'grpc_service="etcdserverpb.Maintenance",grpc_method="Snapshot",grpc_type="server_stream"',
    ]) {
      assert.equal(metrics.get(`grpc_server_started_total{${method}}`), 0);
      for (const code of ['OK', ...failures.split('|')]) {
        assert.equal(metrics.get(`grpc_server_handled_total{${method},grpc_code="${code}"}`), 0, code);
      }
    }
    for (const type of ['Put', 'DeleteRange', 'Txn']) {
      const labels = `type="${type}",success="false",le="+Inf"`;
      assert.equal(metrics.get(`etcd_server_request_duration_seconds_bucket{${labels}}`), 0, type);
    }
    assert.equal(metrics.get('quorate_leader_handovers_total{reason="hung-disk"}'), 0);
    assert.ok(metrics.size < 1_200, `an idle member has ${metrics.size} series`);
  } finally {
    await server.close();
    await rm(directory, { recursive: true });
  }
});

/** Continues with the keys `a` and `b`. */
async function changesAreCounted(server: RunningServer, client: TestClient): Promise<void> {
  const [url = ''] = server.clientUrls;
  await client.kv.deleteRange(
    DeleteRangeRequest.create({ key: Buffer.from('a'), rangeEnd: Buffer.from('c') }),
  );
  for (const value of ['2', '3'])
    await client.kv.put(PutRequest.create({ key: Buffer.from('a'), value: Buffer.from(value) }));
  await fetch(`${url}/health`);
  const id = server.status().memberId.toString(16);
  const check = 'type="readyz",name="data_corruption"';
  const expected: readonly [string, number][] = [
    ['etcd_debugging_mvcc_keys_total', 1],
    ['quorate_index_keys', 2],
    ['etcd_server_health_success', 1],
    ['etcd_server_health_failures', 0],
    [`etcd_server_healthcheck{${check}}`, 1],
    [`etcd_server_healthchecks_total{${check},status="success"}`, 1],
    [`etcd_server_healthchecks_total{${check},status="error"}`, 0],
    [`etcd_network_known_peers{Local="${id}",Remote="${id}"}`, 1],
  ];
  const metrics = await scrape(url);
  for (const [name, value] of expected) assert.equal(metrics.get(name), value, name);
}

/** The metrics in etcd's own alerts and dashboards (`contrib/mixin`), which many others copy. */
const named = [
  'etcd_disk_backend_commit_duration_seconds_bucket{le}',
  'etcd_disk_wal_fsync_duration_seconds_bucket{le}',
  'etcd_mvcc_db_total_size_in_bytes{}',
  'etcd_mvcc_db_total_size_in_use_in_bytes{}',
  'etcd_network_client_grpc_received_bytes_total{}',
  'etcd_network_client_grpc_sent_bytes_total{}',
  'etcd_network_peer_received_bytes_total{From}',
  'etcd_network_peer_round_trip_time_seconds_bucket{To,le}',
  'etcd_network_peer_sent_bytes_total{To}',
  'etcd_network_peer_sent_failures_total{To}',
  'etcd_server_has_leader{}',
  'etcd_server_leader_changes_seen_total{}',
  'etcd_server_proposals_applied_total{}',
  'etcd_server_proposals_committed_total{}',
  'etcd_server_proposals_failed_total{}',
  'etcd_server_proposals_pending{}',
  'etcd_server_quota_backend_bytes{}',
  'grpc_server_handled_total{grpc_code,grpc_method,grpc_service,grpc_type}',
  'grpc_server_handling_seconds_bucket{grpc_method,grpc_service,grpc_type,le}',
  'grpc_server_started_total{grpc_method,grpc_service,grpc_type}',
  'process_max_fds{}',
  'process_open_fds{}',
  'process_resident_memory_bytes{}',
];

test("all metrics of etcd's alerts and dashboards exist, with their labels", async () => {
  const { text } = await new MemberRegistry().read();
  const known = new Set([
    ...memberMetrics.map(({ name, labels }) => `${name}{${[...labels].sort().join(',')}}`),
    ...durationMetrics.map(({ name, labels }) => `${name}_bucket{${[...labels, 'le'].sort().join(',')}}`),
    ...[...text.matchAll(/^# TYPE (\w+) /gm)].map(([, name]) => `${name}{}`),
  ]);
  assert.deepEqual(
    named.filter((name) => !known.has(name)),
    [],
  );
});

test("names follow Prometheus' rules", () => {
  for (const { name, kind } of memberMetrics) {
    assert.match(name, /^(etcd|grpc|quorate)_[a-z_]+$/);
    // etcd calls some gauges totals, too.
    // And two of its counters are no totals.
    if (kind === 'counter' && !name.startsWith('etcd_server_health_')) assert.match(name, /_total$/);
  }
  assert.equal(new Set(memberMetrics.map(({ name }) => name)).size, memberMetrics.length);
});
