import { resolve } from 'node:path';
import { choice, integer, readFlags, UsageError } from '../options.ts';
import { storesOf } from './rows.ts';
import type { Settings } from './settings.ts';

export type ComparisonOptions = Settings & {
  readonly etcd: boolean;
  /** A commit or another checkout of Quorate, which takes the place of etcd. */
  readonly against?: string;
  /** Compares Quorate with a continuous backup to this URL, and without one. */
  readonly backup?: string;
  readonly alsoEngine?: Settings['engine'];
  readonly json: boolean;
};

const engines = ['sqlite', 'segments', 'memory', 'lmdb'] as const;
const stores = storesOf(parseLoads({}, []));
const rowNames: readonly string[] = stores.flatMap(({ rows }) => rows.map(({ name }) => name));

/** The help for the flags of `settingsFlags`. */
export const settingsUsage = `  --only NAMES         measure only these rows or stores, separated by commas (default all)
  --keys N             keys of the large store (default 1000000); if --only leaves it out, of the small one (default 1000);
                       with only the watch rows, a list of how many keys are watched (default 1,WATCHERS)
  --value-size BYTES   size of each value, except Kubernetes' (default 256)
  --plaintext          no TLS and no logins
  --connections N      connections of the puts and gets (default 100)
  --in-flight N        requests that they keep under way at a time (default 1000; 64 for watched keys)
  --rate N             puts a second in the rows with a steady rate (default 200)
  --watchers N         watchers in the watch rows (default 1000)
  --streams N          connections that carry them (default 10)
  --snapshot-count N   entries after which the large store's members compact their logs (default 10000)
  --duration SECONDS   how long each load is sent in each round, at least (default 2)
  --rounds N           rounds that count (default 3)
  --warm-up SECONDS    rounds of at least this time in all come first, and do not count (default 1)
  --members 1|3|5      members of each cluster; 1 leaves out new-member (default 3)
  --replication MODE   vanilla or pipelined (default pipelined)
  --engine NAME        sqlite, segments, memory or lmdb (default sqlite)
  --profile DIRECTORY  save CPU profiles of Quorate's main threads there, as ROW-MEMBER.cpuprofile; slows them
  --help               print this text

Stores and their rows:
${stores
  .flatMap(({ name, rows }) => [`  ${name}`, ...rows.map((row) => `    ${row.name.padEnd(19)}${row.title}`)])
  .join('\n')}`;

export const comparisonUsage = `Usage: npm run bench -- [options]

Compares Quorate with the current etcd on this machine, through etcd's own client, with mutual TLS and a user with a
role. Each store gets a new cluster of both, and they take turns in each row. Needs Go, which builds etcd and the load
at the first run. Quorate's members run from a build, as users install it.

  --against VERSION    compare with a commit, or with another checkout after its npm ci, instead of etcd
  --backup URL         compare members with this --backup-url and members without, instead of etcd
  --peers [NAMES]      compare with Valkey, NATS and PostgreSQL, in rows of their own: see --peers --help
  --also-engine NAME   add a last column for Quorate with this engine; the ratio stays that of the first two
  --no-etcd            measure Quorate alone
  --json               print one JSON document instead of Markdown tables
${settingsUsage}`;

const text = { type: 'string' } as const;
const flag = { type: 'boolean' } as const;

/** The flags that the comparison and the guard share. */
export const settingsFlags = {
  only: text,
  keys: text,
  'value-size': text,
  plaintext: flag,
  connections: text,
  'in-flight': text,
  rate: text,
  watchers: text,
  streams: text,
  'snapshot-count': text,
  'warm-up': text,
  duration: text,
  rounds: text,
  members: text,
  replication: text,
  engine: text,
  profile: text,
  help: flag,
} as const;

