import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { status } from '@grpc/grpc-js';
import { methodDescriptions } from '@quorate/api';
import {
  AuthUserAddRequest,
  diagnosticsService,
  PutRequest,
  RangeRequest,
  WatchCreateRequest,
  WatchRequest,
  watchService,
} from '@quorate/protocol';
import type { StatedOptions } from '../configuration/options.ts';
import { SystemClock } from '../platform/system-clock.ts';
import { TestClient } from '../testing/test-client.ts';
import { TestFrontend } from '../testing/test-frontend.ts';
import { TestCache } from './memcached/testing/test-cache.ts';

const threeWays = /protected mode: .*--trusted-ca-file.*auth enable.*loopback URL.*--allow-anonymous/;
const refusal = { code: status.PERMISSION_DENIED, details: threeWays };
const onNetwork: StatedOptions = { autoTls: true, listenClientUrls: ['https://10.0.0.1:2379'] };
const put = PutRequest.create({ key: Buffer.from('a') });

/** A member, with a client on its own host and a client at `address`. */
async function setUp(address = '10.0.0.7', stated = onNetwork, isReady = true) {
  const frontend = await TestFrontend.starting(new SystemClock(), undefined, undefined, stated);
  if (isReady) frontend.clients.api.caughtUp();
  const local = frontend.client;
  await local.health.check({ service: '' });
  frontend.remoteAddress = address;
  const remote = new TestClient(frontend.url);
  return {
    frontend,
    local,
    remote,
    async get(path: string, init?: RequestInit) {
      const response = await fetch(frontend.url + path, init);
      return { status: response.status, text: await response.text() };
    },
    async [Symbol.asyncDispose]() {
      remote.close();
      await frontend[Symbol.asyncDispose]();
    },
  };
}

async function enableLogins({ auth }: TestClient): Promise<void> {
  await auth.userAdd(AuthUserAddRequest.create({ name: 'root', password: 'root' }));
  await auth.roleAdd({ name: 'root' });
  await auth.userGrantRole({ user: 'root', role: 'root' });
  await auth.authEnable({});
}

async function logIn({ auth }: TestClient) {
  const { token } = await auth.authenticate({ name: 'root', password: 'root' });
  return { metadata: { token } };
}

test('another host is refused every method but the health checks', async () => {
  await using world = await setUp();
  const served: string[] = [];
  for (const { path } of methodDescriptions) {
    const stream = world.remote.openStream(path);
    const { promise, resolve } = Promise.withResolvers<{ code: number; details: string } | null>();
    stream.once('data', () => resolve(null)).once('status', resolve);
    stream.end(Buffer.alloc(0));
    const ended = await promise;
    stream.cancel();
    if (ended?.code === refusal.code) assert.match(ended.details, threeWays);
    else served.push(path);
  }
  assert.deepEqual(served, ['/grpc.health.v1.Health/Check', '/grpc.health.v1.Health/Watch']);
});

test('HTTP refuses another host its keys, the gateway and the console, but not probes and metrics', async () => {
  await using world = await setUp();
  const headers = { authorization: `Basic ${btoa('root:guess')}` };
  for (const [path, init] of [
    ['/kv/a', { method: 'PUT', body: '1' }],
    ['/kv/a', { headers }],
    ['/v3/kv/put', { method: 'POST', body: '{"key":"YQ=="}' }],
    ['/console/', {}],
    ['/console/member.json', {}],
  ] as const) {
    const { status, text } = await world.get(path, init);
    assert.equal(status, 403, path);
    assert.match(text, threeWays);
  }
  for (const path of ['/livez', '/health', '/version', '/metrics'])
    assert.equal((await world.get(path)).status, 200, path);
  assert.deepEqual((await world.local.kv.range(RangeRequest.create({ key: put.key }))).kvs, []);
});

