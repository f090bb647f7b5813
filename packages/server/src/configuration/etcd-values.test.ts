import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advice, flag, setting } from '@quorate/text';
import { withOrigins } from './origins.ts';
import { type ParsedConfiguration, parseConfiguration } from './parse-configuration.ts';

function parse(
  flags: readonly string[],
  environment: Record<string, string> = {},
  file = '',
): ParsedConfiguration {
  return parseConfiguration({ flags, environment, readFile: () => Buffer.from(file) });
}

function parseFile(file: string, environment: Record<string, string> = {}): ParsedConfiguration {
  return parse(['--config-file=f'], environment, file);
}

test('true and false have the spellings of Go, and in a file also those of YAML', () => {
  const spellings = [
    [true, '1 t T true True TRUE', 'y Y yes Yes YES on On ON'],
    [false, '0 f F false False FALSE', 'n N no No NO off Off OFF'],
  ] as const;
  for (const [value, go, yaml] of spellings) {
    for (const word of go.split(' ')) {
      assert.equal(parse([`--force-new-cluster=${word}`]).configuration.forceNewCluster, value);
      assert.equal(parse([], { ETCD_FORCE_NEW_CLUSTER: word }).configuration.forceNewCluster, value);
    }
    for (const word of yaml.split(' ')) {
      assert.equal(parseFile(`force-new-cluster: ${word}`).configuration.forceNewCluster, value);
      assert.throws(() => parse([`--force-new-cluster=${word}`]), /is neither true nor false/);
    }
  }
});

test("etcd's default is recognized in every spelling", () => {
  const environment = {
    ETCD_ENABLE_GRPC_GATEWAY: 'True',
    ETCD_GRPC_KEEPALIVE_INTERVAL: '2h0m0s',
    ETCD_MAX_WALS: '0x5',
  };
  assert.deepEqual(parse([], environment).warnings, []);
  const file = 'enable-grpc-gateway: yes\nproxy: off\ndebug: no\ngrpc-keepalive-timeout: 20000000000';
  assert.deepEqual(parseFile(file).warnings, []);
  assert.throws(() => parseFile('enable-grpc-gateway: no'), /is not supported/);
});

test('numbers have the spellings of Go and YAML', () => {
  for (const text of [
    '2048',
    '+2048',
    '2_048',
    '0x800',
    '0o4000',
    '0b1000_0000_0000',
    '2.048e+03',
    '2048.0',
  ]) {
    const names = ['max-txn-ops', 'quota-backend-bytes', 'election-timeout'];
    for (const { configuration, warnings } of [
      parse(names.map((name) => `--${name}=${text}`)),
      parseFile(names.map((name) => `${name}: ${text}`).join('\n')),
    ]) {
      const { maxTxnOps, quotaBackendBytes, electionTimeout } = configuration;
      assert.deepEqual(
        [maxTxnOps, quotaBackendBytes, electionTimeout, warnings],
        [2048, 2048, 2048, []],
        text,
      );
    }
  }
  for (const text of ['0x', '_1', '1__0', '1.5', '1e99', '-1']) {
    assert.throws(() => parse([`--max-txn-ops=${text}`]), /is not a whole number/, text);
  }
});

test('a duration in a file counts nanoseconds, unless it was a valid number of seconds', () => {
  const read = (text: string): unknown => {
    const { configuration, warnings } = parseFile(`experimental-watch-progress-notify-interval: ${text}`);
    return [
      configuration.watchProgressNotifyInterval,
      ...warnings.map((each) => each.replace(/^.*interval /, '')),
    ];
  };
  for (const text of ['5000000000', '5e9', '5s']) assert.deepEqual(read(text), [5_000]);
  for (const text of ['0', '0s', '-1']) assert.deepEqual(read(text), [600_000]);
  for (const text of ['1000000', '1ms'])
    assert.deepEqual(read(text), [100, 'is raised to the minimum, 100ms']);
  assert.deepEqual(read('5'), [5_000, 'is 5 seconds; etcd counts nanoseconds in a file, so write 5s']);
});

