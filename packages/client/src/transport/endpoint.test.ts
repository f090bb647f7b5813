import assert from 'node:assert/strict';
import test from 'node:test';
import { inspect } from 'node:util';
import { toSettings } from '../client-options.ts';
import { parseEndpoint, parseEndpoints } from './endpoint.ts';

test('parses endpoints with and without a scheme, with host names and IP addresses', () => {
  const addresses = ['localhost:2379', 'http://10.0.0.1:1', 'http://db-1.example:65535/', '[::1]:2379'].map(
    (text) => parseEndpoint(text).address,
  );
  assert.deepEqual(addresses, ['localhost:2379', '10.0.0.1:1', 'db-1.example:65535', '[::1]:2379']);
});

test('the error for a wrong endpoint quotes it', () => {
  for (const text of ['', 'localhost', ':2379', 'h:0', 'h:65536', 'h:x', '::1:2379', 'h:1/path', 'a b:1']) {
    assert.throws(() => parseEndpoint(text), { code: 'invalid-argument', message: /not an endpoint/ }, text);
  }
  assert.throws(() => parseEndpoint('ftp://x:1'), {
    code: 'invalid-argument',
    message: /neither an http nor an https endpoint/,
  });
});

test('an endpoint with a password is refused without being quoted', () => {
  for (const text of [
    'https://root:s3cret@h:1',
    'root:s3cret@h:1',
    'redis://:s3cret@h',
    's3cret@h:1',
    'h:1,http://root:s3cret,/#x@h:2',
    'http://h:1?password=s3cret',
    'unix://root:s3cret@/run/a.sock',
  ]) {
    for (const parse of [parseEndpoint, parseEndpoints, (text) => parseEndpoints(text.split(','))])
      assert.throws(
        () => parse(text),
        (error) => /--user/.test(error.hint) && !inspect(error).includes('s3cret'),
        text,
      );
  }
});

test('parses the URL of a Unix socket, and does not take a host with the name unix for one', () => {
  for (const [text, address, path, isSecure] of [
    ['unix:///run/a b.sock', 'unix:///run/a b.sock', '/run/a b.sock', false],
    ['unix:/run/a.sock', 'unix:///run/a.sock', '/run/a.sock', false],
    [' unix://data/a:1 ', 'unix://data/a:1', 'data/a:1', false],
    ['unix:///run/a@b/a.sock', 'unix:///run/a@b/a.sock', '/run/a@b/a.sock', false],
    ['unixs://a.sock', 'unixs://a.sock', 'a.sock', true],
    ['unix:2379', 'unix:2379', undefined, true],
  ]) {
    const endpoint = parseEndpoint(text, true);
    assert.deepEqual([endpoint.address, endpoint.path, endpoint.isSecure], [address, path, isSecure]);
  }
  assert.throws(() => parseEndpoint('unix://'), { code: 'invalid-argument' });
});

test('https, or no scheme if the client has certificates, means TLS', () => {
  const isSecure = (text: string, byDefault: boolean): boolean => parseEndpoint(text, byDefault).isSecure;
  assert.deepEqual([isSecure('https://h:1', false), isSecure('h:1', true)], [true, true]);
  assert.deepEqual([isSecure('http://h:1', true), isSecure('h:1', false)], [false, false]);
});

test('endpoints are a list or one string, and duplicates are removed', () => {
  assert.equal(parseEndpoints('a:1, b:2,a:1,').length, 2);
  assert.equal(parseEndpoints(['a:1', 'http://a:1']).length, 1);
  assert.throws(() => parseEndpoints([]), { code: 'invalid-argument', message: 'no endpoint given' });
});

test('the error for a wrong option names it', () => {
  const endpoints = 'a:1';
  for (const [name, options] of Object.entries({
    timeoutMs: { timeoutMs: 0 },
    callsMax: { callsMax: 1.5 },
    'retry.retriesMax': { retry: { retriesMax: -1 } },
    'keepalive.timeMs': { keepalive: { timeMs: 100 } },
    responseMaxBytes: { responseMaxBytes: Number.NaN },
  })) {
    assert.throws(() => toSettings({ endpoints, ...options }), {
      code: 'invalid-argument',
      message: new RegExp(`^${name} must be an integer`),
    });
  }
});
