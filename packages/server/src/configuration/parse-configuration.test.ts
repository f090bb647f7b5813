import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigurationError } from './configuration-error.ts';
import { parseConfiguration } from './parse-configuration.ts';

const cluster = 'n1=http://127.0.0.1:2380,n2=http://127.0.0.1:22380,n3=http://127.0.0.1:32380';

type Given = { flags?: string[]; environment?: Record<string, string>; file?: string };

function parse(given: Given) {
  const flags = [
    ...(given.flags ?? []),
    ...(given.file === undefined ? [] : ['--config-file', 'quorate.yaml']),
  ];
  return parseConfiguration({
    flags,
    environment: given.environment ?? {},
    readFile: (path) => {
      if (path !== 'quorate.yaml') throw new Error(`ENOENT: no such file or directory, open '${path}'`);
      return Buffer.from(given.file ?? '');
    },
  });
}

function configurationOf(given: Given) {
  return parse(given).configuration;
}

test('a member without options is a cluster of one on loopback', () => {
  const configuration = configurationOf({});
  assert.equal(configuration.name, 'default');
  assert.equal(configuration.dataDir, 'default.quorate');
  assert.deepEqual(configuration.listenClientUrls, ['http://127.0.0.1:2379']);
  assert.deepEqual(configuration.listenPeerUrls, ['http://127.0.0.1:2380']);
  assert.deepEqual(configuration.initialCluster, [{ name: 'default', peerUrl: 'http://127.0.0.1:2380' }]);
  assert.equal(configuration.members.length, 1);
  assert.equal(configuration.members[0]?.id, configuration.memberId);
  assert.equal(configuration.electionTimeout, 1000);
  assert.equal(configuration.heartbeatInterval, 100);
  assert.equal(configuration.maxRequestBytes, 1_572_864);
  assert.equal(configuration.maxTxnOps, 128);
  assert.equal(configuration.engine, 'sqlite');
});

test('a member that finds out how to start need not be an initial one', () => {
  const own = ['--name=n9', '--listen-peer-urls=http://127.0.0.1:9', '--initial-cluster', cluster];
  const { initialCluster } = configurationOf({ flags: [...own, '--initial-cluster-state=auto'] });
  assert.deepEqual(
    initialCluster.map(({ name }) => name),
    ['n1', 'n2', 'n3'],
  );
});

test('a flag overrides a variable, which overrides the file, which overrides the default', () => {
  const file = 'name: from-file\ndata-dir: file-dir\nheartbeat-interval: 20\n';
  const environment = { QUORATE_NAME: 'from-environment', QUORATE_DATA_DIR: 'environment-dir' };
  const configuration = configurationOf({ flags: ['--name=from-flag'], environment, file });
  assert.equal(configuration.name, 'from-flag');
  assert.equal(configuration.dataDir, 'environment-dir');
  assert.equal(configuration.heartbeatInterval, 20);
  assert.equal(configuration.electionTimeout, 1000);
});

test('a variable may name the configuration file', () => {
  const { configuration } = parseConfiguration({
    flags: [],
    environment: { QUORATE_CONFIG_FILE: '/etc/quorate.json' },
    readFile: (path) => Buffer.from(path === '/etc/quorate.json' ? '{"name": "n7", "max-txn-ops": 9}' : ''),
  });
  assert.equal(configuration.name, 'n7');
  assert.equal(configuration.maxTxnOps, 9);
});

test('a file may have lists and maps, and its scalars keep their text', () => {
  const file = [
    'name: 007',
    'listen-client-urls: [http://127.0.0.1:1, "http://[::1]:2"]',
    'max-request-bytes: 2MiB',
    'initial-cluster:',
    '  007: http://127.0.0.1:2380',
    '  n2: http://127.0.0.1:22380',
  ].join('\n');
  const configuration = configurationOf({ file });
  assert.equal(configuration.name, '007');
  assert.deepEqual(configuration.listenClientUrls, ['http://127.0.0.1:1', 'http://[::1]:2']);
  assert.equal(configuration.maxRequestBytes, 2 * 1024 * 1024);
  assert.equal(configuration.members.length, 2);
});

