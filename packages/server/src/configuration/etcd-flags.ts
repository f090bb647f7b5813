/**
 * How a member treats a flag of etcd.
 *
 * - `same`: an option with the same meaning.
 * - `differs`: an option with a difference, which the note explains.
 * - `idle`: accepted without effect. The note says why.
 * - `fixed`: accepted only with etcd's default. The note says why.
 */
export type EtcdFlagKind = 'same' | 'differs' | 'idle' | 'fixed';

export type EtcdFlag = {
  readonly name: string;
  /** etcd's default. May be empty. */
  readonly default: string;
  /** Other values that mean the same as the default. */
  readonly synonyms: readonly string[];
  readonly kind: EtcdFlagKind;
  /** Completes a sentence that begins with the flag, such as `--wal-dir is not supported: NOTE`. */
  readonly note: string;
};

const plaintext =
  'an `http://` URL that other hosts can reach needs `allow-plaintext`; an `https://` URL without a CA needs `allow-anonymous`, unless it is for clients that log in';
const gateway = 'the gateway calls the member without a connection';
const discovery = 'use initial-cluster or discovery-srv, or add members to a running cluster';
const bbolt = 'it tunes a storage engine of etcd';
const root = 'it must have a root certificate; an intermediate one alone is refused';
const onePeerUrl = 'of several URLs of a member, the others call only one';
const tracing = 'traces are not exported';