test('what etcd takes for its default is the default', () => {
  const empty = [
    ...[
      'listen-peer-urls',
      'listen-client-urls',
      'initial-cluster-state',
      'initial-cluster-token',
      'log-level',
    ],
    ...[
      'auto-compaction-mode',
      'auto-compaction-retention',
      'tls-min-version',
      'log-format',
      'cipher-suites',
    ],
  ];
  const expected = parse([]);
  const zero = ['--auth-token-ttl=0', '--self-signed-cert-validity=0', '--auto-compaction-retention=0.0h0us'];
  assert.deepEqual(parse([...empty, 'config-file'].map((name) => `--${name}=`)), expected);
  // A retention of 0 keeps all history, as in etcd.
  const configuration = { ...expected.configuration, usesDefaultRetention: false };
  assert.deepEqual(parse(zero), { ...expected, configuration });
  for (const file of [empty.map((name) => `${name}: ''`).join('\n'), 'cipher-suites: []', '---\n']) {
    assert.deepEqual({ ...parseFile(file).configuration, origins: {} }, expected.configuration);
  }
});

test('a value that means something else to etcd causes a warning', () => {
  const { configuration, warnings } = parse(['--snapshot-catchup-entries=0', '--quota-backend-bytes', '-1'], {
    ETCD_MAX_TXN_OPS: '0100',
  });
  assert.deepEqual([configuration.maxTxnOps, configuration.quotaBackendBytes], [100, 1024 ** 4]);
  assert.deepEqual(warnings.slice(0, 3), [
    '--snapshot-catchup-entries is 0, which keeps no entries; etcd takes 0 for its default',
    '--quota-backend-bytes is negative, which gives the largest quota; etcd has no quota then',
    'ETCD_MAX_TXN_OPS is 100; etcd reads 0100 as the octal number 64',
  ]);
});

test('a variable or flag that etcd would ignore beside a file causes a warning, if it makes a difference', () => {
  const environment = {
    ETCD_NAME: 'a',
    ETCD_DATA_DIR: '/unit',
    ETCD_LOG_LEVEL: 'WARNING',
    ETCD_AUTO_TLS: 'false',
  };
  const flags = ['--config-file=f', '--max-txn-ops=2', '--log-format=json'];
  const { configuration, warnings } = parse(flags, environment, 'name: a\ndata-dir: /file\nmax-txn-ops: 1');
  assert.deepEqual([configuration.dataDir, configuration.logLevel], ['/unit', 'warn']);
  assert.deepEqual(warnings, [
    'ETCD_DATA_DIR=/unit overrides f, line 2, data-dir; etcd would ignore it and read only the file',
    '--max-txn-ops=2 overrides f, line 3, max-txn-ops; etcd would ignore it and read only the file',
    'ETCD_LOG_LEVEL=WARNING counts beside the configuration file; etcd would ignore it and read only the file',
  ]);
});

test('a message gets the origins of the options that it names, and of no others', () => {
  const origins = parse([], {
    ETCD_NAME: 'b',
    ETCD_DATA_DIR: '/d/',
    ETCD_CERT_FILE: '/c',
    ETCD_KEY_FILE: '/k',
    ETCD_INITIAL_CLUSTER: 'b=http://b:1',
  }).configuration.origins;
  const other = advice`${setting('peer-cert-file')} names nothing in /data or in the folder cert-file`;
  assert.equal(withOrigins(other, origins), other);
  assert.equal(
    String(withOrigins(advice`/d/log is wrong: ${flag('name')} was a`, origins)),
    '/d/log is wrong: --name was a (name is from ETCD_NAME; data-dir is from ETCD_DATA_DIR)',
  );
  assert.match(
    parse([], { QUORATE_QUOTA_BACKEND_BYTES: '9GiB' }).warnings.join(),
    /from QUORATE_QUOTA_BACKEND_BYTES\)$/,
  );
});

test('the last of two values counts', () => {
  const flags = parse(['--name=a', '-name', 'b', '--pre-vote', '--pre-vote=true']);
  assert.deepEqual(
    [flags.configuration.name, flags.warnings],
    ['b', ['--name is given twice; the last value counts']],
  );
  const file = parseFile('name: a\nName: b\n---\nname: c');
  assert.equal(file.configuration.name, 'b');
  assert.deepEqual(file.warnings, [
    'f, line 3 begins a second document, which is not read',
    'f, line 2, Name overrides f, line 1; give it once',
  ]);
});

