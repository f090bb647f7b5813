import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isWildcard, parseUrl } from './network-address.ts';
import { type ParsedConfiguration, parseConfiguration } from './parse-configuration.ts';

type Given = {
  flags?: readonly string[];
  environment?: Record<string, string>;
  file?: string;
  data?: string;
};

function parse({ flags = [], environment = {}, file, data }: Given): ParsedConfiguration {
  return parseConfiguration({
    flags: file === undefined ? flags : [...flags, '--config-file=f'],
    environment,
    readFile: () => Buffer.from(file ?? ''),
    hasData: (dataDir) => dataDir === data,
  });
}

test('an unknown key is ignored with a warning', () => {
  const { configuration, warnings } = parse({ file: 'name: n1\nsnapshot-cuont: 5\nowner: { team: a }' });
  assert.deepEqual([configuration.name, configuration.snapshotCount], ['n1', 100_000]);
  assert.deepEqual(warnings, [
    'f, line 2 is ignored: snapshot-cuont is no option; did you mean snapshot-count?',
    'f, line 3 is ignored: owner is no option; see quorate serve --help for those that exist',
  ]);
  for (const file of [
    'tls-mode:',
    'peer-transport-security: { verify: false }',
    'socket-options: { linger: 1 }',
    'x-tls: &tls { auto-tls: false }\npeer-transport-security: *tls',
  ]) {
    assert.match(parse({ file }).warnings.join(), /^f, line 1 is ignored: /, file);
  }
});

test('an unknown key is refused if the member could be less safe without it', () => {
  for (const file of [
    'client-cert-aut: true',
    'trusted_ca_file: ca',
    'allowed-cn: [a]',
    'ETCD_CLIENT_CERT_AUTH: true',
    'client-transport-securty: &tls { auto-tls: true }\npeer-transport-security: *tls',
    'client-transport-security: { verify: true }',
    'clients: { trusted-ca-file: ca }',
    'listen-client-url: https://127.0.0.1:1',
    'host-whitelsit: a',
    'datadir: /data',
    'data-directory: /data',
    'nmae: n1',
    'etcd: { name: n1 }',
    'inital-cluster: a=http://a:1',
  ]) {
    assert.throws(() => parse({ file }), /f, line 1: \S+ is no option; /, file);
  }
});

test('a demand for certificates needs a CA with TLS, and causes a warning without TLS', () => {
  for (const [prefix, urls] of [
    ['', 'listen-client-urls'],
    ['peer-', 'listen-peer-urls'],
  ]) {
    const demand = `--${prefix}client-cert-auth`;
    for (const flags of [[demand], [demand, `--${prefix}trusted-ca-file=ca`]]) {
      assert.deepEqual(parse({ flags }).warnings, [
        `${prefix}client-cert-auth does not protect ${urls}, which has no URL that begins with https://: callers need no certificate there`,
      ]);
    }
    const tls = [`--${prefix}cert-file=c`, `--${prefix}key-file=k`, `--${urls}=https://127.0.0.1:1`];
    assert.throws(() => parse({ flags: [demand, ...tls] }), /needs certificates of callers/);
  }
});

test('a file may limit the common names of clients', () => {
  const file =
    'client-transport-security: { cert-file: c, key-file: k, trusted-ca-file: ca, allowed-cn: [a, b] }';
  assert.deepEqual(parse({ file }).configuration.clientSecurity?.allowedNames, ['a', 'b']);
});

test('a file that listens on all interfaces advertises an address of the host', () => {
  const file = 'auto-tls: true\nlisten-client-urls: https://0.0.0.0:7,https://[::]:7,unix:///s';
  const { configuration, warnings } = parse({ file });
  const [url = '', ...others] = configuration.advertiseClientUrls ?? [];
  assert.match(url, /^https:\/\/[\w.]+:7$/);
  assert.deepEqual([isWildcard(parseUrl(url)), others], [false, []]);
  assert.deepEqual(warnings, [
    `clients are told to connect to ${url}, which is a guess; set advertise-client-urls`,
  ]);
  assert.throws(() => parse({ file: file.replaceAll(':7', ':0') }), /set advertise-client-urls/);
});

test('initial-cluster need not fit a member that has data', () => {
  const own = ['--name=c', '--initial-advertise-peer-urls=http://127.0.0.1:3'];
  for (const [cluster, refusal, misfit] of [
    ['a=http://127.0.0.1:1', /c is not in initial-cluster/, /is ignored: it has no member c, /],
    ['c=http://127.0.0.1:1', /they must be the same/, /is ignored: it gives c other URLs /],
  ] as const) {
    const flags = [...own, `--initial-cluster=${cluster}`];
    assert.throws(() => parse({ flags, data: 'other' }), refusal);
    const { configuration, warnings } = parse({ flags, data: 'c.quorate' });
    assert.deepEqual(configuration, parse({ flags: own }).configuration);
    assert.match(warnings.join(), misfit);
  }
  const flags = [...own, '--initial-cluster=a=http://127.0.0.1:1,c=http://127.0.0.1:3'];
  assert.deepEqual(parse({ flags, data: 'c.quorate' }), parse({ flags }));
});