test('memcached tells another host why, and closes the connection', async () => {
  await using cache = await TestCache.open();
  cache.frontend.remoteAddress = '10.0.0.7';
  const client = await cache.connect();
  client.send('stats\r\nset a 0 0 1\r\n1\r\n');
  assert.match(await client.finish(), new RegExp(`^SERVER_ERROR .*${threeWays.source}.*\r\n$`));
});

test('only loopback addresses are served', async () => {
  for (const address of ['127.0.0.6', '::1', '::ffff:127.0.0.1']) {
    await using world = await setUp(address);
    await world.remote.kv.put(put);
  }
  for (const address of ['::ffff:10.0.0.7', 'fe80::1', '::1:2', '12.7.0.1']) {
    await using world = await setUp(address);
    await assert.rejects(world.remote.kv.put(put), refusal);
  }
});

test('a CA or a flag admits other hosts, and lets them disable authentication', async () => {
  for (const remedy of [{ trustedCaFile: 'ca.crt' }, { allowAnonymous: true }, { allowPlaintext: true }]) {
    await using world = await setUp(undefined, { ...onNetwork, ...remedy });
    await enableLogins(world.remote);
    await world.remote.auth.authDisable({}, await logIn(world.remote));
    assert.equal((await world.get('/readyz')).status, 200);
  }
});

test('readyz fails while a port on a network is closed, and logins open that port', async () => {
  await using world = await setUp();
  const closed = await world.get('/readyz');
  assert.equal(closed.status, 503);
  assert.match(closed.text, new RegExp(`\\[-\\]protected_mode failed: .*${threeWays.source}`));
  await enableLogins(world.local);
  assert.equal((await world.get('/readyz')).status, 200);
  await assert.rejects(world.remote.kv.put(put), { details: 'etcdserver: user name is empty' });
  await world.remote.kv.put(put, await logIn(world.remote));
});

test('a member that is not ready does not claim to be in protected mode', async (t) => {
  await using world = await setUp(undefined, undefined, false);
  const linearize = t.mock.method(world.frontend.member, 'linearize');
  linearize.mock.mockImplementationOnce(async () => Promise.reject(new Error('nobody leads')));
  assert.doesNotMatch((await world.get('/readyz?verbose')).text, threeWays);
  await world.remote.callRaw(diagnosticsService.methods.release.path, new Uint8Array());
  const held = world.remote.kv.put(put);
  world.frontend.clients.api.caughtUp();
  await assert.rejects(held, refusal);
});

test('readyz does not pass between the first linearizable read and the end of the start', async () => {
  await using world = await setUp(undefined, undefined, false);
  assert.match((await world.get('/readyz')).text, threeWays);
});

test('a member catches up before it refuses, because authentication may just have been enabled', async (t) => {
  await using world = await setUp();
  const linearize = t.mock.method(world.frontend.member, 'linearize');
  linearize.mock.mockImplementationOnce(async () => enableLogins(world.local));
  await world.remote.kv.put(put, await logIn(world.remote));
});

test('only a caller that stays served may disable authentication, which ends the streams of other hosts', async () => {
  await using world = await setUp();
  await enableLogins(world.local);
  const login = await logIn(world.remote);
  await assert.rejects(world.remote.auth.authDisable({}, login), {
    code: status.FAILED_PRECONDITION,
    details: /shut you out.*--trusted-ca-file or --allow-anonymous/,
  });
  const watch = world.remote.openStream(watchService.methods.watch.path, login);
  const createRequest = WatchCreateRequest.create({ key: put.key });
  const request = WatchRequest.create({ requestUnion: { $case: 'createRequest', createRequest } });
  watch.write(Buffer.from(WatchRequest.encode(request).finish()));
  await once(watch, 'data');
  const ended = new Promise((resolve) => watch.once('status', resolve));
  await world.local.auth.authDisable({}, login);
  assert.partialDeepStrictEqual(await ended, { code: status.UNAVAILABLE });
  await assert.rejects(world.remote.kv.put(put, login), refusal);
});
