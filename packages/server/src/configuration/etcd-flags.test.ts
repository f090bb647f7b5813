import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { ConfigurationError } from './configuration-error.ts';
import { etcdFlags, findEtcdFlag } from './etcd-flags.ts';
import { etcdFlagsPage } from './etcd-flags-page.ts';
import { options } from './options.ts';
import { type ParsedConfiguration, parseConfiguration } from './parse-configuration.ts';

function parse(
  flags: readonly string[],
  environment: Record<string, string> = {},
  file = '',
): ParsedConfiguration {
  return parseConfiguration({ flags, environment, readFile: () => Buffer.from(file) });
}

function refusalOf(flags: readonly string[], environment: Record<string, string> = {}): string {
  try {
    parse(flags, environment);
  } catch (error) {
    assert(error instanceof ConfigurationError);
    return error.message;
  }
  return assert.fail(`${flags.join(' ')} was taken`);
}

const optionNames: ReadonlySet<string> = new Set(Object.values(options).map((option) => option.name));

/** For each flag that is an option: values that are common with etcd, and must be accepted. */
const common: Readonly<Record<string, readonly string[]>> = {
  name: ['n1', 'infra_0', `${'pod.'.repeat(50)}0`],
  'data-dir': ['/var/lib/etcd'],
  'snapshot-count': ['10', '0'],
  'heartbeat-interval': ['10', '200'],
  'election-timeout': ['500', '50000'],
  'listen-peer-urls': ['http://0.0.0.0:2380', 'http://[::]:2380', 'unix://localhost:2380'],
  'listen-client-urls': ['http://10.0.0.1:2379,http://127.0.0.1:2379', 'unix:///run/etcd.sock'],
  'listen-client-http-urls': ['http://127.0.0.1:8080', ''],
  'quota-backend-bytes': ['0', '1', '4096', '8589934592'],
  'max-txn-ops': ['10000'],
  'max-request-bytes': ['10485760'],
  'initial-advertise-peer-urls': ['http://0.0.0.0:2380', 'http://infra0.example:2380'],
  'initial-cluster': ['default=http://10.0.0.1:2380,infra1=http://10.0.0.2:2380', ''],
  'initial-cluster-state': ['existing'],
  'initial-cluster-token': ['tkn'],
  'advertise-client-urls': ['http://0.0.0.0:2379', 'http://infra0.example:2379', 'unix:///run/etcd.sock'],
  'discovery-srv': ['example.com', 'example.com.', ''],
  'discovery-srv-name': [''],
  'auto-compaction-retention': ['1', '5m', '72h'],
  'auto-compaction-mode': ['revision'],
  'listen-metrics-urls': ['http://0.0.0.0:2381', ''],
  cors: ['*', 'http://a.example,https://b.example', ''],
  'host-whitelist': ['localhost,db.example', ''],
  'auth-token': ['jwt,pub-key=a.pub,priv-key=a.key,sign-method=RS256,ttl=10m'],
  'auth-token-ttl': ['60'],
  'bcrypt-cost': ['12'],
  'log-level': ['debug', 'warn', 'error', 'panic', 'fatal'],
  'log-format': ['console'],
  'watch-progress-notify-interval': ['100ms', '5s'],
  'snapshot-catchup-entries': ['100'],
  'force-new-cluster': ['true'],
  'cert-file': ['/etc/etcd/server.crt', ''],
  'key-file': ['/etc/etcd/server.key', ''],
  'trusted-ca-file': ['/etc/etcd/ca.crt', ''],
  'client-cert-auth': ['true'],
  'client-crl-file': ['/etc/etcd/ca.crl', ''],
  'client-cert-allowed-hostname': ['apiserver.example', ''],
  'auto-tls': ['true'],
  'peer-cert-file': ['/etc/etcd/peer.crt', ''],
  'peer-key-file': ['/etc/etcd/peer.key', ''],
  'peer-client-cert-file': ['/etc/etcd/peer.crt', ''],
  'peer-client-key-file': ['/etc/etcd/peer.key', ''],
  'peer-trusted-ca-file': ['/etc/etcd/ca.crt', ''],
  'peer-client-cert-auth': ['true'],
  'peer-cert-allowed-cn': ['etcd', 'etcd-0,etcd-1', ''],
  'peer-cert-allowed-hostname': ['etcd.example', ''],
  'peer-crl-file': ['/etc/etcd/ca.crl', ''],
  'peer-skip-client-san-verification': ['true'],
  'peer-auto-tls': ['true'],
  'self-signed-cert-validity': ['10'],
  'cipher-suites': ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_RSA_WITH_AES_256_GCM_SHA384', ''],
  'tls-min-version': ['TLS1.3'],
  'tls-max-version': ['TLS1.2', 'TLS1.3', ''],
};

