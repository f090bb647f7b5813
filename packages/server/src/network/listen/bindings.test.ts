import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bindingsOf, endpointOf, endpointsAt } from './bindings.ts';

async function bind(...urls: readonly string[]) {
  return bindingsOf(await Promise.all(urls.map(endpointOf)));
}

test('URLs share a socket if they have one address, or a wildcard covers them', async () => {
  const sockets = async (...urls: readonly string[]): Promise<unknown> =>
    (await bind(...urls)).map(({ own }) => own.url);
  assert.deepEqual(await sockets('http://127.0.0.1:1', 'https://127.0.0.1:1'), ['http://127.0.0.1:1']);
  assert.deepEqual(await sockets('unix:///a', 'unixs:///a', 'unix:///b'), ['unix:///a', 'unix:///b']);
  assert.deepEqual(await sockets('http://127.0.0.1:1', 'http://0.0.0.0:1', 'http://[::]:1'), [
    'http://[::]:1',
  ]);
  const apart = [
    'http://0.0.0.0:1',
    'http://[::1]:1',
    'http://127.0.0.1:2',
    'http://127.0.0.1:0',
    'https://127.0.0.1:0',
  ];
  assert.deepEqual(await sockets(...apart), apart);
  const { address } = await endpointOf('http://localhost:1');
  assert.ok('host' in address && ['127.0.0.1', '::1'].includes(address.host));
});

test('a URL without TLS behind a wildcard admits plaintext only at its own address', async () => {
  const [binding] = await bind('https://[::]:1', 'http://127.0.0.1:1');
  assert.ok(binding !== undefined);
  const urlsAt = (address: string): unknown => endpointsAt(binding, address).map(({ url }) => url);
  assert.deepEqual(urlsAt('::ffff:127.0.0.1'), ['https://[::]:1', 'http://127.0.0.1:1']);
  assert.deepEqual(urlsAt('::ffff:192.0.2.1'), ['https://[::]:1']);
});
