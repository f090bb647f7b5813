import { defaultCompactionPolicy } from '@quorate/replica/snapshot-options';
import { hostNameList, originList } from './allow-list.ts';
import { bcryptCostMax, quotaDefaultBytes, requestDefaultMaxBytes } from '@quorate/protocol';
import { authToken } from './auth-token.ts';
import { continuousBackupOptions } from './continuous-backup.ts';
import { initialMemberList } from './initial-members.ts';
import { budgetLeastBytes } from './memory-budget.ts';
import { advertiseUrls, listenUrls, protocolUrls } from './network-address.ts';
import { type DerivedOption, derivedOption, option, type Option } from './option.ts';
import { tlsOptions } from './tls-options.ts';
import {
  byteSize,
  choice,
  dnsName,
  duration,
  memberName,
  retention,
  text,
  trueOrFalse,
  wholeNumber,
  zeroForDefault,
} from './value-type.ts';

export const quotaWarnBytes = 8 * 1024 * 1024 * 1024;
export const quotaMaxBytes = 1024 * 1024 * 1024 * 1024;

/** The options that hold the URLs of a front. They all use the client port's certificate and the same checks. */
const frontUrlOptions = {
  listenClientUrls: option({
    name: 'listen-client-urls',
    type: listenUrls,
    default: ['http://127.0.0.1:2379'],
    summary: 'The member listens here for clients, with gRPC and HTTP on the same port.',
    reason:
      'By default only this machine can connect. For other addresses, use `https://` URLs with cluster-secret-file or cert-file.',
  }),
  listenClientHttpUrls: derivedOption({
    name: 'listen-client-http-urls',
    type: listenUrls,
    derivedDefault: 'none',
    summary: 'The member listens here for clients as well, but does not advertise these addresses.',
    reason: 'They serve gRPC and HTTP, as listen-client-urls does.',
  }),
  listenMetricsUrls: derivedOption({
    name: 'listen-metrics-urls',
    type: listenUrls,
    derivedDefault: 'none',
    summary: 'The member serves metrics and health here as well.',
    reason:
      'Only `/metrics`, `/health`, `/livez`, `/readyz` and `/version` are served, so monitoring needs no access to the data.',
  }),
  memcachedUrl: derivedOption({
    name: 'memcached-url',
    type: protocolUrls('memcached'),
    derivedDefault: 'none',
    summary: "The member serves memcached's protocol here, such as `memcached://127.0.0.1:11211`.",
    reason:
      'This gives memcached clients a [replicated cache](../guides/memcached.md). For other hosts, use a `memcacheds://` URL, which shares the TLS settings of the client port. Also set auto-compaction-retention, because replaced values take space until they are compacted.',
  }),
} as const;

export type FrontOption = keyof typeof frontUrlOptions;
export const frontOptions = Object.keys(frontUrlOptions) as readonly FrontOption[];