test('all initial members derive the same ids, in whatever order initial-cluster lists them', () => {
  const reordered = cluster.split(',').reverse().join(',');
  const n1 = configurationOf({ flags: ['--name', 'n1', '--initial-cluster', cluster] });
  const n2 = configurationOf({ flags: ['--name', 'n2', '--initial-cluster', reordered] });
  assert.equal(n1.clusterId, n2.clusterId);
  assert.deepEqual(n1.members, n2.members);
  assert.notEqual(n1.memberId, n2.memberId);
  const elsewhere = configurationOf({
    flags: ['--name', 'n1', '--initial-cluster', cluster, '--initial-cluster-token', 'other'],
  });
  assert.notEqual(elsewhere.clusterId, n1.clusterId);
  assert.notEqual(elsewhere.memberId, n1.memberId);
});

test('the derived ids never change, because data directories store them', () => {
  const { clusterId, memberId } = configurationOf({ flags: ['--name', 'n1', '--initial-cluster', cluster] });
  assert.equal(clusterId.toString(16), '39eb9aed17e3a715');
  assert.equal(memberId.toString(16), 'c7c5c0c916a27c33');
});

test('a member advertises its URL in initial-cluster by default', () => {
  const flags = ['--name=n2', '--initial-cluster', cluster, '--listen-peer-urls=http://0.0.0.0:22380'];
  flags.push('--allow-plaintext');
  assert.deepEqual(configurationOf({ flags }).initialAdvertisePeerUrls, ['http://127.0.0.1:22380']);
});

test('origins and host names may be lists in a flag or a file, and are normalized', () => {
  const flags = ['--cors', 'https://UI.example/, http://localhost:80', '--host-whitelist=DB.example,::1'];
  const { cors, hostWhitelist } = configurationOf({ flags });
  assert.deepEqual(cors, ['https://ui.example', 'http://localhost']);
  assert.deepEqual(hostWhitelist, ['db.example', '::1']);
  const empty = configurationOf({ flags: ['--cors=', '--host-whitelist='] });
  assert.deepEqual([empty.cors, empty.hostWhitelist], [[], ['*']]);
});

