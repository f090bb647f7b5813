import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CertificateAuthority } from '@quorate/certificates';
import { judgeCluster, planStart } from '@quorate/admin/findings';
import { options } from '../../configuration/options.ts';
import { parseConfiguration } from '../../configuration/parse-configuration.ts';
import { settingsOf, type Trust } from './settings.ts';

const [ca, otherCa] = [CertificateAuthority.create().certificate, CertificateAuthority.create().certificate];
const tls = '--listen-client-urls=https://127.0.0.1:1 --cert-file=a --key-file=b --trusted-ca-file=c';

function settings(
  line: string,
  clients: Trust['clients'] = { authorities: ca, revoked: new Set() },
  tokenKey?: string,
) {
  const flags = line.split(/\s+/);
  const { configuration } = parseConfiguration({ flags, environment: {}, readFile: () => assert.fail() });
  return settingsOf(configuration, { clients, peers: null, secretIds: [], tokenKey });
}

function differences(...all: ReturnType<typeof settings>[]): string[] {
  const members = all.map((each, at) => ({ name: `n${at + 1}`, settings: each }));
  return judgeCluster({ members }).flatMap(({ check, severity, text }) =>
    check === 'settings' && severity !== 'ok' ? text : [],
  );
}

test('every option is shared, or known to be a matter of one member', () => {
  const own = [
    /^(name|data-dir|engine|force-new-cluster|start-empty|leader-priority|memory-budget-bytes|memcached-url|allow-plaintext)$/,
    /^(listen|advertise|initial|discovery|snapshot|slow|log|peer-client)-|^(peer-)?key-file$|cluster-version/,
    /^(election-timeout-min|corruption-check-interval|watch-progress-notify-interval|self-signed-cert-validity)$/,
  ];
  const shared = new Set(settings(tls).map(({ name }) => name));
  const undecided = Object.values(options)
    .map(({ name }) => name)
    .filter((name) => shared.has(name) === own.some((each) => each.test(name)));
  assert.deepEqual(undecided, []);
});

test('a new member gets the same settings', () => {
  const strict = `${tls} --client-crl-file=r.crl --client-cert-auth --client-cert-allowed-cn=b,a --audit-log=audit --audit-log-calls=all
    --backup-url=s3://bucket/p --backup-s3-endpoint=http://127.0.0.1:1 --backup-key-file=k --backup-retention=36h --console=false
    --quota-backend-bytes=123456789 --auth-token=jwt,sign-method=RS256,priv-key=p --cors=https://a.example --election-timeout=2500
    --cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 --auto-compaction-retention=90m`;
  for (const [line, scheme] of [
    [strict, 'http'],
    ['--auto-compaction-retention=0', 'http'],
    ['--auto-compaction-retention=7 --auto-compaction-mode=revision', 'http'],
    ['--auto-tls --listen-client-urls=https://127.0.0.1:1', 'http'],
    ['--cluster-secret-file=s --name=n1 --initial-cluster=n1=https://127.0.0.1:2380', 'https'],
  ] as const) {
    const added = { name: 'n2', peerUrl: `${scheme}://127.0.0.1:4002` };
    const cluster = [{ name: 'n1', peerUrl: `${scheme}://127.0.0.1:2380` }, added];
    const { args, needsCertificate } = planStart(added, cluster, undefined, settings(line));
    assert.deepEqual(settings(args.join(' ')), settings(line));
    assert.equal(needsCertificate, line === strict);
  }
});

test('files are compared by content, lists in any order, and older releases not at all', () => {
  const member = (file: string, authorities: string, ...revoked: bigint[]) =>
    settings(`${tls} --client-crl-file=${file} --audit-log=${file}.log --client-cert-allowed-cn=${file}`, {
      authorities,
      revoked: new Set(revoked),
    });
  assert.deepEqual(
    differences(member('a,b', ca + otherCa, 1n, 2n), member('b,a', otherCa + ca, 2n, 1n), []),
    [],
  );
  assert.match(
    differences(member('a', ca, 1n), member('a', ca, 2n)).join(),
    /^--client-crl-file differs \(n1: 1 revoked/,
  );
  assert.match(differences(member('a', ca), member('a', otherCa)).join(), /^--trusted-ca-file differs/);
  const jwt = (file: string, key: string) =>
    settings(`--auth-token=jwt,sign-method=RS256,priv-key=${file}`, null, key);
  assert.deepEqual(differences(jwt('a', 'key'), jwt('b', 'key')), []);
  assert.match(differences(jwt('a', 'key'), jwt('a', 'other')).join(), /^--auth-token differs/);
  assert.deepEqual(differences(settings('--audit-log=a'), settings('--name=b')), [
    '--audit-log differs (n1: set; n2: not set)',
  ]);
});

test('the default upload interval is reported as members of 2.0.0 report it', () => {
  const effectOf = (flag: string) =>
    settings(`--backup-url=s3://bucket/a ${flag}`.trim()).find(
      ({ name }) => name === 'backup-upload-interval',
    )?.effect;
  assert.deepEqual(['', '--backup-upload-interval=9s'].map(effectOf), ['not set', '9s']);
});