test("the flags of kubeadm's static pod start a first and a joining member", () => {
  const common = Object.entries({ '': 'server', 'peer-': 'peer' }).flatMap(([side, file]) => [
    `--${side}cert-file=/pki/${file}.crt`,
    `--${side}key-file=/pki/${file}.key`,
    `--${side}trusted-ca-file=/pki/ca.crt`,
    `--${side}client-cert-auth=true`,
  ]);
  const old = [
    '--experimental-initial-corrupt-check=true',
    '--experimental-watch-progress-notify-interval=5s',
  ];
  const current = ['--feature-gates=InitialCorruptCheck=true', '--watch-progress-notify-interval=5s'];
  for (const [loopback, host, others, release] of [
    ['127.0.0.1', '192.0.2.1', '', old],
    ['[::1]', '[2001:db8::2]', 'cp-0.example=https://[2001:db8::1]:2380,', current],
  ] as const) {
    const flags = [
      ...common,
      ...release,
      ...['--name=cp-1.example', '--data-dir=/data', '--snapshot-count=10000'],
      `--listen-client-urls=https://${loopback}:2379,https://${host}:2379`,
      `--advertise-client-urls=https://${host}:2379`,
      `--listen-metrics-urls=http://${loopback}:2381`,
      `--listen-peer-urls=https://${host}:2380`,
      `--initial-advertise-peer-urls=https://${host}:2380`,
      `--initial-cluster=${others}cp-1.example=https://${host}:2380`,
      ...(others === '' ? [] : ['--initial-cluster-state=existing']),
    ];
    const { configuration, warnings } = parse({ flags });
    const { clientCertAuth, clientSecurity, peerSecurity, initialClusterState } = configuration;
    assert.deepEqual(
      [clientCertAuth, clientSecurity?.authorities, peerSecurity?.own?.key, initialClusterState],
      [true, '/pki/ca.crt', '/pki/peer.key', others === '' ? 'new' : 'existing'],
    );
    assert.deepEqual(configuration.initialAdvertisePeerUrls, [`https://${host}:2380`]);
    assert.deepEqual(
      [configuration.watchProgressNotifyInterval, configuration.snapshotCount],
      [5_000, 10_000],
    );
    assert.equal(warnings.length, 1);
    assert.match(warnings.join(), / changes nothing: /);
  }
});

test("the variables of Bitnami's chart and image start a member", () => {
  const pod = (index: number): string => `kv-${index}.kv-headless.shop.svc.cluster.local`;
  const environment = {
    // Its scripts have variables of their own, and Kubernetes adds some for a service called etcd.
    ...{ ETCD_ON_K8S: 'yes', ETCD_START_FROM_SNAPSHOT: 'no', ETCD_ROOT_PASSWORD: 'p', ETCD_CONF_FILE: '/c' },
    ...{ ETCD_SNAPSHOTS_DIR: '/s', ETCD_PORT: 'tcp://192.0.2.9:2379', ETCD_SERVICE_HOST: '192.0.2.9' },
    ...{
      ETCD_CERT_FILE: '',
      ETCD_TRUSTED_CA_FILE: '',
      ETCD_CLIENT_CERT_AUTH: 'false',
      ETCD_AUTO_TLS: 'false',
    },
    ...{ ETCD_NAME: 'kv-1', ETCD_DATA_DIR: '/volume/data', ETCD_LOG_LEVEL: 'info' },
    ETCD_AUTH_TOKEN: 'jwt,priv-key=/token/key.pem,sign-method=RS256,ttl=10m',
    ETCD_LISTEN_CLIENT_URLS: 'http://0.0.0.0:2379',
    ETCD_ADVERTISE_CLIENT_URLS: `http://${pod(1)}:2379,http://kv.shop.svc.cluster.local:2379`,
    ETCD_LISTEN_PEER_URLS: 'http://0.0.0.0:2380',
    ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://${pod(1)}:2380`,
    ETCD_INITIAL_CLUSTER: [0, 1, 2].map((index) => `kv-${index}=http://${pod(index)}:2380,`).join(''),
    ETCD_INITIAL_CLUSTER_STATE: '',
  };
  const plain = parse({ environment: { ...environment, QUORATE_ALLOW_PLAINTEXT: 'true' } });
  const { members, advertiseClientUrls, authToken, clientSecurity } = plain.configuration;
  assert.deepEqual(
    [members.length, advertiseClientUrls?.length, authToken.kind, clientSecurity, plain.warnings],
    [3, 2, 'jwt', null, []],
  );
  const secured = Object.entries(environment).map(([name, value]) => [
    name,
    value.replaceAll('http:', 'https:'),
  ]);
  const automatic = { ETCD_AUTO_TLS: 'true', ETCD_PEER_AUTO_TLS: 'true', QUORATE_ALLOW_ANONYMOUS: 'true' };
  const { configuration, warnings } = parse({
    environment: { ...Object.fromEntries(secured), ...automatic },
  });
  assert.deepEqual(
    [configuration.clientSecurity?.own, configuration.peerSecurity?.own, warnings],
    [null, null, []],
  );
});