/** Flags that some others need. */
const companions: Readonly<Record<string, string>> = {
  'cert-file': '--key-file=/k',
  'key-file': '--cert-file=/c',
  'client-cert-auth': '--trusted-ca-file=/ca',
  'client-crl-file': '--trusted-ca-file=/ca',
  'client-cert-allowed-hostname': '--trusted-ca-file=/ca',
  'peer-cert-file': '--peer-key-file=/k',
  'peer-key-file': '--peer-cert-file=/c',
  'peer-client-cert-file': '--peer-client-key-file=/k',
  'peer-client-key-file': '--peer-client-cert-file=/c',
  'peer-client-cert-auth': '--peer-trusted-ca-file=/ca',
  'peer-crl-file': '--peer-trusted-ca-file=/ca',
  'peer-cert-allowed-cn': '--peer-trusted-ca-file=/ca',
  'peer-cert-allowed-hostname': '--peer-trusted-ca-file=/ca',
};

test('docs/reference/etcd-flags.md is up to date', () => {
  const path = new URL('../../../../docs/reference/etcd-flags.md', import.meta.url);
  const page = etcdFlagsPage();
  assert.ok(readFileSync(path, 'utf8') === page, 'run: npm run generate --workspace=@quorate/server');
});

describe('every flag of etcd', () => {
  for (const { name, kind, default: etcdDefault, note } of etcdFlags) {
    test(`--${name} is ${kind}, as the table says`, () => {
      const isOption = kind === 'same' || kind === 'differs';
      assert.equal(optionNames.has(name), isOption);
      assert.equal(note === '', kind === 'same');
      assert.deepEqual(
        parse([`--${name}=${name === 'data-dir' ? 'default.etcd' : etcdDefault}`]).warnings,
        [],
      );
      if (isOption) {
        const values = common[name];
        assert.ok(values !== undefined, 'name values that are common with etcd');
        for (const value of values) {
          const needed = value === '' ? undefined : companions[name];
          parse([`--${name}=${value}`, '--allow-plaintext', ...(needed === undefined ? [] : [needed])]);
        }
      } else if (kind === 'idle') {
        assert.deepEqual(parse([`--${name}=7`]).warnings, [`--${name} changes nothing: ${note}`]);
      } else {
        const refusal = refusalOf([`--${name}=7`]);
        assert.ok(refusal.startsWith(`--${name}: is not supported: ${note}; `), refusal);
      }
    });
  }

  test('may be given with its default, all at once', () => {
    const flags = etcdFlags.map(
      ({ name, default: value }) => `--${name}=${name === 'data-dir' ? 'default.etcd' : value}`,
    );
    const { configuration, warnings } = parse(flags);
    assert.deepEqual(warnings, []);
    assert.equal(configuration.quotaBackendBytes, 2 * 1024 * 1024 * 1024);
  });
});

test('no flag stands in the table twice', () => {
  assert.equal(new Set(etcdFlags.map((flag) => flag.name)).size, etcdFlags.length);
});

test('a typical command line of etcd starts a member', () => {
  const { configuration, warnings } = parse([
    '-name',
    'n1',
    '-data-dir=/tmp/n1',
    '--listen-client-urls',
    'http://127.0.0.1:12379',
    '--advertise-client-urls=http://127.0.0.1:12379',
    '--initial-cluster-state=new',
    '--pre-vote',
    '--strict-reconfig-check=true',
    '--logger=zap',
    '--max-snapshots',
    '3',
    '--experimental-watch-progress-notify-interval=5s',
  ]);
  assert.equal(configuration.name, 'n1');
  assert.equal(configuration.dataDir, '/tmp/n1');
  assert.equal(configuration.watchProgressNotifyInterval, 5_000);
  assert.deepEqual(warnings, [`--max-snapshots changes nothing: ${findEtcdFlag('max-snapshots')?.note}`]);
});

test("etcd's variables work, and ours override them", () => {
  const environment = {
    ETCD_NAME: 'etcds',
    ETCD_DATA_DIR: '/tmp/etcd',
    ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL: '7s',
    ETCD_CERT_FILE: '',
    ETCD_ENGINE: 'none',
    QUORATE_NAME: 'ours',
  };
  const { configuration } = parse([], environment);
  assert.equal(configuration.name, 'ours');
  assert.equal(configuration.dataDir, '/tmp/etcd');
  assert.equal(configuration.watchProgressNotifyInterval, 7_000);
  assert.match(
    refusalOf([], { ETCD_WAL_DIR: '/a' }),
    /^ETCD_WAL_DIR: is not supported: the log is in data-dir/,
  );
  assert.match(
    refusalOf([], { ETCD_MAX_TXN_OPS: 'many' }),
    /^ETCD_MAX_TXN_OPS: "many" is not a whole number/,
  );
});