/** All options of a member, in the order of the documentation. */
export const options = {
  name: option({
    name: 'name',
    type: memberName,
    default: 'default',
    summary: 'Names this member in logs and listings.',
    reason:
      'The name must appear in initial-cluster. It never changes, because the id of the member is derived from it.',
  }),
  dataDir: derivedOption({
    name: 'data-dir',
    type: text('DIR'),
    derivedDefault: '`NAME.quorate` in the working directory',
    summary: 'Sets the directory for the log and data of this member.',
    reason: 'Use a local disk that flushes quickly: every write waits for a flush.',
  }),
  ...frontUrlOptions,
  advertiseClientUrls: derivedOption({
    name: 'advertise-client-urls',
    type: advertiseUrls,
    derivedDefault: 'where it listens for clients, but no Unix sockets if there is anything else',
    summary: 'Advertises these URLs to clients.',
    reason: 'Set it if clients reach the member by another address than the one it listens on.',
  }),
  memcachedPrefix: option({
    name: 'memcached-prefix',
    type: text('PREFIX'),
    default: 'memcached/',
    summary: "Stores the items of memcached's clients under keys that begin with this text.",
    reason: 'Other clients find them there. Use the same for all members.',
  }),
  cors: option({
    name: 'cors',
    type: originList,
    default: [],
    derivedDefault: 'none',
    summary: 'Web pages from these origins may call this member from a browser.',
    reason:
      'Such a page can do whatever its visitor could do. Clients that are not browsers need no permission.',
  }),
  hostWhitelist: option({
    name: 'host-whitelist',
    type: hostNameList,
    default: ['*'],
    summary:
      'Restricts the host names accepted in plaintext HTTP requests. It does not apply to gRPC, IP addresses and `localhost`.',
    reason:
      'Browsers reach keys only under a name that is listed, because a web page can point a DNS name of its own here. `*,db.example` lists one, and lets programs use any. Without `*`, such a page cannot read metrics and health either.',
  }),
  console: option({
    name: 'console',
    type: trueOrFalse,
    default: true,
    summary: 'Serves the console for browsers at `/console/`, where clients connect.',
    reason:
      'It has the same permissions as any other client, and asks for a login if authentication is enabled.',
  }),
  listenPeerUrls: option({
    name: 'listen-peer-urls',
    type: listenUrls,
    default: ['http://127.0.0.1:2380'],
    summary: 'The member listens here for the other members.',
    reason:
      'By default only this machine can connect. For other addresses, use `https://` URLs with cluster-secret-file or peer-cert-file.',
  }),
  initialAdvertisePeerUrls: derivedOption({
    name: 'initial-advertise-peer-urls',
    type: advertiseUrls,
    derivedDefault: 'where it listens for the other members',
    summary: 'The other members reach this one at this URL when the cluster is bootstrapped.',
    reason:
      'It must be the address of this member in initial-cluster. Set it if the member listens on another address.',
  }),
  initialCluster: derivedOption({
    name: 'initial-cluster',
    type: initialMemberList,
    derivedDefault: 'this member alone',
    summary: 'Lists the initial members of the cluster, including this one.',
    reason:
      'Every initial member needs the same list, because the ids of the cluster and of its members are derived from it.',
  }),
  discoverySrv: derivedOption({
    name: 'discovery-srv',
    type: dnsName(/^[a-z0-9_-]{1,63}(\.[a-z0-9_-]{1,63})*\.?$/i, 'DOMAIN', 'example.com'),
    derivedDefault: 'none',
    summary: 'Takes the initial members from the SRV records of this domain, instead of initial-cluster.',
    reason:
      'A member with an empty data directory looks up `_etcd-server-ssl._tcp.DOMAIN` once, or `_etcd-server._tcp.DOMAIN` if its own peer URL begins with `http://`. One record must match initial-advertise-peer-urls. All initial members must see the same records, because their ids are derived from host and port in them.',
  }),
  discoverySrvName: derivedOption({
    name: 'discovery-srv-name',
    type: dnsName(/^[a-z0-9_-]{1,40}$/i, 'SUFFIX', 'staging'),
    derivedDefault: 'none',
    summary:
      'Makes discovery-srv look up `_etcd-server-ssl-SUFFIX._tcp.DOMAIN` or `_etcd-server-SUFFIX._tcp.DOMAIN`.',
    reason: 'Use it for several clusters in one domain.',
  }),
  initialClusterState: option({
    name: 'initial-cluster-state',
    type: choice(['new', 'existing', 'auto']),
    default: 'new',
    summary:
      'Sets whether an empty member bootstraps a cluster (`new`), joins one (`existing`), or detects which (`auto`, the default with a cluster secret).',
    reason:
      'Add a member with `quorate member add` before it joins as `existing`. With `auto`, the members in initial-cluster bootstrap the cluster once all of them are running. A new member, or one that has lost its data, then joins automatically. Without a cluster secret it does so through QUORATE_ENDPOINTS, and a removed member rejoins too.',
  }),
  forceNewCluster: option({
    name: 'force-new-cluster',
    type: trueOrFalse,
    default: false,
    summary: 'Turns this member and its data into a new single-member cluster.',
    reason:
      'Use it when the majority is lost for good; `quorate recover` does the same and asks first. Writes that only the other members had are lost, and those members must never run with their data again. It removes ephemeral keys such as locks, and the start waits until their TTL has passed. It acts once, and again only after a start without it.',
  }),
  initialClusterToken: option({
    name: 'initial-cluster-token',
    type: text('TOKEN'),
    default: 'quorate-cluster',
    summary: 'Makes the cluster and member ids unique.',
    reason:
      'Give each cluster its own token, so that two clusters with the same addresses never mix. A member that is given a token joins no cluster with another one.',
  }),
  engine: option({
    name: 'engine',
    type: choice(['sqlite', 'lmdb', 'memory', 'segments']),
    default: 'sqlite',
    summary: 'Stores the data in `sqlite`, `segments`, `lmdb` or `memory`.',
    reason:
      'No engine loses acknowledged writes, because the log restores them. `sqlite` needs no installation. `segments` has a checksum for each record and writes fewer bytes, but is new. With it, one damaged record can stop a store that has a single member. `lmdb` needs a native package, and its commits wait for the disk. `memory` loads its last snapshot and the log at each start.',
  }),
  replication: option({
    name: 'replication',
    type: choice(['pipelined', 'vanilla', 'nilext']),
    default: 'pipelined',
    summary:
      'Sends entries to followers in batches (`pipelined`) or one at a time (`vanilla`); `nilext` adds writes that take one round trip.',
    reason:
      '`vanilla` is Raft as in figure 2 of the paper, for comparison: the leader writes an entry to its disk before it sends it. `nilext` helps where members are far apart: see [one-round-trip writes](../guides/one-round-trip-writes.md). Use the same for all members. To change it, restart one member after the other.',
  }),
  reads: option({
    name: 'reads',
    type: choice(['read-index', 'lease']),
    default: 'read-index',
    summary: 'Confirms linearizable reads with a majority (`read-index`), or by the clocks (`lease`).',
    reason:
      '`lease` saves a round trip, but is correct only while the clocks of the members run at nearly the same speed and no host is suspended: a leader whose machine was paused or migrated may answer with stale data.',
  }),
  heartbeatInterval: option({
    name: 'heartbeat-interval',
    type: duration({ minMs: 10, maxMs: 10_000, plainUnit: 'ms' }),
    default: 100,
    summary: 'Sets how often the leader sends heartbeats.',
    reason: 'Use about one round trip between the members, and the same for all of them.',
  }),
  electionTimeout: option({
    name: 'election-timeout',
    type: duration({ minMs: 50, maxMs: 50_000, plainUnit: 'ms' }),
    default: 1000,
    summary:
      'Sets how long a follower waits for a silent leader before it campaigns, unless `election-timeout-min` lets it act sooner.',
    reason:
      'A shorter time ends an outage sooner; a longer one tolerates slow networks and busy machines. Use at least five heartbeat intervals, and the same for all members.',
  }),
  electionTimeoutMin: derivedOption({
    name: 'election-timeout-min',
    type: duration({ minMs: 30, maxMs: 50_000, plainUnit: 'ms' }),
    derivedDefault:
      '`400ms`, or four heartbeat intervals if that is more; all of `election-timeout` if you set that',
    summary:
      'Sets the shortest silence after which followers replace a leader, where the network has been steady.',
    reason:
      'Followers wait longer, up to `election-timeout`, where heartbeats have been late. Use at least three heartbeat intervals. With `reads` `lease` they always wait all of `election-timeout`.',
  }),
  leaderPriority: option({
    name: 'leader-priority',
    type: wholeNumber({ min: -1000, max: 1000, placeholder: 'N' }),
    default: 0,
    summary: 'Makes this member preferred as the leader (above 0), or makes it avoid leading (below 0).',
    reason:
      'A leader hands over to a healthy member with a higher priority. Any voter can still win an election, so a priority never costs availability.',
  }),
  snapshotCount: option({
    name: 'snapshot-count',
    type: zeroForDefault(
      wholeNumber({ min: 0, max: 1_000_000_000, unit: 'entries', placeholder: 'N' }),
      defaultCompactionPolicy.entries,
    ),
    default: defaultCompactionPolicy.entries,
    summary: 'Compacts the log after this many applied entries.',
    reason:
      'A compaction flushes the engine to the disk. The engine `memory` writes all its data to a snapshot instead, and waits until the log has grown by half the size of that snapshot.',
  }),
  snapshotLogBytes: option({
    name: 'snapshot-log-bytes',
    type: byteSize({ min: 1024, max: 1024 * 1024 * 1024 * 1024 }),
    default: defaultCompactionPolicy.bytes,
    summary: 'Compacts the log after this many bytes of entries, if that comes first.',
    reason:
      'The log takes about this much disk space, plus the entries that a compaction keeps, plus two segments of up to 64 MiB. The default value shrinks with a small store or quota.',
  }),
  snapshotCatchupEntries: option({
    name: 'snapshot-catchup-entries',
    type: wholeNumber({ min: 0, max: 1_000_000_000, unit: 'entries', placeholder: 'N' }),
    default: defaultCompactionPolicy.tailEntries,
    summary: 'Keeps this many applied entries when the log is compacted.',
    reason: 'A follower that missed no more than these needs no snapshot.',
  }),
  snapshotCatchupBytes: option({
    name: 'snapshot-catchup-bytes',
    type: byteSize({ min: 0, max: 1024 * 1024 * 1024 * 1024 }),
    default: defaultCompactionPolicy.tailBytes,
    summary: 'Limits the bytes of the entries that a compaction keeps.',
    reason:
      'Without it, large entries would keep the log large. The default value shrinks with a small store or quota.',
  }),
  maxRequestBytes: option({
    name: 'max-request-bytes',
    type: byteSize({ min: 1024, max: 16 * 1024 * 1024 }),
    default: requestDefaultMaxBytes,
    summary: 'Limits the size of a write, keys and values together.',
    reason: 'A large write delays all that come after it.',
  }),
  memoryBudgetBytes: derivedOption({
    name: 'memory-budget-bytes',
    type: byteSize({ min: budgetLeastBytes, max: 1024 * 1024 * 1024 * 1024 }),
    derivedDefault: 'half of what the container or the machine has beyond 320 MiB',
    summary: 'Limits the memory for requests, answers, queues and caches.',
    reason:
      'Beyond it, clients get "too many requests". The keys and Node.js itself take memory [besides](../operating/sizing.md#memory-budget). Set it if the member shares its machine without a container limit.',
  }),
  quotaBackendBytes: option({
    name: 'quota-backend-bytes',
    type: zeroForDefault(byteSize({ min: 0, max: quotaMaxBytes }), quotaDefaultBytes),
    default: quotaDefaultBytes,
    summary: 'Limits the space for keys, values and history.',
    reason:
      'When live data fills it, the alarm NOSPACE is raised, and every member refuses writes that take space. Locks, leaders and writes that do not grow the data may use a sixteenth more. The alarm clears itself when enough keys have been deleted. Above 8 GiB the member warns, because all keys are in memory and a new member copies everything.',
  }),
  quotaCompaction: option({
    name: 'quota-compaction',
    type: trueOrFalse,
    default: true,
    summary:
      'Compacts the oldest revisions when 80 % of the quota are in use, so that history never fills it.',
    reason:
      'It also compacts when the index of the history could take a quarter of the memory. With `false`, there is no default retention and no reserve for locks, and history that nobody compacts ends in the alarm NOSPACE, as in etcd. Set it on all members, because a compaction by one applies to all.',
  }),
  corruptionCheckInterval: option({
    name: 'corruption-check-interval',
    type: duration({ minMs: 10, maxMs: 3_600_000, plainUnit: 'ms' }),
    default: 1000,
    summary: 'Sets how often the leader compares a slice of its records with the other members.',
    reason:
      'A slice has up to 1,024 records and costs each member a few milliseconds. A million records take about a quarter of an hour.',
  }),
  holdClusterVersion: option({
    name: 'hold-cluster-version',
    type: trueOrFalse,
    default: false,
    summary: 'Prevents the automatic raise of the cluster version after an upgrade.',
    reason:
      'Members can go back to the earlier release until `quorate cluster-version raise`. One member with this option is enough. It does not prevent the raise to version 6, which members need to serve. A new cluster with it stays at 6.',
  }),
  clusterVersionDelay: option({
    name: 'cluster-version-delay',
    type: duration({ minMs: 0, maxMs: 365 * 24 * 3_600_000 }),
    default: 3_600_000,
    summary: 'Sets how long after the upgrade of the last member the cluster version rises.',
    reason:
      "Earlier releases cannot run afterwards. The leader's value counts, and the time starts again when the leader changes or a member does not answer.",
  }),
  autoCompactionMode: option({
    name: 'auto-compaction-mode',
    type: choice(['periodic', 'revision']),
    default: 'periodic',
    summary: 'Compacts old revisions by their age (`periodic`) or by their number (`revision`).',
    reason: 'It has an effect only together with auto-compaction-retention.',
  }),
  autoCompactionRetention: option({
    name: 'auto-compaction-retention',
    type: retention,
    default: { kind: 'number', number: 0 },
    derivedDefault: '24 hours, and at least 250,000 replaced versions; `0` for an upgraded or restored store',
    summary: 'Keeps this much history; 0 keeps as much as the quota allows.',
    reason:
      'With `periodic`, give a time such as `30m` or a number of hours; with `revision`, a number of revisions. A shorter history takes less memory and disk. If it does not fit into the quota, quota-compaction keeps less.',
  }),
  maxTxnOps: option({
    name: 'max-txn-ops',
    type: wholeNumber({ min: 1, max: 10_000, unit: 'operations', placeholder: 'N' }),
    default: 128,
    summary: 'Limits the operations in one branch of a transaction.',
    reason: 'All other requests wait while a transaction is applied.',
  }),
  watchProgressNotifyInterval: option({
    name: 'watch-progress-notify-interval',
    type: duration({ minMs: 100, maxMs: 24 * 60 * 60 * 1000 }),
    default: 10 * 60 * 1000,
    summary: 'Sets how often a watcher that asks for progress is told its revision.',
    reason:
      'Clients that watch quiet keys can then resume at a recent revision, before it is compacted. Each interval is up to a tenth longer, at random.',
  }),
  ...tlsOptions,
  ...continuousBackupOptions,
  backupDir: derivedOption({
    name: 'backup-dir',
    type: text('DIR'),
    derivedDefault: 'none: no periodic snapshots are saved',
    summary: 'Saves periodic snapshots to this directory.',
    reason:
      'It must be outside data-dir, and is best on another disk. The snapshots are not encrypted. One member of a cluster is enough; a second one covers its absence.',
  }),
  backupInterval: option({
    name: 'backup-interval',
    type: duration({ minMs: 10_000, maxMs: 30 * 24 * 60 * 60 * 1000 }),
    default: 60 * 60 * 1000,
    summary: 'Sets how often a snapshot is saved to `backup-dir`.',
    reason: 'If the cluster is lost, so are the writes since the last backup.',
  }),
  backupKeep: option({
    name: 'backup-keep',
    type: wholeNumber({ min: 1, max: 10_000, unit: 'backups', placeholder: 'N' }),
    default: 24,
    summary: 'Keeps this many of the newest snapshots in `backup-dir`.',
    reason: 'Each is as large as the data. The member removes only its own files.',
  }),
  startEmpty: option({
    name: 'start-empty',
    type: trueOrFalse,
    default: false,
    mayBeEmpty: true,
    summary: 'Starts without looking for an earlier backup of this cluster.',
    reason:
      'Without it, members without data [refuse to start](../operating/restore.md#members-refuse-to-start-empty) beside their backup in `backup-url` or `backup-dir`, and after a restore that did not finish. It also ends the wait for a bucket that does not answer, and keeps a directory that was created without its backup. Give it for one start only: `quorate doctor` warns while it is set. It deletes only the files of an unfinished restore.',
  }),
  clientSnapshotFormat: option({
    name: 'client-snapshot-format',
    type: choice(['quorate', 'etcd']),
    default: 'quorate',
    mayBeEmpty: true,
    summary: 'Chooses the format that `etcdctl snapshot save` gets: `quorate` or `etcd`.',
    reason:
      "With `etcd`, backup jobs that check the file with `etcdutl` go on working. Such a file [lacks scrypt passwords and client sessions](etcd-snapshots.md#export-to-etcd). Quorate's own clients and `backup-dir` always get Quorate's format.",
  }),
  authToken: option({
    name: 'auth-token',
    type: authToken,
    default: { kind: 'simple' },
    summary: 'Chooses the tokens that users get when they log in: `simple` ones, or JSON Web Tokens.',
    reason:
      'Other programs can check JSON Web Tokens: write `jwt,sign-method=RS256,priv-key=FILE,pub-key=FILE,ttl=10m`. Such a token ends after `ttl`, 5 minutes by default, even while it is used. A member without `priv-key` accepts tokens but does not issue them. Use the same method and keys for all members.',
  }),
  authTokenTtl: option({
    name: 'auth-token-ttl',
    type: duration({ minMs: 1000, maxMs: 365 * 24 * 60 * 60 * 1000 }),
    default: 5 * 60 * 1000,
    summary: 'Sets how long a simple token is valid after it was issued, and after each use.',
    reason:
      'A shorter time protects better against stolen tokens; with a longer one, clients log in less often. The clocks of the members may differ by up to 30 seconds.',
  }),
  passwordHash: option({
    name: 'password-hash',
    type: choice(['scrypt', 'bcrypt']),
    default: 'scrypt',
    summary: 'Chooses the hash algorithm for passwords set through this member.',
    reason:
      'scrypt resists guessing better, but only passwords with `bcrypt` can move to etcd. These have at most 72 bytes. Every member checks both kinds. Use the same value for all members.',
  }),
  bcryptCost: option({
    name: 'bcrypt-cost',
    type: wholeNumber({ min: 4, max: bcryptCostMax, unit: 'doublings', placeholder: 'N' }),
    default: 10,
    summary: 'Sets the cost of new hashes with `password-hash: bcrypt`.',
    reason: 'Each step doubles the time of a login.',
  }),
  auditLog: derivedOption({
    name: 'audit-log',
    type: text('FILE'),
    derivedDefault: 'none',
    summary: 'Writes an audit log to this file, as JSON Lines.',
    reason:
      'It has keys and names, but no values and no passwords. The file can be renamed or emptied at any time. If it cannot be written, the member goes on serving and reports what is lost. Use `/dev/stdout` in a container.',
  }),
  auditLogCalls: option({
    name: 'audit-log-calls',
    type: choice(['changes', 'all']),
    default: 'changes',
    summary:
      'Records writes, logins, administration and refused calls (`changes`), or reads as well (`all`).',
    reason: 'With `all`, the file grows by some hundred bytes with each read.',
  }),
  slowRequestThreshold: option({
    name: 'slow-request-threshold',
    type: duration({ minMs: 0, maxMs: 60_000, plainUnit: 'ms' }),
    default: 100,
    mayBeEmpty: true,
    summary: 'Logs a request that takes longer, with the time of each stage; 0 turns this off.',
    reason:
      'The [lines](../operating/troubleshooting.md#requests-are-slow) are rate-limited, and have no keys and no values. Raise it if the members are so far apart that every write takes longer.',
  }),
  logLevel: option({
    name: 'log-level',
    type: choice(
      ['trace', 'debug', 'info', 'warn', 'error'],
      {},
      {
        warning: 'warn',
        dpanic: 'error',
        panic: 'error',
        fatal: 'error',
      },
    ),
    default: 'info',
    summary: 'Sets the lowest level that is logged.',
    reason: '`info` reports elections, leaders and connections; `debug` adds what each peer does.',
  }),
  logFormat: option({
    name: 'log-format',
    type: choice(['auto', 'pretty', 'json'], {}, { console: 'pretty' }),
    default: 'auto',
    summary: 'Sets the format of the log, which goes to standard error.',
    reason:
      '`pretty` writes lines for people, `json` one object a line. `auto` is `pretty` on a terminal and `json` otherwise.',
  }),
} as const;

/** Names the configuration file. It is not in `options`, because a file cannot name itself. */
export const configFileOption: DerivedOption<string> = derivedOption({
  name: 'config-file',
  type: text('FILE'),
  derivedDefault: 'none',
  summary: 'Reads options from a YAML or JSON file.',
  reason: 'Its keys are the names of the options. Flags and environment variables override it.',
});

export type OptionKey = keyof typeof options;

/** The options that were given, from all sources. */
export type StatedOptions = {
  readonly [Key in OptionKey]?: (typeof options)[Key] extends Option<infer T> ? T : never;
};