const badInput: readonly [string, Given, string][] = [
  ['an unknown flag', { flags: ['--nmae', 'n1'] }, '--nmae is no option; did you mean --name?'],
  [
    'a flag that resembles none',
    { flags: ['--force-new-universe'] },
    '--force-new-universe is no option; see quorate serve --help for those that exist',
  ],
  ['an argument that is no flag', { flags: ['n1'] }, '"n1" is unexpected; options are written as --name n1'],
  [
    'an origin that is none',
    { flags: ['--cors=ui.example'] },
    '--cors: "ui.example" is no origin of a web page; write it as https://ui.example',
  ],
  ['a flag without a value', { flags: ['--name'] }, '--name: has no value; write it as --NAME VALUE'],
  [
    'a name that shells and lists trip over',
    { flags: ['--name', 'a=b'] },
    '--name: "a=b" is no member name; use up to 220 letters, digits, ".", "_" and "-", such as n1',
  ],
  [
    'a number that is none',
    { environment: { QUORATE_HEARTBEAT_INTERVAL: 'fast' } },
    'QUORATE_HEARTBEAT_INTERVAL: "fast" is no time of 10ms to 10s; write it as 500ms, 10s or 1h30m',
  ],
  [
    'a number out of range',
    { flags: ['--election-timeout', '60000'] },
    '--election-timeout: "60000" is no time of 50ms to 50s; write it as 500ms, 10s or 1h30m',
  ],
  [
    'a size out of range',
    { flags: ['--max-request-bytes', '1GiB'] },
    '--max-request-bytes: "1GiB" is no size of 1KiB to 16MiB; write it as 1572864 or 1.5MiB',
  ],
  [
    'a word that is none of the choices',
    { flags: ['--engine', 'rocksdb'] },
    '--engine: "rocksdb" is none of sqlite, lmdb, memory, segments',
  ],
  [
    'a URL with TLS, and no certificate',
    { flags: ['--listen-client-urls', 'https://127.0.0.1:2379'] },
    'listen-client-urls has https://127.0.0.1:2379; set cert-file and key-file as well',
  ],
  [
    'a member with TLS, and no certificate',
    { flags: ['--listen-peer-urls', 'https://127.0.0.1:2380'] },
    'listen-peer-urls has https://127.0.0.1:2380; set peer-cert-file and peer-key-file as well',
  ],
  [
    'a URL without TLS that other hosts reach',
    { flags: ['--listen-client-urls=http://10.0.0.1:2379'] },
    'listen-client-urls has http://10.0.0.1:2379, where anyone on the network could read and change everything; use https:// with --cluster-secret-file (a file from "quorate secret create") or certificates, or set --allow-plaintext if you trust the network',
  ],
  [
    'a certificate without its key',
    { flags: ['--cert-file=/etc/n1.crt'] },
    'cert-file and key-file belong together; set both',
  ],
  [
    'a demand for certificates that nobody can check',
    { flags: ['--client-cert-auth', '--auto-tls', '--listen-client-urls=https://127.0.0.1:1'] },
    'client-cert-auth needs certificates of callers; set trusted-ca-file as well',
  ],
  [
    'certificates between members that nobody can check',
    { flags: ['--peer-auto-tls', '--peer-trusted-ca-file=/etc/ca.crt'] },
    'no authority in peer-trusted-ca-file signs what peer-auto-tls makes, so members would refuse each other; leave out one of them',
  ],
  [
    'a cipher suite that is unsafe',
    { flags: ['--cipher-suites=TLS_RSA_WITH_RC4_128_SHA'] },
    '--cipher-suites: "TLS_RSA_WITH_RC4_128_SHA" is no cipher suite that is safe to use; write for example TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256',
  ],
  [
    'no version of TLS',
    { flags: ['--tls-min-version=TLS1.3', '--tls-max-version=TLS1.2'] },
    'tls-max-version TLS1.2 is older than tls-min-version TLS1.3; leave one of them out',
  ],
  [
    'a URL without a port',
    { flags: ['--listen-client-urls', 'http://127.0.0.1'] },
    '--listen-client-urls: "http://127.0.0.1" is no base URL; write it as https://HOST:PORT or http://HOST:PORT, such as http://127.0.0.1:2379',
  ],
  [
    'a wildcard without an advertised address',
    { flags: ['--allow-plaintext', '--listen-client-urls', 'http://0.0.0.0:2379'] },
    'clients cannot connect to http://0.0.0.0:2379; set advertise-client-urls',
  ],
  [
    'a peer port that is found at the start, without an advertised address',
    { flags: ['--allow-plaintext', '--listen-peer-urls', 'http://[::]:0'] },
    'http://[::]:0 cannot be connected to; set initial-advertise-peer-urls',
  ],
  [
    'two members with one name',
    { flags: ['--name=n1', '--initial-cluster', 'n1=http://127.0.0.1:1,n1=http://127.0.0.1:2'] },
    'initial-cluster names the member n1 twice; give each member a name of its own, or list all its URLs in initial-advertise-peer-urls',
  ],
  [
    'two members with one URL',
    { flags: ['--initial-cluster', 'n1=http://127.0.0.1:1,n2=http://127.0.0.1:1/'] },
    '--initial-cluster: gives http://127.0.0.1:1 to both n1 and n2; give each member a URL of its own',
  ],
  [
    'a member without a URL',
    { flags: ['--initial-cluster', 'n1'] },
    '--initial-cluster: "n1" is not NAME=URL; write n1=http://127.0.0.1:2380,n2=...',
  ],
  [
    'a name that is not in the cluster',
    { flags: ['--name', 'n9', '--initial-cluster', cluster] },
    'name n9 is not in initial-cluster, which names n1, n2, n3; correct one of them',
  ],
  [
    'a newcomer with the address of an initial member',
    { flags: ['--name=n9', '--initial-cluster', cluster, '--initial-cluster-state=auto'] },
    'initial-cluster gives the URL of n9, http://127.0.0.1:2380, to n1; set initial-advertise-peer-urls',
  ],
  [
    'initial members by DNS for a member that finds out how to start',
    { flags: ['--discovery-srv=example.com', '--initial-cluster-state=auto'] },
    'initial-cluster-state auto needs the names of the initial members: set initial-cluster instead of discovery-srv',
  ],
  [
    'a peer URL that the cluster does not know',
    {
      flags: [
        '--name',
        'n1',
        '--initial-cluster',
        cluster,
        '--initial-advertise-peer-urls',
        'http://127.0.0.1:9',
      ],
    },
    'initial-advertise-peer-urls is http://127.0.0.1:9, but initial-cluster gives n1 the URL http://127.0.0.1:2380; they must be the same',
  ],
  [
    'two sources of members',
    {
      flags: ['--name=n1', '--initial-cluster', cluster, '--discovery-srv=example.com'],
    },
    'discovery-srv and initial-cluster both name the members; set one of them',
  ],
  [
    'a suffix for nothing',
    { flags: ['--discovery-srv-name=staging'] },
    'discovery-srv-name means nothing without discovery-srv',
  ],
  [
    'a domain that is none',
    { flags: ['--discovery-srv=http://example.com'] },
    '--discovery-srv: "http://example.com" cannot be a name in DNS; write it as example.com',
  ],
  [
    'an election timeout too close to the heartbeat',
    { flags: ['--heartbeat-interval', '300'] },
    'election-timeout (1000 ms) must be at least 5 times heartbeat-interval (300 ms); set it to 1500 or more',
  ],
  [
    'a misspelt key that guards the member',
    { file: 'name: n1\n\nlisten-peer-url: x\n' },
    'quorate.yaml, line 3: listen-peer-url is no option; did you mean listen-peer-urls?',
  ],
  [
    'a section that is none',
    { file: 'client-transport-security: yes\n' },
    'quorate.yaml, line 1, client-transport-security: must be a map from key to value',
  ],
  [
    'an unknown key in a section',
    { file: 'peer-transport-security:\n  cert-flie: /a\n' },
    'quorate.yaml, line 2: cert-flie is no option; did you mean cert-file?',
  ],
  [
    'an unknown key that every object has',
    { file: 'peer-transport-security:\n  constructor: /a\n' },
    'quorate.yaml, line 2: constructor is no option; see quorate serve --help for those that exist',
  ],
  [
    'a reference to no value',
    { file: 'name: n1\ndata-dir: *own\n' },
    'quorate.yaml, line 2: no value is called &own; if *own is a text, put it in quotes',
  ],
  [
    'a value that contains itself',
    { file: 'cors: &own [*own]\n' },
    'quorate.yaml, line 1, cors: must be a single value, not a list or a map',
  ],
  [
    'a map that merges itself',
    { file: 'peer-transport-security: &own\n  <<: *own\n' },
    'quorate.yaml, line 2: << is no option; see quorate serve --help for those that exist',
  ],
  [
    'a heap of references',
    { file: `name: &a n1\nlog-outputs: [${'*a, '.repeat(65)}]\n` },
    'quorate.yaml, line 2: a file has at most 64 aliases; write the value itself',
  ],
  [
    'a map of members with one name twice',
    { file: 'initial-cluster: { n1: "http://a:1", n1: "http://b:1" }\n' },
    'quorate.yaml, line 1, initial-cluster: has a name twice; give each name once',
  ],
  [
    'a limit on clients that would not hold',
    {
      flags: ['--auto-tls', '--listen-client-urls=https://127.0.0.1:1'],
      file: 'client-transport-security: { allowed-cn: [a] }\n',
    },
    'client-cert-allowed-cn needs certificates of callers; set trusted-ca-file as well (client-cert-allowed-cn is from quorate.yaml, line 1, allowed-cn)',
  ],
  [
    'a conflict between a variable and a file',
    { environment: { ETCD_NAME: 'host' }, file: `initial-cluster: ${cluster}\n` },
    'name host is not in initial-cluster, which names n1, n2, n3; correct one of them (name is from ETCD_NAME; initial-cluster is from quorate.yaml, line 1, initial-cluster)',
  ],
  [
    'a list where one value is due',
    { file: 'name: [a, b]\n' },
    'quorate.yaml, line 1, name: must be a single value, not a list or a map',
  ],
  [
    'a file that is no map',
    { file: '- name\n' },
    'quorate.yaml: must be a map from option to value, such as "name: n1"',
  ],
  [
    'a file in a file',
    { file: 'config-file: x\n' },
    'quorate.yaml, line 1: config-file is no option; see quorate serve --help for those that exist',
  ],
  [
    'a file that does not exist',
    { flags: ['--config-file', 'missing.yaml'] },
    "configuration file missing.yaml: cannot be read: ENOENT: no such file or directory, open 'missing.yaml'",
  ],
];