test("a file may have etcd's keys, too", () => {
  const file = 'name: n1\nmax-wals: 9\nlog-outputs: [stdout]\nclient-cert-auth: false\n';
  const { configuration, warnings } = parse([], { ETCD_CONFIG_FILE: 'etcd.yaml' }, file);
  assert.equal(configuration.name, 'n1');
  assert.equal(warnings.length, 2);
  assert.match(warnings[0] ?? '', /line 2, max-wals changes nothing/);
  assert.match(warnings[1] ?? '', /line 3, log-outputs changes nothing/);
});

/** All keys of etcd's sample configuration file, with the values from several releases. */
const sample = `
name: 'default'
data-dir:
wal-dir:
snapshot-count: 10000
heartbeat-interval: 100
election-timeout: 1000
quota-backend-bytes: 0
listen-peer-urls: http://localhost:2380
listen-client-urls: http://localhost:2379
max-snapshots: 5
max-wals: 5
cors:
initial-advertise-peer-urls: http://localhost:2380
advertise-client-urls: http://localhost:2379
discovery:
discovery-fallback: 'proxy'
discovery-proxy:
discovery-srv:
initial-cluster:
initial-cluster-token: 'etcd-cluster'
initial-cluster-state: 'new'
strict-reconfig-check: false
enable-v2: true
enable-pprof: true
proxy: 'off'
proxy-failure-wait: 5000
proxy-refresh-interval: 30000
proxy-dial-timeout: 1000
proxy-write-timeout: 5000
proxy-read-timeout: 0
client-transport-security: { cert-file: , key-file: , client-cert-auth: false, trusted-ca-file: , auto-tls: false }
peer-transport-security:
  cert-file:
  key-file:
  client-cert-auth: false
  trusted-ca-file:
  auto-tls: false
  allowed-cn:
  allowed-hostname:
self-signed-cert-validity: 1
debug: false
log-level: debug
logger: zap
log-outputs: [stderr]
force-new-cluster: false
auto-compaction-mode: periodic
auto-compaction-retention: "1"
cipher-suites: [
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
]
tls-min-version: 'TLS1.2'
tls-max-version: 'TLS1.3'
`;

test("etcd's sample of a file starts a member", () => {
  const { configuration, warnings } = parse(['--config-file=etcd.conf.yml'], {}, sample);
  assert.equal(configuration.dataDir, 'default.quorate');
  assert.deepEqual(configuration.autoCompaction, { mode: 'periodic', retentionMs: 3_600_000 });
  const others = warnings.filter((warning) => !warning.includes(' changes nothing: '));
  assert.deepEqual(
    others.map((warning) => warning.split(', so ')[0]),
    ['etcd.conf.yml, line 3, data-dir is empty'],
  );
});

test('the sections of a file for TLS have the options of clients and of members', () => {
  const file = `
client-transport-security: { cert-file: c, key-file: k, trusted-ca-file: ca, client-cert-auth: true, crl-file: r }
peer-transport-security:
  cert-file: pc
  key-file: pk
  trusted-ca-file: pca
  client-cert-auth: true
  allowed-cn: members
  auto-tls: true
listen-client-urls: https://0.0.0.0:2379
advertise-client-urls: https://n1.example:2379
listen-peer-urls: https://0.0.0.0:2380
`;
  const { configuration, warnings } = parse(['--config-file=etcd.conf.yml'], {}, file);
  assert.deepEqual(warnings, []);
  assert.deepEqual(configuration.clientSecurity, {
    own: { certificate: 'c', key: 'k' },
    calling: null,
    authorities: 'ca',
    revocations: 'r',
    allowedHosts: ['*'],
    allowedNames: null,
  });
  assert.equal(configuration.clientCertAuth, true);
  assert.deepEqual(configuration.peerSecurity, {
    own: { certificate: 'pc', key: 'pk' },
    calling: null,
    authorities: 'pca',
    revocations: null,
    allowedHosts: ['*'],
    allowedNames: ['members'],
  });
  assert.deepEqual(configuration.initialAdvertisePeerUrls, ['https://localhost:2380']);
});

test('a value in a section of a file is checked like its flag', () => {
  const file = 'peer-transport-security:\n  client-cert-auth: maybe\n';
  assert.throws(() => parse(['--config-file=etcd.conf.yml'], {}, file), {
    message: /line 2, client-cert-auth: "maybe" is neither true nor false/,
  });
});
