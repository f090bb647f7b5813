import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ConfigurationSources, parseConfiguration } from './parse-configuration.ts';

function parse(flags: readonly string[], sources: Partial<ConfigurationSources> = {}) {
  return parseConfiguration({ flags, environment: {}, readFile: () => assert.fail(), ...sources })
    .configuration;
}

for (const [option, url] of [
  ['listen-client-urls', 'http://10.0.0.1:2379'],
  ['listen-client-http-urls', 'http://[::]:2381'],
  ['listen-peer-urls', 'http://db.example:2380'],
  ['memcached-url', 'memcached://0.0.0.0:11211'],
] as const) {
  test(`${option} without TLS that other hosts can reach needs allow-plaintext`, () => {
    const exposed = `--${option}=${url}`;
    for (const flags of [[], ['--allow-plaintext=false'], ['--auto-tls'], ['--auth-token=simple']]) {
      assert.throws(() => parse([exposed, ...flags]), {
        name: 'ConfigurationError',
        message: new RegExp(`^${option} has .*s://.*, or set --allow-plaintext if you trust the network$`),
      });
      assert.deepEqual(parse([exposed, ...flags, '--allow-plaintext']).plaintextUrls, [url]);
    }
  });
}

test('metrics, loopback and Unix sockets need neither TLS nor the flag', () => {
  const hosts = ['127.0.0.2', 'LocalHost', 'n1.localhost', '[::1]', '[0:0:0:0:0:0:0:1]'];
  for (const url of [...hosts.map((host) => `http://${host}:2379`), 'unix://quorate.sock']) {
    const flags = [`--listen-client-urls=${url}`, '--listen-metrics-urls=http://10.0.0.1:2381'];
    const { allowPlaintext, plaintextUrls } = parse(flags);
    assert.deepEqual([allowPlaintext, plaintextUrls], [false, []], url);
  }
});

test('a member on loopback needs the flag to connect to other hosts without TLS', () => {
  const flags = ['--name=a', '--initial-cluster=a=http://127.0.0.1:2380,b=http://10.0.0.2:2380'];
  assert.throws(() => parse(flags), { message: /^initial-cluster has http:\/\/10.0.0.2:2380, where/ });
  assert.equal(parse([...flags, '--allow-plaintext']).allowPlaintext, true);
});

test('a caller that runs no member needs no flag', () => {
  for (const purpose of ['isForAnyMember', 'isForRestore', 'isForGuest']) {
    const { plaintextUrls } = parse(['--listen-peer-urls=http://10.0.0.1:2380'], { [purpose]: true });
    assert.deepEqual(plaintextUrls, ['http://10.0.0.1:2380']);
  }
});

test('a peer port on a network that demands no certificate needs allow-anonymous', () => {
  const url = '--listen-peer-urls=https://10.0.0.1:2380';
  for (const own of [['--peer-auto-tls'], ['--peer-cert-file=n.crt', '--peer-key-file=n.key']]) {
    assert.throws(() => parse([url, ...own]), {
      message:
        /^listen-peer-urls has https:\/\/10.0.0.1:2380, which demands no certificate, .*--peer-trusted-ca-file.* or set --allow-anonymous if/,
    });
    for (const remedy of ['--allow-anonymous', '--allow-plaintext', '--listen-peer-urls=https://[::1]:2380'])
      assert.equal(
        parse([...(remedy.includes('=') ? [] : [url]), ...own, remedy]).peerSecurity?.authorities,
        null,
      );
  }
  const checked = [url, '--peer-cert-file=n.crt', '--peer-key-file=n.key', '--peer-trusted-ca-file=ca.crt'];
  assert.equal(parse(checked).peerSecurity?.authorities, 'ca.crt');
  const environment = { QUORATE_LISTEN_PEER_URLS: 'https://10.0.0.1:2380', QUORATE_PEER_AUTO_TLS: 'true' };
  assert.throws(
    () => parse([], { environment }),
    /QUORATE_PEER_TRUSTED_CA_FILE.* set QUORATE_ALLOW_ANONYMOUS=true/,
  );
});

test('protected mode applies without a CA, and closes the ports of data on a network', () => {
  const modeOf = (...flags: string[]) => {
    const { needsLoginFromNetwork, hasProtectedPort } = parse(['--auto-tls', ...flags]);
    return [needsLoginFromNetwork, hasProtectedPort];
  };
  assert.deepEqual(modeOf('--listen-metrics-urls=https://10.0.0.1:2381'), [true, false]);
  for (const url of [
    '--listen-client-urls=https://10.0.0.1:2379',
    '--listen-client-http-urls=https://[::]:2381',
    '--memcached-url=memcacheds://cache.example:11211',
  ]) {
    assert.deepEqual(modeOf(url), [true, true], url);
    for (const remedy of ['--allow-anonymous', '--allow-plaintext', '--trusted-ca-file=ca.crt'])
      assert.deepEqual(modeOf(url, remedy), [false, false], remedy);
  }
});
