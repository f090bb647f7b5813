import {
  type Dashboard,
  type Panel,
  type RowPanel,
  ThresholdsMode,
  type VariableModel,
  VariableRefresh,
  VariableSort,
} from '@grafana/schema';

/** A query, and the name of its lines. `{{label}}` stands for the value of a label. */
type Query = readonly [expression: string, legend: string];

type Chart = {
  readonly title: string;
  readonly description?: string;
  /** A unit of Grafana. */
  readonly unit: string;
  readonly queries: readonly Query[];
  /** The largest value, if the axis should always show it. */
  readonly max?: number;
};

/** A number that has a colour: green up to the first threshold, and then that of the last threshold below it. */
type Figure = Chart & {
  readonly thresholds: readonly (readonly [from: number, color: 'green' | 'orange' | 'red'])[];
  readonly base?: 'green' | 'red';
};

/** Selects the chosen cluster and members. `more` has further conditions. */
const chosen = (metric: string, more = ''): string => `${metric}{job="$job", instance=~"$instance"${more}}`;
const rate = (metric: string, more = ''): string => `rate(${chosen(metric, more)}[$__rate_interval])`;
const slowest = (metric: string, labels: string, more = ''): string =>
  `histogram_quantile(0.99, sum by (${labels}, le) (${rate(`${metric}_bucket`, more)}))`;

/** The members that run, whichever are chosen. */
const running = 'count(etcd_server_is_learner{job="$job"} == 0)';
const voters = 'max(quorate_members{job="$job", role="voter"})';

const figures: readonly Figure[] = [
  {
    title: 'Leader',
    description: '1 if a member knows the leader. Without a leader, no write succeeds.',
    unit: 'none',
    queries: [['max(etcd_server_has_leader{job="$job"})', 'leader']],
    base: 'red',
    thresholds: [[1, 'green']],
  },
  {
    title: 'Voters that may still fail',
    description: 'The cluster serves until this is below 0.',
    unit: 'none',
    queries: [[`${running} - floor(${voters} / 2) - 1`, 'spare']],
    base: 'red',
    thresholds: [
      [0, 'orange'],
      [1, 'green'],
    ],
  },
  {
    title: 'Alarms',
    unit: 'none',
    queries: [['sum(quorate_alarms{job="$job"}) or vector(0)', 'alarms']],
    thresholds: [[1, 'red']],
  },
  {
    title: 'Quota in use',
    description: 'At 100 %, writes that take space are refused, unless they may use the reserve.',
    unit: 'percentunit',
    queries: [
      [
        `max(${chosen('etcd_mvcc_db_total_size_in_use_in_bytes')} / ${chosen('etcd_server_quota_backend_bytes')})`,
        'quota',
      ],
    ],
    thresholds: [
      [0.8, 'orange'],
      [0.95, 'red'],
    ],
  },
  {
    title: 'Disk in use',
    unit: 'percentunit',
    queries: [
      [`1 - min(${chosen('quorate_disk_free_bytes')} / ${chosen('quorate_disk_size_bytes')})`, 'disk'],
    ],
    thresholds: [
      [0.8, 'orange'],
      [0.9, 'red'],
    ],
  },
  {
    title: 'First certificate expires in',
    unit: 's',
    queries: [[`min(${chosen('quorate_certificate_expiry_seconds')}) - time()`, 'time left']],
    base: 'red',
    thresholds: [[864_000, 'green']],
  },
];

const byInstance = '{{instance}}';