for (const [what, given, line] of badInput) {
  test(`${what} gives one clear line`, () => {
    assert.throws(
      () => parse(given),
      (error) => {
        assert.ok(error instanceof ConfigurationError);
        assert.equal(error.message, line);
        return true;
      },
    );
  });
}

test('a file that is not YAML is refused with the line of the mistake', () => {
  assert.throws(
    () => parse({ file: 'name: n1\nengine: "sqlite\n' }),
    /^ConfigurationError: quorate\.yaml, line \d: is neither YAML nor JSON: /,
  );
});

test('a file that is too large is refused', () => {
  assert.throws(() => parse({ file: '#'.repeat(1024 * 1024 + 1) }), /quorate\.yaml: has 1048577 bytes/);
});

test('every mistake is reported at once', () => {
  assert.throws(
    () => parse({ flags: ['--engine', 'x', '--bogus', '1'], environment: { QUORATE_NAME: '' } }),
    (error) => error instanceof ConfigurationError && error.problems.length === 3,
  );
});

test('every size takes the binary units of Kubernetes', () => {
  for (const [flag, key, text, bytes] of [
    ['--quota-backend-bytes', 'quotaBackendBytes', '8Gi', 8 * 2 ** 30],
    ['--memory-budget-bytes', 'memoryBudgetBytes', '1.5Gi', 1.5 * 2 ** 30],
    ['--max-request-bytes', 'maxRequestBytes', '512Ki', 2 ** 19],
    ['--snapshot-catchup-bytes', 'snapshotCatchupBytes', '2Mi', 2 ** 21],
    ['--snapshot-log-bytes', 'snapshotLogBytes', '1Ti', 2 ** 40],
  ] as const) {
    for (const size of [text, `${text}B`, `${bytes}B`])
      assert.equal(parse({ flags: [flag, size] }).configuration[key], bytes, size);
  }
  for (const size of ['8G', '8GB', '8gi', '8i', 'Gi'])
    assert.throws(() => parse({ flags: ['--quota-backend-bytes', size] }), /is no size/, size);
});

