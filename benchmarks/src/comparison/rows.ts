import { measureIdle, measureMemory } from './cluster-usage.ts';
import { Deployment } from './deployment.ts';
import { measureHotKey, roundTripMs } from './hot-key.ts';
import { type Load, sendLoad, sendLoadDuring, steadyPuts } from './load.ts';
import { measureCompaction, measureNewMember, measureRestart, measureSnapshot } from './maintenance.ts';
import { sendOwnPuts } from './own-client.ts';
import { fillPageCache } from './page-cache.ts';
import { historyRevisions, measureResumedWatches } from './resumed-watches.ts';
import { latency, type Sample, throughput } from './sample.ts';
import type { Settings } from './settings.ts';

/** One thing that is measured at each system. */
export type Row = {
  /** For `--only`. */
  readonly name: string;
  readonly title: string;
  /** Whether it has a single turn without a warm-up, because it takes long or cannot change. */
  readonly isSingle?: boolean;
  readonly measure: (deployment: Deployment) => Sample | Promise<Sample>;
};

/** Rows that share a new cluster of each system. They are measured in this order. */
export type Store = {
  /** For `--only`. */
  readonly name: string;
  /** Default: that of the settings, as for `valueSizeBytes`. */
  readonly keys?: number;
  readonly valueSizeBytes?: number;
  /** How often every key is written before the first row. */
  readonly versions: number;
  /** For the members of all systems. */
  readonly flags?: readonly string[];
  readonly rows: readonly Row[];
};

const clients = (count: number): Pick<Load, 'connections' | 'inFlight'> => ({
  connections: count,
  inFlight: count,
});
const loneRows: readonly Row[] = [
  loadRow('lone', 'puts of one client at the leader', { operation: 'put', atLeader: true, ...clients(1) }),
  loadRow('lone-follower', 'puts of one client at a follower', {
    operation: 'put',
    atFollower: true,
    ...clients(1),
  }),
  loadRow('lone-gets', 'gets of one client at the leader', {
    operation: 'get',
    atLeader: true,
    ...clients(1),
  }),
  loadRow('lone-follower-gets', 'gets of one client at a follower', {
    operation: 'get',
    atFollower: true,
    ...clients(1),
  }),
];
const ranges: Load = { operation: 'range', ...clients(3) };

export const storesOf = (settings: Omit<Settings, 'only'>): readonly Store[] => [
  {
    name: 'empty',
    keys: settings.smallKeys,
    versions: 0,
    rows: [
      { name: 'start', title: `${settings.rate} puts a second at a new cluster`, measure: measureFirstPuts },
      singleRow('idle', 'no requests', measureIdle),
    ],
  },
  {
    name: 'small',
    keys: settings.smallKeys,
    versions: 1,
    rows: [
      loadRow('puts', 'puts at the leader', { operation: 'put', atLeader: true }),
      loadRow('spread-puts', 'puts at all members', { operation: 'put' }),
      { name: 'own-client', title: "puts, each through its system's client", measure: measureOwnClient },
      loadRow('gets', 'linearizable gets', { operation: 'get' }),
      loadRow('serializable-gets', 'serializable gets', { operation: 'get-serializable' }),
      ...loneRows,
      { name: 'steady', title: `${settings.rate} puts a second`, measure: measureSteadyPuts },
      ...settings.watchedKeys.map((keys) => watchRow(settings, keys)),
      loadRow('keep-alives', 'keep-alives on 8 streams', {
        operation: 'keep-alive',
        atLeader: true,
        connections: 8,
      }),
      singleRow('memory', 'memory after these loads', measureMemory),
      {
        name: 'hot-key',
        title: `${settings.rate} mixed writes a second to one key, ${roundTripMs} ms away`,
        measure: measureHotKey,
      },
    ],
  },
  {
    name: 'kubernetes',
    keys: 5000,
    valueSizeBytes: 4096,
    versions: 4,
    rows: [
      loadRow(
        'lists',
        "Kubernetes' lists in pages of 500, 4 clients",
        { operation: 'list', ...clients(4) },
        'page',
      ),
      loadRow(
        'updates',
        'read, then compare and write, 64 clients',
        { operation: 'update', ...clients(64) },
        'update',
      ),
    ],
  },
  pagesStore(),
  historyStore(settings),
  largeStore(settings),
];