const rows: Readonly<Record<string, readonly Chart[]>> = {
  Clients: [
    {
      title: 'Changes and reads',
      description: 'Every member applies every change, so these are not multiplied by the number of members.',
      unit: 'ops',
      queries: [
        [`max(${rate('etcd_mvcc_put_total')})`, 'puts'],
        [`max(${rate('etcd_mvcc_delete_total')})`, 'deletes'],
        [`max(${rate('etcd_mvcc_txn_total')})`, 'transactions'],
        [`sum(${rate('etcd_mvcc_range_total')})`, 'reads'],
      ],
    },
    {
      title: 'Slowest hundredth of the requests',
      unit: 's',
      queries: [[slowest('etcd_server_request_duration_seconds', 'type'), '{{type}}']],
    },
    {
      title: 'Errors',
      unit: 'ops',
      queries: [
        [
          `sum by (grpc_method, grpc_code) (${rate('grpc_server_handled_total', ', grpc_code!~"OK|Canceled"')})`,
          '{{grpc_method}}: {{grpc_code}}',
        ],
        [`sum(${rate('etcd_server_proposals_failed_total')})`, 'writes without an answer'],
      ],
    },
    {
      title: 'Writes that wait',
      unit: 'none',
      queries: [[chosen('etcd_server_proposals_pending'), byInstance]],
    },
    {
      title: 'Streams and watches',
      unit: 'none',
      queries: [
        [`sum(${chosen('quorate_streams_open')})`, 'streams'],
        [`sum(${chosen('etcd_debugging_mvcc_watcher_total')})`, 'watches'],
        [`sum(${chosen('etcd_debugging_mvcc_slow_watcher_total')})`, 'watches that lag'],
      ],
    },
    {
      title: 'Traffic with clients',
      unit: 'Bps',
      queries: [
        [rate('etcd_network_client_grpc_received_bytes_total'), `from clients: ${byInstance}`],
        [rate('etcd_network_client_grpc_sent_bytes_total'), `to clients: ${byInstance}`],
      ],
    },
  ],
  Members: [
    {
      title: 'Role',
      description: 'Who leads.',
      unit: 'none',
      max: 1,
      queries: [[chosen('etcd_server_is_leader'), byInstance]],
    },
    {
      title: 'Changes of the leader',
      unit: 'none',
      queries: [
        [`increase(${chosen('etcd_server_leader_changes_seen_total')}[$__rate_interval])`, byInstance],
      ],
    },
    {
      title: 'Entries behind the cluster',
      description: 'Members are not asked at the same moment, so a busy cluster never shows 0.',
      unit: 'none',
      queries: [
        [
          `scalar(max(etcd_server_proposals_committed_total{job="$job"})) - ${chosen('etcd_server_proposals_applied_total')}`,
          byInstance,
        ],
      ],
    },
    {
      title: 'Slowest hundredth of the log flushes',
      description: 'Every write waits for the flushes of a majority.',
      unit: 's',
      queries: [[slowest('etcd_disk_wal_fsync_duration_seconds', 'instance'), byInstance]],
    },
    {
      title: 'Slowest hundredth of the round trips between members',
      unit: 's',
      queries: [[slowest('etcd_network_peer_round_trip_time_seconds', 'instance'), byInstance]],
    },
    {
      title: 'Messages between members that were dropped',
      unit: 'ops',
      queries: [[`sum by (instance) (${rate('etcd_network_peer_sent_failures_total')})`, byInstance]],
    },
  ],
  Resources: [
    {
      title: 'Data',
      unit: 'bytes',
      queries: [
        [chosen('etcd_mvcc_db_total_size_in_use_in_bytes'), `in use: ${byInstance}`],
        [chosen('etcd_mvcc_db_total_size_in_bytes'), `on the disk: ${byInstance}`],
      ],
    },
    {
      title: 'Keys and leases',
      unit: 'none',
      queries: [
        [`max(${chosen('etcd_debugging_mvcc_keys_total')})`, 'keys'],
        [`max(${chosen('quorate_leases')})`, 'leases'],
      ],
    },
    {
      title: 'Free space on the disk',
      unit: 'bytes',
      queries: [[chosen('quorate_disk_free_bytes'), byInstance]],
    },
    {
      title: 'CPU',
      description: 'A member uses little more than one core.',
      unit: 'percentunit',
      queries: [[rate('process_cpu_seconds_total'), byInstance]],
    },
    {
      title: 'Memory',
      unit: 'bytes',
      queries: [[chosen('process_resident_memory_bytes'), byInstance]],
    },
    {
      title: 'Longest delay of the event loop',
      description: 'Delays near the election timeout depose a leader.',
      unit: 's',
      queries: [[chosen('nodejs_eventloop_lag_max_seconds'), byInstance]],
    },
  ],
};

/** Grafana divides the width of a dashboard into this number of columns. */
const columns = 24;
const figureHeight = 4;
const chartHeight = 8;
const chartsPerRow = 3;
const datasource = { type: 'prometheus', uid: '$datasource' };