test('a file may refer to its own values', () => {
  const { configuration, warnings } = parseFile(`
listen-client-urls: &url https://127.0.0.1:1
advertise-client-urls: *url
listen-peer-urls: https://127.0.0.1:2
client-transport-security: &tls { cert-file: c, key-file: k }
peer-transport-security:
  key-file: peer
  <<: *tls
`);
  assert.deepEqual(configuration.advertiseClientUrls, ['https://127.0.0.1:1']);
  assert.deepEqual([configuration.peerSecurity?.own, warnings], [{ certificate: 'c', key: 'peer' }, []]);
});

test("the keys of etcd's older files change nothing, and say so if they have a value", () => {
  const file = (value: string): string => `
log-output: default
client-transport-security: { ca-file: ${value} }
peer-transport-security: { ca-file: , peer-cert-file: ${value}, peer-key-file: , peer-client-cert-auth: false }
`;
  assert.deepEqual(parseFile(file('')).warnings, []);
  assert.deepEqual(parseFile(file('a')).warnings, [
    'f, line 4, peer-cert-file changes nothing: etcd ignores it too; write cert-file',
    'f, line 3, ca-file changes nothing: etcd ignores it too; set trusted-ca-file to demand certificates',
  ]);
  assert.equal(
    parseFile('experimental-snapshot-catch-up-entries: 7').configuration.snapshotCatchupEntries,
    7,
  );
});

test('lists of URLs are sets', () => {
  const listening = parse(['--listen-client-urls=http://127.0.0.1:1, HTTP://127.0.0.1:1/']).configuration;
  assert.deepEqual(listening.listenClientUrls, ['http://127.0.0.1:1']);
  const plain = parse([
    '--allow-plaintext',
    '--name=a',
    '--initial-cluster=a=http://h:1,b=http://h:2',
  ]).configuration;
  const { configuration, warnings } = parse([
    '--allow-plaintext',
    '--name=a',
    '--initial-cluster=b=http://h:2,a=http://127.0.0.1:1,,a=http://h:1,b=http://h:2,',
    '--initial-advertise-peer-urls=http://h:1,http://127.0.0.1:1,http://h:1',
  ]);
  assert.deepEqual(configuration, plain);
  assert.match(
    warnings.join(),
    /^initial-advertise-peer-urls has http:\/\/127\.0\.0\.1:1, where nobody calls/,
  );
});

test('the variables that an Ansible role writes start a member', () => {
  const { configuration, warnings } = parse([], {
    ETCD_NAME: 'etcd1',
    ETCD_INITIAL_CLUSTER: 'etcd1=https://192.0.2.1:2380,etcd2=https://192.0.2.2:2380',
    ETCD_LISTEN_PEER_URLS: 'https://192.0.2.1:2380',
    ETCD_PEER_CERT_FILE: 'c',
    ETCD_PEER_KEY_FILE: 'k',
    ETCD_PEER_TRUSTED_CA_FILE: 'ca',
    ETCD_PEER_CLIENT_CERT_AUTH: 'True',
    ETCD_ENABLE_V2: 'False',
    ETCD_PROXY: 'off',
    ETCD_METRICS: 'basic',
    ETCD_AUTO_COMPACTION_RETENTION: '8',
  });
  assert.deepEqual([configuration.peerSecurity?.authorities, warnings], ['ca', []]);
});

test('a file that a Go program has written from its structures starts a member', () => {
  const { configuration, warnings } = parseFile(`
advertise-client-urls: https://192.0.2.1:2379
client-transport-security: { cert-file: c, client-cert-auth: true, key-file: k, trusted-ca-file: ca }
experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
initial-cluster: node-1f=https://192.0.2.1:2380
listen-client-http-urls: https://127.0.0.1:2382
listen-client-urls: https://127.0.0.1:2379,https://192.0.2.1:2379
listen-peer-urls: https://127.0.0.1:2380,https://192.0.2.1:2380
log-outputs:
- stderr
name: node-1f
peer-transport-security: { cert-file: c, client-cert-auth: true, key-file: k, trusted-ca-file: ca }
socket-options: { reuse-address: true, reuse-port: true }
`);
  assert.equal(configuration.watchProgressNotifyInterval, 5_000);
  assert.deepEqual(configuration.initialAdvertisePeerUrls, ['https://192.0.2.1:2380']);
  for (const warning of warnings) assert.match(warning, / changes nothing: /);
});