/** Every flag of etcd 3.4 to 3.7, in the order of its help. */
export const etcdFlags: readonly EtcdFlag[] = [
  differs('name', 'default', 'up to 220 letters, digits, `.`, `_` and `-`'),
  differs(
    'data-dir',
    '${name}.etcd',
    'the default is `NAME.quorate`; an empty flag, and a directory with data of etcd, are refused',
  ),
  fixed('wal-dir', '', 'the log is in data-dir'),
  differs(
    'snapshot-count',
    '10000',
    'the default, also for 0, is 100000, and `snapshot-log-bytes` counts as well',
  ),
  differs('heartbeat-interval', '100', 'at least 10'),
  differs(
    'election-timeout',
    '1000',
    'at least 50; unless it is set, a silent leader may be replaced after 400 ms',
  ),
  idle('initial-election-tick-advance', 'true', 'members elect a leader as soon as they reach each other'),
  differs('listen-peer-urls', 'http://localhost:2380', plaintext),
  differs('listen-client-urls', 'http://localhost:2379', plaintext),
  differs(
    'listen-client-http-urls',
    '',
    'these URLs serve gRPC as well, and `listen-client-urls` still serves HTTP',
  ),
  idle('max-snapshots', '5', 'old snapshots are removed as soon as a newer one is safe'),
  idle('max-wals', '5', 'the log is cut as soon as it is not needed'),
  idle('memory-mlock', 'false', bbolt),
  differs(
    'quota-backend-bytes',
    '0',
    'units such as `2GiB` are understood; a negative number means the largest quota, 1 TiB',
  ),
  idle('backend-bbolt-freelist-type', 'map', bbolt),
  idle('backend-batch-interval', '', bbolt),
  idle('backend-batch-limit', '0', bbolt),
  differs('max-txn-ops', '128', 'at most 10000'),
  differs('max-request-bytes', '1572864', '1KiB to 16MiB'),
  idle(
    'max-concurrent-streams',
    '4294967295',
    'a connection carries 2048 calls at a time, 1024 of them streams',
  ),
  fixed('enable-grpc-gateway', 'true', 'the gateway is always there'),
  idle('grpc-keepalive-min-time', '5s', 'clients may ping as often as they like'),
  idle('grpc-keepalive-interval', '2h', 'a quiet client is pinged every two hours'),
  idle('grpc-keepalive-timeout', '20s', 'a client has 20 seconds to answer a ping'),
  idle('socket-reuse-port', 'false', 'a port belongs to one member'),
  idle('socket-reuse-address', 'false', 'addresses in TIME_WAIT can always be bound'),
  idle('raft-read-timeout', '5s', 'members ping each other'),
  idle('raft-write-timeout', '5s', 'members ping each other'),
  idle('feature-gates', '', 'there are no features of etcd to switch'),
  differs('initial-advertise-peer-urls', 'http://localhost:2380', onePeerUrl),
  differs('initial-cluster', 'default=http://localhost:2380', `at most nine members; ${onePeerUrl}`),
  same('initial-cluster-state', 'new'),
  differs('initial-cluster-token', 'etcd-cluster', 'the default is `quorate-cluster`'),
  same('advertise-client-urls', 'http://localhost:2379'),
  fixed('discovery', '', discovery),
  fixed('discovery-token', '', discovery),
  fixed('discovery-endpoints', '', discovery),
  idle('discovery-dial-timeout', '2s', discovery),
  idle('discovery-request-timeout', '5s', discovery),
  idle('discovery-keepalive-time', '2s', discovery),
  idle('discovery-keepalive-timeout', '6s', discovery),
  idle('discovery-insecure-transport', 'true', discovery),
  idle('discovery-insecure-skip-tls-verify', 'false', discovery),
  idle('discovery-cert', '', discovery),
  idle('discovery-key', '', discovery),
  idle('discovery-cacert', '', discovery),
  idle('discovery-user', '', discovery),
  idle('discovery-password', '', discovery),
  idle('discovery-fallback', 'exit', discovery),
  idle('discovery-proxy', '', discovery),
  differs(
    'discovery-srv',
    '',
    'either the records for `https://` count or those for `http://`, and not both',
  ),
  same('discovery-srv-name', ''),
  idle('strict-reconfig-check', 'true', 'changes that would lose the majority are always refused'),
  idle('pre-vote', 'true', 'there is always a pre-vote'),
  differs(
    'auto-compaction-retention',
    '0',
    'without it, a new cluster keeps 24 hours of history, and at least 250,000 replaced versions',
  ),
  same('auto-compaction-mode', 'periodic'),
  idle('v2-deprecation', 'write-only', 'there has never been a v2 API'),
  same('cert-file', ''),
  same('key-file', ''),
  same('client-cert-auth', 'false'),
  idle('client-cert-file', '', gateway),
  idle('client-key-file', '', gateway),
  same('client-crl-file', ''),
  same('client-cert-allowed-hostname', ''),
  differs('trusted-ca-file', '', root),
  differs('auto-tls', 'false', 'each start makes a new certificate, which is not stored'),
  same('peer-cert-file', ''),
  same('peer-key-file', ''),
  same('peer-client-cert-auth', 'false'),
  same('peer-client-cert-file', ''),
  same('peer-client-key-file', ''),
  differs('peer-trusted-ca-file', '', root),
  same('peer-cert-allowed-cn', ''),
  same('peer-cert-allowed-hostname', ''),
  differs(
    'peer-auto-tls',
    'false',
    'each start makes a new certificate, which is not stored; `peer-trusted-ca-file` must be left out',
  ),
  same('self-signed-cert-validity', '1'),
  same('peer-crl-file', ''),
  differs('cipher-suites', '', 'suites with RC4 or 3DES are refused'),
  differs('cors', '*', 'the default is none: no web page may call until its origin is named'),
  differs('host-whitelist', '*', 'IP addresses and `localhost` are always allowed'),
  same('tls-min-version', 'TLS1.2'),
  same('tls-max-version', ''),
  differs('auth-token', 'simple', 'a JSON Web Token must have `exp`; its `ttl` is a second to a year'),
  differs('bcrypt-cost', '10', 'only with `password-hash: bcrypt`, and at most 16'),
  differs('auth-token-ttl', '300', 'a second to a year'),
  idle('enable-pprof', 'false', 'there is no Go runtime to profile; Node.js has `--cpu-prof`'),
  idle('metrics', 'basic', 'all metrics are always there'),
  differs('listen-metrics-urls', '', '`/version` is served there, too'),
  idle('logger', 'zap', 'the log is structured'),
  { ...idle('log-outputs', 'default', 'the log goes to standard error'), synonyms: ['stderr'] },
  differs('log-level', 'info', '`trace` is added; `panic` and `fatal` mean `error`'),
  differs(
    'log-format',
    'json',
    '`pretty` means `console`; the default is `pretty` on a terminal and `json` otherwise',
  ),
  idle('enable-log-rotation', 'false', 'the log goes to standard error; rotate it there'),
  idle(
    'log-rotation-config-json',
    '{"maxsize": 100, "maxage": 0, "maxbackups": 0, "localtime": false, "compress": false}',
    'the log goes to standard error; rotate it there',
  ),
  idle('warning-unary-request-duration', '300ms', 'use `slow-request-threshold`'),
  idle('enable-distributed-tracing', 'false', tracing),
  idle('distributed-tracing-address', 'localhost:4317', tracing),
  idle('distributed-tracing-service-name', 'etcd', tracing),
  idle('distributed-tracing-instance-id', '', tracing),
  idle('distributed-tracing-sampling-rate', '0', tracing),
  idle('experimental-initial-corrupt-check', 'false', 'data from the disk is always checked'),
  idle('corrupt-check-time', '0s', 'members always compare their data'),
  idle('experimental-compact-hash-check-enabled', 'false', 'members always compare their data'),
  idle('compact-hash-check-time', '1m', 'members always compare their data'),
  idle(
    'experimental-enable-lease-checkpoint',
    'false',
    'the remaining time of leases is always logged for the next leader',
  ),
  idle(
    'experimental-enable-lease-checkpoint-persist',
    'false',
    'the remaining time of leases is always logged for the next leader',
  ),
  idle('compaction-batch-limit', '1000', 'compaction always yields to other work'),
  idle('compaction-sleep-interval', '10ms', 'compaction always yields to other work'),
  differs(
    'peer-skip-client-san-verification',
    'false',
    'without it, a certificate is compared with the peer URLs of the members, and not with the address of the caller',
  ),
  differs(
    'watch-progress-notify-interval',
    '10m',
    'at most 24 h; in a file, a number up to 86400 counts seconds',
  ),
  idle('warning-apply-duration', '100ms', 'use `slow-request-threshold`'),
  idle('experimental-txn-mode-write-with-shared-buffer', 'true', bbolt),
  idle('bootstrap-defrag-threshold-megabytes', '0', bbolt),
  idle('max-learners', '1', 'a cluster has one learner at a time'),
  idle('downgrade-check-time', '5s', 'there is no downgrade to watch'),
  differs('snapshot-catchup-entries', '5000', '0 means none, not the default'),
  idle('experimental-stop-grpc-service-on-defrag', 'false', 'the service goes on while space is freed'),
  differs(
    'force-new-cluster',
    'false',
    'the cluster gets another id, so that members of the old one are refused',
  ),
  idle('unsafe-no-fsync', 'false', 'acknowledged writes are always on the disk'),
  // Flags that etcd removed in 3.6, which old configuration files still contain.
  idle('enable-v2', 'false', 'there has never been a v2 API'),
  idle('experimental-enable-v2v3', '', 'there has never been a v2 API'),
  fixed('proxy', 'off', 'a member is no proxy'),
  idle('proxy-failure-wait', '5000', 'a member is no proxy'),
  idle('proxy-refresh-interval', '30000', 'a member is no proxy'),
  idle('proxy-dial-timeout', '1000', 'a member is no proxy'),
  idle('proxy-write-timeout', '5000', 'a member is no proxy'),
  idle('proxy-read-timeout', '0', 'a member is no proxy'),
  idle('debug', 'false', 'use `log-level`'),
  idle('log-package-levels', '', 'use `log-level`'),
  // Flags of older releases, and of previews. etcd ignores them in files and variables.
  { ...idle('log-output', 'default', 'the log goes to standard error'), synonyms: ['stderr'] },
  idle('ca-file', '', 'etcd ignores it too; set trusted-ca-file to demand certificates'),
  idle('peer-ca-file', '', 'etcd ignores it too; set peer-trusted-ca-file to demand certificates'),
  idle('wait-cluster-ready-timeout', '5s', 'a member waits for its cluster as long as it takes'),
  idle('set-member-localaddr', 'false', 'the system chooses the address from which a member calls'),
  // etcd accepts these as switches and ignores them. It also accepts `config`, which is left out here because it is
  // more likely a misspelt `config-file`.
  ...[
    ...['cluster-active-size', 'cluster-remove-delay', 'cluster-sync-interval', 'force', 'max-result-buffer'],
    ...['max-retry-attempts', 'peer-heartbeat-interval', 'peer-election-timeout', 'retry-interval'],
    ...['snapshot', 'v', 'vv'],
  ].map((name) => idle(name, 'false', 'etcd ignores it too')),
];