/** Parses the command line. Returns null for `--help`. Throws a UsageError. */
export function parseComparisonOptions(args: readonly string[]): ComparisonOptions | null {
  const values = readFlags(args, {
    ...settingsFlags,
    etcd: flag,
    against: text,
    backup: text,
    'also-engine': text,
    json: flag,
  });
  const { against, backup } = values;
  if (values.help === true) return null;
  if (backup !== undefined && against !== undefined) {
    throw new UsageError('--backup and --against both choose what to compare with; give one of them');
  }
  return {
    ...parseSettings(values),
    etcd: (against ?? backup) === undefined && (values.etcd ?? true),
    ...(against !== undefined && { against }),
    ...(backup !== undefined && { backup }),
    ...parseAlsoEngine(values['also-engine']),
    json: values.json ?? false,
  };
}

export function parseAlsoEngine(name: string | undefined): Pick<ComparisonOptions, 'alsoEngine'> {
  return name === undefined ? {} : { alsoEngine: choice('also-engine', name, engines) };
}

type Flags = ReturnType<typeof readFlags<typeof settingsFlags>>;

/** Throws a UsageError. */
export function parseSettings(values: Flags): Settings {
  const only = (values.only?.split(',').flatMap(rowsOf) ?? rowNames).filter(
    (row) => values.members !== '1' || row !== 'new-member',
  );
  if (only.length === 0) throw new UsageError('new-member needs --members 3 or 5');
  const settings = { only, ...parseLoads(values, only) };
  if (!storesOf(settings).some(({ rows }) => rows.some(({ name }) => only.includes(name)))) {
    throw new UsageError('the row watch needs 1 in --keys, and spread-watch more keys and --watchers');
  }
  return settings;
}

function parseLoads(values: Flags, only: readonly string[]): Omit<Settings, 'only'> {
  const isWatch = only.every((row) => row.endsWith('watch'));
  const isLarge = only.some((row) => rowsOf('large').includes(row));
  const keys = (isMeant: boolean, otherwise: string): string => (isMeant ? values.keys : null) ?? otherwise;
  const connections = integer('connections', values.connections ?? '100', 1, 10_000);
  const watchers = integer('watchers', values.watchers ?? '1000', 1, 100_000);
  return {
    keys: integer('keys', keys(isLarge, '1000000'), 1, 10_000_000),
    smallKeys: integer('keys', keys(!isLarge && !isWatch, '1000'), 1, 10_000_000),
    watchedKeys: keys(isWatch, watchers === 1 ? '1' : `1,${watchers}`)
      .split(',')
      .map((each) => integer('keys', each, 1, watchers)),
    watchers,
    streams: integer('streams', values.streams ?? '10', 1, 1000),
    watchInFlight: integer('in-flight', values['in-flight'] ?? '64', 1, 100_000),
    rate: integer('rate', values.rate ?? '200', 1, 10_000),
    snapshotCount: integer('snapshot-count', values['snapshot-count'] ?? '10000', 1, 1_000_000),
    valueSizeBytes: integer('value-size', values['value-size'] ?? '256', 0, 1_048_576),
    plaintext: values.plaintext ?? false,
    connections,
    inFlight: integer('in-flight', values['in-flight'] ?? '1000', isWatch ? 1 : connections, 100_000),
    durationSeconds: integer('duration', values.duration ?? '2', 1, 3600),
    warmUpSeconds: integer('warm-up', values['warm-up'] ?? '1', 0, 3600),
    rounds: integer('rounds', values.rounds ?? '3', 1, 100),
    singleRounds: 1,
    members: Number(choice('members', values.members ?? '3', ['1', '3', '5'])),
    replication: choice('replication', values.replication ?? 'pipelined', ['vanilla', 'pipelined']),
    engine: choice('engine', values.engine ?? 'sqlite', engines),
    ...(values.profile !== undefined && { profile: resolve(values.profile) }),
  };
}

function rowsOf(word: string): string[] {
  choice('only', word, [...stores.map(({ name }) => name), ...rowNames]);
  return stores.find(({ name }) => name === word)?.rows.map(({ name }) => name) ?? [word];
}
