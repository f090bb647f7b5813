import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sameUrl } from '@quorate/text';
import { initialMemberList } from './initial-members.ts';
import type { StatedOptions } from './options.ts';
import { parseConfiguration } from './parse-configuration.ts';
import { withSecretDefaults } from './secret-defaults.ts';
import { type Host, thisHost } from './this-host.ts';

const host: Host = {
  name: () => 'Berlin',
  addresses: () => ['127.0.0.1', '10.0.0.2'],
  resolve: () =>
    new Map([
      ['alias.test', ['10.0.0.2']],
      ['other.test', ['10.0.0.9']],
    ]),
};

function derive(entries: string, stated: StatedOptions = {}): StatedOptions {
  const initialCluster = initialMemberList.parseText(`n1=https://other.test:2380,${entries}`);
  return withSecretDefaults({ clusterSecretFile: 'secret', initialCluster, ...stated }, host);
}

function parse(...flags: string[]) {
  return parseConfiguration({ flags, environment: {}, readFile: () => assert.fail('no file is named') });
}

test('a member finds its entry by address, host name, member name, DNS or a stated URL', () => {
  for (const each of ['10.0.0.2', 'berlin', 'berlin.example', 'alias.test']) {
    assert.equal(derive(`n2=https://${each}:2380`).name, 'n2');
  }
  assert.equal(derive('berlin=https://10.9.9.9:2380').name, 'berlin');
  const listenPeerUrls = ['https://127.0.0.3:2380'];
  assert.equal(derive('n2=https://127.0.0.2:2380,n3=https://127.0.0.3:2380', { listenPeerUrls }).name, 'n3');
});

test('a member does not guess who it is', () => {
  assert.throws(() => derive('n2=https://berlin2:2380'), /no member .* \(berlin, 127.0.0.1, 10.0.0.2\)/);
  assert.throws(() => derive('n2=https://127.0.0.1:2380,n3=https://127.0.0.2:2380'), /several .*: n2, n3/);
  assert.throws(() => derive('berlin=https://10.0.0.1:2380,n2=https://10.0.0.2:2380'), /several/);
  assert.throws(() => derive('n2=https://10.0.0.2:2380', { name: 'n22' }), /n22 is not in/);
});

test('URLs derive from the entry unless they are stated', () => {
  const urls = (each: StatedOptions) =>
    [each.listenPeerUrls, each.listenClientUrls, each.advertiseClientUrls].join(' ');
  assert.equal(
    urls(derive('n2=https://10.0.0.2:2380')),
    'https://10.0.0.2:2380 https://10.0.0.2:2379,https://127.0.0.1:2379 https://10.0.0.2:2379',
  );
  assert.equal(
    urls(derive('n2=https://berlin:2380')),
    'https://0.0.0.0:2380 https://0.0.0.0:2379 https://berlin:2379',
  );
  assert.equal(
    urls(derive('n2=https://berlin:2380', { listenClientUrls: ['https://[::]:99'] })),
    'https://0.0.0.0:2380 https://[::]:99 https://berlin:99',
  );
  assert.throws(
    () => derive('n2=https://berlin:7001,n3=https://berlin:7002', { name: 'n3' }),
    /peer URL of n2/,
  );
});

test('only a member that shows a certificate of the secret admits itself', () => {
  const files = { peerCertFile: 'own.crt', peerTrustedCaFile: 'ca.crt' };
  assert.equal(derive('n2=https://berlin:2380').initialClusterState, 'auto');
  assert.equal(derive('n2=https://berlin:2380', files).initialClusterState, undefined);
  assert.equal(derive('n2=http://berlin:2380', { allowPlaintext: true }).initialClusterState, undefined);
});

test('what would leave a member with a secret unprotected is refused', () => {
  assert.throws(() => derive('n2=http://berlin:2380'), /does not protect http:/);
  assert.throws(() => derive('n2=https://berlin:2380', { peerAutoTls: true }), /leave out peer-auto-tls/);
  assert.throws(
    () => parse('--cluster-secret-file=s', '--listen-client-urls=http://10.0.0.2:2379'),
    /write https:/,
  );
  assert.throws(() => parse('--cluster-secret-file='), /is empty/);
  assert.throws(
    () => parse(`--cluster-secret-file=quorate-secret-1-${'ab'.repeat(32)}`),
    ({ message }: Error) => message.includes('the secret itself') && !message.includes('abab'),
  );
});

test('a member alone stays on loopback', () => {
  const { configuration, warnings } = parse('--cluster-secret-file=s');
  assert.deepEqual(
    [configuration.listenClientUrls, configuration.listenPeerUrls, warnings],
    [['https://127.0.0.1:2379'], ['https://127.0.0.1:2380'], []],
  );
});

test('this host resolves names', () => {
  assert.match(thisHost.resolve(['localhost']).get('localhost')?.join() ?? '', /127\.0\.0\.1|::1/);
});

test('two spellings of an IPv6 address are one address', () => {
  const idOf = (listed: string, advertised: string): bigint =>
    parse(
      `--initial-cluster=default=http://${listed}:2380`,
      `--initial-advertise-peer-urls=http://${advertised}:2380`,
    ).configuration.clusterId;
  assert.equal(idOf('[::1]', '[::0001]'), idOf('[0:0:0:0:0:0:0:1]', '[::1]'));
  assert.throws(() => parse('--initial-cluster=a=http://[::1]:2380,b=http://[::01]:2380'), /to both a and b/);
  assert.ok(sameUrl('https://[FD00:0::1]:2380', 'https://[fd00::1]:2380'));
  assert.ok(!sameUrl('https://[fd00::10]:2380', 'https://[fd00::1]:2380'));
});

test('a reader of the backup needs no entry of its own', () => {
  const list = '--initial-cluster=n1=https://127.0.0.1:2380,n2=https://127.0.0.2:2380';
  const flags = ['--cluster-secret-file=secret', list, '--backup-url=s3://backups/a'];
  assert.throws(() => parse(...flags), /fits several/);
  const sources = { flags, environment: {}, readFile: () => assert.fail(), isForAnyMember: true };
  assert.equal(parseConfiguration(sources).configuration.continuousBackup?.url, 's3://backups/a');
});
