import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { QuietStreamError } from './api-error.ts';
import { Api } from './api.ts';
import { Connection } from './connection.ts';
import { method } from './method.ts';
import { Session } from './session.ts';
import { storeOf } from './testing/login-store.ts';

const origins = ['http://m1', 'http://m2', 'http://m3'];

/** A page of a user who has logged in. `clusters` has the hosts that answer, and `calls` what was sent with the token. */
async function openPage(context: TestContext, home: string) {
  const clusters = new Map([
    [home, 'ours'],
    ['m2', 'theirs'],
    ['m3', 'ours'],
  ]);
  const calls: string[] = [];
  context.mock.method(globalThis, 'fetch', async (url: string, { headers }: RequestInit) => {
    const { host, pathname } = new URL(url);
    if (new Headers(headers).has('authorization')) calls.push(host + pathname);
    if (!clusters.has(host)) throw new TypeError('Failed to fetch');
    return Response.json({ clusterId: clusters.get(host), name: host, origins });
  });
  const session = new Session(storeOf(), storeOf());
  session.logIn('ada', 'token');
  const connection = new Connection(new URL(`http://${home}/`));
  await connection.check();
  clusters.delete(home);
  return { clusters, calls, connection, api: new Api(connection, session) };
}

test('a read goes on at a member of the same cluster, and no other one gets the token', async (context) => {
  const { api, calls, connection } = await openPage(context, 'm1');
  await api.call(method('kv/range'), {});
  assert.deepEqual(calls, ['m1/v3/kv/range', 'm3/v3/kv/range']);
  assert.equal(connection.replaced, 'm1');
});

test('a transaction that is declared to only read goes on, too', async (context) => {
  const { api, calls } = await openPage(context, 'm1');
  await api.call(method('kv/txn', { onlyReads: true }), {});
  assert.deepEqual(calls, ['m1/v3/kv/txn', 'm3/v3/kv/txn']);
});

test('a write of unknown outcome is not retried', async (context) => {
  const { api, calls } = await openPage(context, 'm1');
  await assert.rejects(api.call(method('kv/txn'), {}), /m1 does not answer; a change may or may not/);
  assert.deepEqual(calls, ['m1/v3/kv/txn']);
});

test('behind a port forward, the page waits for its own member', async (context) => {
  const { api, calls, clusters, connection } = await openPage(context, 'forward');
  await assert.rejects(api.call(method('kv/range'), {}), /forward does not answer$/);
  assert.deepEqual(calls, ['forward/v3/kv/range']);
  assert.notEqual(connection.silentSinceMs, null);
  clusters.set('forward', 'ours');
  await connection.check();
  assert.equal(connection.silentSinceMs, null);
});

test('another cluster at the address of the page gets neither a write nor the token', async (context) => {
  const { api, calls, clusters, connection } = await openPage(context, 'forward');
  clusters.set('forward', 'theirs');
  await connection.check();
  await assert.rejects(api.call(method('kv/txn'), {}), /another cluster answers at this address; reload/);
  assert.deepEqual(calls, []);
  clusters.set('forward', 'ours');
  await connection.check();
  await api.call(method('kv/txn'), {});
  assert.deepEqual(calls, ['forward/v3/kv/txn']);
});

/** A page behind a balancer, which answers the next calls with `answers`, and then passes them on. */
async function openBalanced(context: TestContext, advertised: string[], ...answers: Response[]) {
  let turn = 0;
  context.mock.method(globalThis, 'fetch', async (url: string) => {
    if (!url.endsWith('member.json')) return answers.shift() ?? Response.json({ isServed: true });
    turn += 1;
    if (turn % 3 === 0) return badGateway();
    return Response.json({ clusterId: 'ours', name: `m${turn % 3}`, origins: advertised });
  });
  const connection = new Connection(new URL('http://balancer/'));
  for (let count = 0; count < 3; count += 1) await connection.check();
  const session = new Session(storeOf(), storeOf());
  return { connection, api: new Api(connection, session) };
}

const badGateway = () => new Response('<html>', { status: 502 });

test('behind a balancer, a read goes on after members that are lost or have no leader', async (context) => {
  const noLeader = Response.json({ code: 14, message: 'etcdserver: no leader' }, { status: 503 });
  const { api, connection } = await openBalanced(context, origins, badGateway(), noLeader);
  assert.equal(connection.silentSinceMs, null);
  assert.deepEqual(await api.call(method('kv/range'), {}), { isServed: true });
});

test('a write that a balancer fails blames no member, even if all advertise the balancer', async (context) => {
  const { api } = await openBalanced(context, ['http://balancer'], badGateway());
  await assert.rejects(api.call(method('kv/txn'), {}), /balancer does not answer; a change may or may not/);
});

test('behind a balancer, a quiet watch ends so that it can be opened anew', async (context) => {
  const { api } = await openBalanced(context, origins);
  context.mock.method(globalThis, 'fetch', async (_url: string, { signal }: RequestInit) => {
    const start = (body: ReadableStreamDefaultController) =>
      signal?.addEventListener('abort', () => body.error(signal.reason));
    return new Response(new ReadableStream({ start }));
  });
  await assert.rejects(api.stream(method('watch', { quietMaxMs: 1 }), {}).next(), QuietStreamError);
});

test('commands follow the page to another member, and never name another cluster', async (context) => {
  const { connection } = await openPage(context, 'm1');
  assert.deepEqual(connection.storeOption, ['--endpoints', 'http://m1:80']);
  await connection.check();
  assert.deepEqual(connection.storeOption, ['--endpoints', 'http://m3:80']);
  const forwarded = await openPage(context, 'forward');
  forwarded.clusters.set('forward', 'theirs');
  await forwarded.connection.check();
  assert.deepEqual(forwarded.connection.storeOption, ['--endpoints', 'MEMBER_URL']);
});

test('behind a proxy with a path, commands name the members, or a placeholder if those may mean another store', async (context) => {
  for (const [home, identity, expected] of [
    [
      'https://proxy/q/',
      { origins: ['https://m1', 'https://m2:1'] },
      '--endpoints https://m1:443,https://m2:1',
    ],
    ['https://proxy/q/', { origins: ['http://127.0.0.1:2379'] }, '--endpoints MEMBER_URL'],
    ['http://localhost:1/q/', { origins: ['http://127.0.0.1:2'] }, '--endpoints http://127.0.0.1:2'],
    ['http://localhost:1/token/', { origins: ['http://127.0.0.1:2'], host: {} }, '--data-dir DATA_DIR'],
  ] as const) {
    context.mock.method(globalThis, 'fetch', async () => Response.json(identity));
    const connection = new Connection(new URL(home));
    await connection.check();
    assert.equal(connection.storeOption.join(' '), expected);
  }
});