test('a fractional size is rounded up to whole bytes, and an exact one gains no byte', () => {
  const quotaOf = (size: string) =>
    parse({ flags: ['--quota-backend-bytes', size] }).configuration.quotaBackendBytes;
  for (const [size, bytes] of [
    ['1.2Gi', 1_288_490_189],
    ['1.1 GiB', 1_181_116_007],
    ['0.001Ti', 1_099_511_628],
    ['1.500Gi', 1.5 * 2 ** 30],
    ['1073741824.0', 2 ** 30],
    ['1.00000000000000000001Gi', 2 ** 30 + 1],
  ] as const)
    assert.equal(quotaOf(size), bytes, size);
  for (const size of ['1.5', '1.5B', '1.Gi', '.5Gi', '1.2.3Gi', '-1.2Gi', `${'9'.repeat(400)}.5Gi`])
    assert.throws(() => quotaOf(size), /is no size/, size);
  assert.throws(() => parse({ flags: ['--max-request-bytes', '16.0000001Mi'] }), /is no size/);
});

test('a quota above 8 GiB causes a warning', () => {
  assert.deepEqual(parse({ flags: ['--quota-backend-bytes', '8GiB'] }).warnings, []);
  const [warning = ''] = parse({ flags: ['--quota-backend-bytes', '8.5GiB'] }).warnings;
  assert.match(warning, /^quota-backend-bytes is above 8GiB: /);
});

