import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfiguration } from './parse-configuration.ts';

function parse(...flags: string[]) {
  return parseConfiguration({ flags, environment: {}, readFile: () => assert.fail() }).configuration;
}

for (const [option, url] of [
  ['listen-client-urls', 'http://10.0.0.1:2379'],
  ['listen-client-http-urls', 'http://10.0.0.1:2381'],
  ['listen-peer-urls', 'http://10.0.0.1:2380'],
  ['memcached-url', 'memcached://10.0.0.1:11211'],
] as const) {
  const exposed = `--${option}=${url}`;

  test(`${option} without TLS is allowed by default, and noted for the warnings`, () => {
    const { allowPlaintext, plaintextUrls } = parse(exposed);
    assert.deepEqual([allowPlaintext, plaintextUrls], [true, [url]]);
    assert.throws(() => parse(exposed, '--allow-plaintext=false'), /although allow-plaintext is false/);
  });

  test(`${option} without TLS needs allow-plaintext beside TLS or token options`, () => {
    for (const flags of [
      ['--cert-file=a', '--key-file=b'],
      ['--peer-cert-file=a', '--peer-key-file=b'],
      ['--auto-tls'],
      ['--peer-trusted-ca-file=a'],
      ['--client-cert-auth'],
      ['--auth-token=simple'],
      ['--auth-token-ttl=60'],
    ]) {
      const name = flags[0]?.slice(2).split('=')[0];
      assert.throws(() => parse(exposed, ...flags), new RegExp(`although ${name} is set`));
      assert.deepEqual(parse(exposed, ...flags, '--allow-plaintext').plaintextUrls, [url]);
    }
  });
}

test("the TLS options of etcd's sample file, which turn nothing on, do not forbid plaintext", () => {
  const { allowPlaintext } = parse(
    '--listen-client-urls=http://10.0.0.1:2379',
    ...['--auto-tls=false', '--client-cert-auth=false', '--self-signed-cert-validity=1'],
    ...['--tls-min-version=TLS1.2', '--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'],
  );
  assert.equal(allowPlaintext, true);
});

test('metrics and loopback need no TLS, but a member with TLS does not call other hosts without it', () => {
  const { allowPlaintext, plaintextUrls } = parse('--listen-metrics-urls=http://10.0.0.1:2381', '--auto-tls');
  assert.deepEqual([allowPlaintext, plaintextUrls], [false, []]);
});
