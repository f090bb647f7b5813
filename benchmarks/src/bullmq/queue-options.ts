import { parseSettings, settingsFlags } from '../comparison/comparison-options.ts';
import type { Settings } from '../comparison/settings.ts';
import { choice, integer, readFlags, UsageError } from '../options.ts';
import { queueRows } from './queue-rows.ts';

const peerNames = ['valkey', 'postgres'] as const;

export type QueueOptions = Pick<Settings, 'members' | 'rounds' | 'only'> & {
  readonly peers: readonly (typeof peerNames)[number][];
  /** Null leaves the number to each row. */
  readonly jobs: number | null;
  readonly backlog: number;
  readonly json: boolean;
};

const rowNames = queueRows.map(({ name }) => name);
const defaultRows = queueRows.filter(({ table }) => table === 'peers').map(({ name }) => name);

export const queueUsage = `Usage: npm run bench -- bullmq [options]

Compares BullMQ on Quorate, Valkey and PostgreSQL, each flushing every write before it answers. Needs Linux. Valkey and
PostgreSQL come from the PATH, and npm installs BullMQ at the first run.

  --members N    1 or 3 (default 1); Valkey runs only with 1, because BullMQ does not wait for its replicas
  --peers NAMES  some of ${peerNames.join(',')}, or none (default all that can run)
  --only NAMES   rows, separated by commas (default ${defaultRows.join(',')}); the others run on Quorate alone
  --jobs N       jobs in a turn (default 2000 with a concurrency of 1, 4000 for jobs of 20 ms, otherwise 10000)
  --rounds N     rounds that count, after one that warms up (default 3)
  --backlog N    jobs in each backlog of the row backlog (default 1000000)
  --json         print one JSON document instead of Markdown tables
  --help         print this text

Rows:
${queueRows.map(({ name, title }) => `  ${name.padEnd(15)}${title}`).join('\n')}`;

const { only: text, help: flag } = settingsFlags;
const flags = {
  members: text,
  peers: text,
  only: text,
  jobs: text,
  rounds: text,
  backlog: text,
  json: flag,
  help: flag,
};

/** Returns null for `--help`. Throws a UsageError. */
export function parseQueueOptions(args: readonly string[]): QueueOptions | null {
  const { members = '1', rounds = '3', backlog = '1000000', only, jobs, ...values } = readFlags(args, flags);
  if (values.help === true) return null;
  const isReplicated = choice('members', members, ['1', '3']) === '3';
  const { peers = isReplicated ? 'postgres' : peerNames.join(','), json = false } = values;
  const chosen = peers === 'none' ? [] : peers.split(',').map((name) => choice('peers', name, peerNames));
  if (isReplicated && chosen.includes('valkey')) {
    throw new UsageError('--peers valkey needs --members 1, because BullMQ does not wait for its replicas');
  }
  return {
    members: Number(members),
    rounds: integer('rounds', rounds, 1, 100),
    only: only?.split(',').map((name) => choice('only', name, rowNames)) ?? defaultRows,
    peers: [...new Set(chosen)],
    jobs: jobs === undefined ? null : integer('jobs', jobs, 1, 100_000),
    backlog: integer('backlog', backlog, 1, 10_000_000),
    json,
  };
}

/** The settings with which the clusters start. */
export function clusterSettings({ members }: QueueOptions): Settings {
  return parseSettings({ members: String(members), plaintext: true });
}