test("automatic compaction has etcd's options", () => {
  const policy = (...flags: readonly string[]): unknown =>
    parse({ flags: [...flags] }).configuration.autoCompaction;
  assert.equal(policy(), null);
  assert.equal(policy('--auto-compaction-retention=0'), null);
  assert.equal(policy('--auto-compaction-retention=0s', '--auto-compaction-mode=revision'), null);
  assert.deepEqual(policy('--auto-compaction-retention=2'), { mode: 'periodic', retentionMs: 7_200_000 });
  assert.deepEqual(policy('--auto-compaction-retention=30m'), { mode: 'periodic', retentionMs: 1_800_000 });
  assert.deepEqual(policy('--auto-compaction-mode=revision', '--auto-compaction-retention=1000'), {
    mode: 'revision',
    revisions: 1000,
  });
  const wrong: readonly (readonly [readonly string[], RegExp])[] = [
    [['--auto-compaction-retention=-1'], /--auto-compaction-retention: "-1" is negative; give 0/],
    [['--auto-compaction-retention=-1h'], /"-1h" is negative/],
    [['--auto-compaction-retention=soon'], /"soon" is no time/],
    [['--auto-compaction-mode=daily'], /"daily" is none of periodic, revision/],
  ];
  for (const [flags, message] of wrong) {
    assert.throws(() => parse({ flags: [...flags] }), message, flags.join(' '));
  }
});

test('advertising a wildcard address causes a warning', () => {
  const flags = [
    '--allow-plaintext',
    '--listen-client-urls=http://0.0.0.0:1',
    '--advertise-client-urls=http://0.0.0.0:1',
  ];
  const { configuration, warnings } = parse({ flags: [...flags, '--listen-peer-urls=http://0.0.0.0:2'] });
  assert.deepEqual(configuration.advertiseClientUrls, ['http://0.0.0.0:1']);
  assert.deepEqual(configuration.initialAdvertisePeerUrls, ['http://localhost:2']);
  assert.equal(warnings.length, 1);
  assert.match(warnings[0] ?? '', /^advertise-client-urls has http:\/\/0\.0\.0\.0:1, which means the caller/);
});

test('a mixture of URLs with and without TLS causes a warning', () => {
  const tls = ['--cert-file=/c', '--key-file=/k', '--peer-cert-file=/c', '--peer-key-file=/k'];
  const warningsOf = (...flags: string[]): string => parse({ flags: [...tls, ...flags] }).warnings.join('\n');
  assert.match(
    warningsOf('--listen-peer-urls=https://127.0.0.1:2380'),
    /^the certificate of cert-file is not used, because listen-client-urls has no URL that begins with https:\/\/$/,
  );
  assert.match(
    warningsOf('--listen-client-urls=https://127.0.0.1:2379'),
    /^the certificate of peer-cert-file is not/,
  );
  const secure = ['--listen-client-urls=https://127.0.0.1:1', '--listen-peer-urls=https://127.0.0.1:2'];
  assert.equal(warningsOf(...secure), '');
  assert.match(
    warningsOf(...secure, '--advertise-client-urls=http://n1.example:1'),
    /^advertise-client-urls has http:\/\/n1\.example:1, but the member listens at https:\/\/127\.0\.0\.1:1; /,
  );
});

test('Unix sockets may have absolute and relative paths', () => {
  const flags = [
    '--listen-client-urls=unix:///run/q.sock,unix://localhost:2379',
    '--listen-peer-urls=unix:/a',
  ];
  const { listenClientUrls, initialAdvertisePeerUrls } = configurationOf({ flags });
  assert.deepEqual(listenClientUrls, ['unix:///run/q.sock', 'unix://localhost:2379']);
  assert.deepEqual(initialAdvertisePeerUrls, ['unix:///a']);
});

