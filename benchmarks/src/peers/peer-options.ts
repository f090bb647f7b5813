import { parseAlsoEngine, parseSettings, settingsFlags } from '../comparison/comparison-options.ts';
import type { Settings } from '../comparison/settings.ts';
import { choice, readFlags } from '../options.ts';
import { peerRowsOf } from './peer-rows.ts';

const peerNames = ['valkey', 'nats', 'postgres', 'floor'] as const;
export type PeerName = (typeof peerNames)[number];

export type PeerOptions = Settings & {
  readonly peers: readonly PeerName[];
  /** A commit or another checkout of Quorate, which gets a column too. */
  readonly against?: string;
  readonly alsoEngine?: Settings['engine'];
  readonly json: boolean;
};

const rows = peerRowsOf(parseSettings({}));
const rowNames = rows.map(({ name }) => name);

export const peerUsage = `Usage: npm run bench -- --peers [NAMES] [options]

Compares Quorate with other stores on this machine: three members each, without TLS, each through its usual Node.js
client, and each flushing on a majority before it acknowledges. Needs Linux. Valkey and PostgreSQL come from the PATH, Go
builds NATS, and npm installs the clients at the first run. The row durability needs strace.

  --peers [NAMES]      some of ${peerNames.join(',')}, or none (default all); the floor is a bare Node.js program
  --against VERSION    add a column for a commit, or for another checkout after its npm ci
  --only NAMES         measure only these rows, separated by commas (default all)
  --keys N             keys (default 1000)
  --value-size BYTES   size of each value (default 256)
  --in-flight N        requests under way at a time in the rows puts and gets (default 1000)
  --duration SECONDS   length of a turn (default 2)
  --rounds N           rounds that count (default 3)
  --warm-up SECONDS    rounds of at least this time in all come first, and do not count (default 4)
  --replication MODE   Quorate's: vanilla or pipelined (default pipelined)
  --engine NAME        Quorate's: sqlite, segments, memory or lmdb (default sqlite)
  --also-engine NAME   add a column for Quorate with this engine
  --profile DIRECTORY  save CPU profiles of Quorate there, as ROW-MEMBER.cpuprofile and ROW-client.cpuprofile; slows it
  --json               print one JSON document instead of a Markdown table
  --help               print this text

Rows:
${rows.map(({ name, title }) => `  ${name.padEnd(21)}${title}`).join('\n')}`;

const { only: text, help: flag } = settingsFlags;
const flags = {
  peers: text,
  against: text,
  only: text,
  keys: text,
  'value-size': text,
  'in-flight': text,
  duration: text,
  rounds: text,
  'warm-up': text,
  replication: text,
  engine: text,
  'also-engine': text,
  profile: text,
  json: flag,
  help: flag,
} as const;

export function asksForPeers(args: readonly string[]): boolean {
  return args.some((word) => word === '--peers' || word.startsWith('--peers='));
}

/** Parses a command line with `--peers`. Returns null for `--help`. Throws a UsageError. */
export function parsePeerOptions(args: readonly string[]): PeerOptions | null {
  // `parseArgs` knows no flag whose value is optional.
  const complete = args.map((word, index) =>
    word === '--peers' && (args[index + 1] ?? '-').startsWith('-') ? `--peers=${peerNames.join(',')}` : word,
  );
  const { peers = '', against, only, json = false, help, ...values } = readFlags(complete, flags);
  if (help === true) return null;
  const chosen = peers === 'none' ? [] : peers.split(',').map((name) => choice('peers', name, peerNames));
  return {
    // With the row `puts`, `--keys` sizes the small store. One client needs seconds to get all code compiled.
    ...parseSettings({ 'warm-up': '4', ...values, only: 'puts', connections: '1', plaintext: true }),
    only: only?.split(',').map((name) => choice('only', name, rowNames)) ?? rowNames,
    peers: [...new Set(chosen)],
    ...(against !== undefined && { against }),
    ...parseAlsoEngine(values['also-engine']),
    json,
  };
}