/** The dashboard of a cluster, in the format of Grafana 9 and later. */
export function buildDashboard(): Dashboard {
  return {
    uid: 'quorate',
    title: 'Quorate',
    tags: ['quorate'],
    schemaVersion: 39,
    editable: true,
    refresh: '30s',
    time: { from: 'now-1h', to: 'now' },
    annotations: { list: [] },
    templating: {
      list: [
        { name: 'datasource', label: 'Data source', type: 'datasource', query: 'prometheus' },
        { ...variable('job', 'Cluster', 'etcd_server_has_leader{job=~".*quorate.*"}'), multi: false },
        {
          ...variable('instance', 'Member', 'etcd_server_has_leader{job="$job"}'),
          ...{ multi: true, includeAll: true, allValue: '.*' },
          current: { text: 'All', value: '$__all' },
        },
      ],
    },
    panels: numbered([...figures.map(figurePanel), ...Object.entries(rows).flatMap(rowPanels)]),
  };
}

function variable(name: string, label: string, series: string): VariableModel {
  const query = `label_values(${series}, ${name})`;
  const refresh = VariableRefresh.onTimeRangeChanged;
  return { name, label, type: 'query', datasource, query, refresh, sort: VariableSort.alphabeticalAsc };
}

function numbered(panels: readonly (Panel | RowPanel)[]): (Panel | RowPanel)[] {
  return panels.map((panel, index) => ({ ...panel, id: index + 1 }));
}

function figurePanel(figure: Figure, index: number): Panel {
  const { unit, thresholds, base = 'green' } = figure;
  const w = columns / figures.length;
  // In JSON the infinite value is null, as Grafana wants it for the first step.
  const steps = [[Number.NEGATIVE_INFINITY, base] as const, ...thresholds];
  return {
    ...common(figure),
    type: 'stat',
    gridPos: { x: index * w, y: 0, w, h: figureHeight },
    fieldConfig: {
      defaults: {
        unit,
        thresholds: {
          mode: ThresholdsMode.Absolute,
          steps: steps.map(([value, color]) => ({ value, color })),
        },
      },
      overrides: [],
    },
    options: {
      ...{ colorMode: 'background', graphMode: 'none', reduceOptions: { calcs: ['lastNotNull'] } },
      ...{ textMode: 'value', justifyMode: 'auto', orientation: 'auto', wideLayout: true },
      ...{ showPercentChange: false, percentChangeColorMode: 'standard' },
    },
  };
}

function rowPanels(
  [title, charts]: readonly [string, readonly Chart[]],
  index: number,
): (Panel | RowPanel)[] {
  const above = Object.values(rows).slice(0, index);
  const heightOf = (row: readonly Chart[]): number => 1 + Math.ceil(row.length / chartsPerRow) * chartHeight;
  const top = above.reduce((sum, row) => sum + heightOf(row), figureHeight);
  const row: RowPanel = {
    ...{ type: 'row', title, id: 0, collapsed: false, panels: [] },
    gridPos: { x: 0, y: top, w: columns, h: 1 },
  };
  return [row, ...charts.map((chart, place) => chartPanel(chart, place, top + 1))];
}

function chartPanel(chart: Chart, place: number, top: number): Panel {
  const { unit, max } = chart;
  const w = columns / chartsPerRow;
  const y = top + Math.floor(place / chartsPerRow) * chartHeight;
  return {
    ...common(chart),
    type: 'timeseries',
    gridPos: { x: (place % chartsPerRow) * w, y, w, h: chartHeight },
    fieldConfig: { defaults: { unit, min: 0, ...(max === undefined ? {} : { max }) }, overrides: [] },
    options: {
      legend: { displayMode: 'list', placement: 'bottom', showLegend: true, calcs: [] },
      tooltip: { mode: 'multi', sort: 'desc' },
    },
  };
}

function common({ title, description, queries }: Chart) {
  return {
    ...{ title, datasource },
    ...(description === undefined ? {} : { description }),
    targets: queries.map(([expr, legendFormat], index) => ({
      ...{ refId: String.fromCharCode(65 + index), datasource, expr, legendFormat },
    })),
  };
}