const byName: ReadonlyMap<string, EtcdFlag> = new Map(etcdFlags.map((flag) => [flag.name, flag]));

/** etcd's prefix for experimental flags. etcd still accepts the prefix after a flag has become stable. */
const experimental = 'experimental-';

/** Finds a flag of etcd by its name, with or without the prefix `experimental-`. */
export function findEtcdFlag(name: string): EtcdFlag | null {
  // The configuration files of etcd 3.5 and 3.6 spell this option differently from the flag.
  const flag = byName.get(name.replace(/^experimental-snapshot-catch-up-/, 'snapshot-catchup-'));
  if (flag !== undefined) return flag;
  return (name.startsWith(experimental) && byName.get(name.slice(experimental.length))) || null;
}

/** Whether the flag is boolean. Without a value it means `true`. */
export function isSwitch(flag: EtcdFlag): boolean {
  return flag.default === 'true' || flag.default === 'false';
}

function same(name: string, etcdDefault: string): EtcdFlag {
  return { name, default: etcdDefault, synonyms: [], kind: 'same', note: '' };
}

function differs(name: string, etcdDefault: string, note: string): EtcdFlag {
  return { name, default: etcdDefault, synonyms: [], kind: 'differs', note };
}

function idle(name: string, etcdDefault: string, note: string): EtcdFlag {
  return { name, default: etcdDefault, synonyms: [], kind: 'idle', note };
}

function fixed(name: string, etcdDefault: string, note: string): EtcdFlag {
  return { name, default: etcdDefault, synonyms: [], kind: 'fixed', note };
}