/** Smaller than the large store, because etcd loads and sorts the whole range for each descending page. */
function pagesStore(): Store {
  const row = (order: string, operation: Load['operation']): Row =>
    loadRow(`${order}-pages`, `${order} pages of 500 keys, one client`, { operation, ...clients(1) }, 'page');
  return {
    name: 'pages',
    keys: 100_000,
    versions: 1,
    rows: [row('ascending', 'list'), row('descending', 'descending-list')],
  };
}

function historyStore({ watchers }: Omit<Settings, 'only'>): Store {
  const title = `${watchers.toLocaleString('en')} watches resume in ${historyRevisions.toLocaleString('en')} revisions`;
  return {
    name: 'history',
    keys: 2000,
    versions: 1,
    rows: [{ name: 'resume', title, measure: (deployment) => measureResumedWatches(deployment, watchers) }],
  };
}

function largeStore(settings: Omit<Settings, 'only'>): Store {
  return {
    name: 'large',
    versions: 1,
    // Transactions fill the store with few entries. A new member must still get a snapshot, as after single puts.
    flags: [`--snapshot-count=${settings.snapshotCount}`],
    rows: [
      { name: 'ranges', title: 'ranges of 500 keys, 3 clients', measure: measureRanges },
      {
        name: 'puts-beside-ranges',
        title: `${settings.rate} puts a second beside these ranges`,
        measure: measurePutsBesideRanges,
      },
      singleRow('large-memory', 'memory of the large store', measureMemory),
      singleRow('snapshot', `${settings.rate} puts a second while a snapshot is saved`, measureSnapshot),
      singleRow('crash', 'a follower serves after a kill', (deployment) =>
        measureRestart(deployment, 'SIGKILL'),
      ),
      singleRow('restart', 'a follower serves after a stop', (deployment) =>
        measureRestart(deployment, 'SIGTERM'),
      ),
      singleRow('new-member', 'a new member serves', measureNewMember),
      singleRow(
        'compaction',
        `${settings.rate} puts a second while a version of every key is compacted`,
        measureCompaction,
      ),
    ],
  };
}

function watchRow({ watchers, streams, watchInFlight }: Omit<Settings, 'only'>, keys: number): Row {
  const spread = keys === watchers ? 'a key each' : `${keys.toLocaleString('en')} keys`;
  return loadRow(
    keys === 1 ? 'watch' : 'spread-watch',
    `${watchers.toLocaleString('en')} watchers of ${keys === 1 ? 'one key' : spread}`,
    { operation: 'watch', connections: streams, watchers, keys, inFlight: Math.min(watchInFlight, keys) },
    'event',
    watchers / keys,
  );
}

function loadRow(name: string, title: string, load: Load, what?: string, each?: number): Row {
  return {
    name,
    title,
    measure: async (deployment) => throughput(await sendLoad(deployment, load), what, each),
  };
}

function singleRow(name: string, title: string, measure: Row['measure']): Row {
  return { name, title, measure, isSingle: true };
}

async function measureSteadyPuts(deployment: Deployment): Promise<Sample> {
  return latency(await sendLoad(deployment, steadyPuts(deployment)));
}

async function measureFirstPuts({ run, system, contents }: Deployment): Promise<Sample> {
  await using fresh = await Deployment.start(run, system, contents);
  return await measureSteadyPuts(fresh);
}

async function measureOwnClient(deployment: Deployment): Promise<Sample> {
  if (deployment.isQuorate) return throughput(await sendOwnPuts(deployment));
  return throughput(await sendLoad(deployment, { operation: 'put', atLeader: true }));
}

/**
 * Some machines drop unused files from the page cache, as while the next system is filled. The first rounds would then
 * measure the disk, and the later ones the store.
 */
async function measureRanges(deployment: Deployment): Promise<Sample> {
  await fillPageCache(deployment.directory);
  return throughput(await sendLoad(deployment, ranges), 'range');
}

/** The ranges are shown too, because a store could favour the puts by starving them. Their CPU time includes the puts'. */
async function measurePutsBesideRanges(deployment: Deployment): Promise<Sample> {
  await fillPageCache(deployment.directory);
  const [read, puts] = await sendLoadDuring(deployment, ranges, () =>
    sendLoad(deployment, steadyPuts(deployment)),
  );
  const values = {
    'ranges/s': read.requests / read.seconds,
    'CPU µs/range': (read.cpuMs * 1000) / read.requests,
  };
  return latency(puts, { values, loads: [read] });
}