test('values that start etcd without doing anything there start a member too', () => {
  const flags = ['--auto-compaction-retention=1h', '--auto-compaction-mode=revision', '--auth-token='];
  const { configuration, warnings } = parseConfiguration({
    flags,
    environment: {},
    readFile: () => Buffer.of(),
  });
  assert.equal(configuration.autoCompaction, null);
  assert.deepEqual(configuration.authToken, { kind: 'simple' });
  assert.match(warnings.join(), /auto-compaction-retention is a time, which compacts nothing/);
});

test('followers replace a silent leader early, unless a timeout is stated or reads use a lease', () => {
  const shortest = (...flags: string[]) => configurationOf({ flags }).electionTimeoutMin;
  assert.equal(shortest(), 400);
  assert.equal(shortest('--heartbeat-interval=200'), 800);
  assert.equal(shortest('--election-timeout=1000'), undefined);
  assert.equal(
    configurationOf({ environment: { ETCD_ELECTION_TIMEOUT: '1000' } }).electionTimeoutMin,
    undefined,
  );
  assert.equal(shortest('--election-timeout=5s', '--election-timeout-min=1s'), 1_000);
  assert.equal(shortest('--reads=lease'), undefined);
  const { configuration, warnings } = parse({ flags: ['--reads=lease', '--election-timeout-min=500'] });
  assert.equal(configuration.electionTimeoutMin, undefined);
  assert.match(warnings.join(), /election-timeout-min changes nothing: with reads lease/);
  for (const ms of [299, 1_001]) {
    assert.throws(
      () => shortest(`--election-timeout-min=${ms}`),
      /at least 3 times .* at most election-timeout/,
    );
  }
});

test('a leader priority is a whole number, which may be negative', () => {
  assert.equal(configurationOf({}).leaderPriority, 0);
  assert.equal(configurationOf({ flags: ['--leader-priority', '-1'] }).leaderPriority, -1);
  assert.equal(configurationOf({ file: 'leader-priority: -7' }).leaderPriority, -7);
  assert.throws(
    () => configurationOf({ flags: ['--leader-priority=0.5'] }),
    /"0.5" is not a whole number from -1000 to 1000/,
  );
});

test('an empty flag or variable for data-dir is refused', () => {
  const file = 'name: n1\ndata-dir: /data\n';
  assert.throws(() => parse({ file, flags: ['--data-dir='] }), {
    message: /^--data-dir: is empty; give the/,
  });
  assert.throws(() => parse({ file, environment: { QUORATE_DATA_DIR: '' } }), {
    message: /^QUORATE_DATA_DIR: is empty; give the/,
  });
});

test("an empty data-dir in a file, as in etcd's sample, means the default, and a warning names its source", () => {
  for (const [sources, source] of [
    [{ file: 'name: n1\ndata-dir:\n' }, 'quorate.yaml, line 2, data-dir'],
    [{ file: '{"name": "n1", "data-dir": ""}' }, 'quorate.yaml, line 1, data-dir'],
  ] as const) {
    const { configuration, warnings } = parse(sources);
    assert.equal(configuration.dataDir, 'n1.quorate');
    assert.equal(
      warnings.at(-1),
      `${source} is empty, so the data directory is n1.quorate in the working directory; give a value, or leave it out`,
    );
  }
  assert.deepEqual(parse({ file: 'data-dir:\n', environment: { QUORATE_DATA_DIR: '/data' } }).warnings, []);
  assert.deepEqual(parse({ file: 'data-dir:\n', flags: ['--data-dir=/data'] }).warnings, []);
});

test('an empty value means the default for an option that templates leave unset', () => {
  const parseFlags = (...flags: string[]) =>
    parseConfiguration({ flags, environment: {}, readFile: assert.fail }).configuration;
  const names = [
    'start-empty',
    'client-snapshot-format',
    'slow-request-threshold',
    'backup-upload-interval',
    'cors',
  ];
  for (const name of names) assert.deepEqual(parseFlags(`--${name}=`), parseFlags(), name);
});
