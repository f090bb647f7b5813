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
