// Quotas of prefixes and the reserve, through the fronts of real members.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { test } from 'node:test';
import { PutRequest } from '@quorate/protocol';
import { openMember, operation } from 'quorate';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { rawGrpcCall } from './harness/raw-grpc.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { requestTimeoutMs, TestCluster } from './harness/test-cluster.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const listening = { listenClientUrls: ['http://127.0.0.1:0'] };
const patient = { timeoutMs: requestTimeoutMs };

/** Calls the JSON gateway, and returns the answer with its HTTP status. */
async function call(url: string, path: string, body: object, token?: string) {
  const headers = { 'content-type': 'application/json', ...(token && { authorization: token }) };
  const response = await fetch(`${url}/v3/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
  return { status: response.status, ...(await response.json()) };
}

async function setQuota(url: string, prefix: string, limits: object, token?: string): Promise<void> {
  const answer = await call(url, 'quorate/quotas/set', { prefix: base64(prefix), ...limits }, token);
  assert.equal(answer.status, 200, answer.message);
}

for (const mode of ['vanilla', 'pipelined', 'nilext']) {
  test(`of 1,500 puts that race through three members, a limit of 1,000 keys admits 1,000: ${mode}`, async () => {
    const engines = ['sqlite', 'segments', 'lmdb'];
    await using cluster = await TestCluster.start({
      secure: false,
      flags: [`--replication=${mode}`],
      flagsOf: (index) => [`--engine=${engines[index]}`],
    });
    await setQuota(cluster.member(0).clientUrl, 'a/', { max_keys: 1000 });
    await using clients = new AsyncDisposableStack();
    const writers = cluster.endpoints.map((endpoints) => clients.use(cluster.connect({ endpoints })));
    // Only a client that knows all members tries nilext writes.
    await cluster.client.set('warm-up', '');
    const results = await Promise.allSettled(
      Array.from({ length: 1500 }, (_, number) =>
        number % 4 === 3
          ? cluster.client.set(`a/${number}`, 'v')
          : writers[number % 4].put(`a/${number}`, 'v'),
      ),
    );
    const written = results.flatMap(({ status }, number) => (status === 'fulfilled' ? `a/${number}` : []));
    assert.equal(written.length, 1000);
    for (const { reason } of results.filter(({ status }) => status === 'rejected')) {
      assert.deepEqual([reason.code, reason.outcome], ['quota-exceeded', 'none']);
      assert.match(reason.message, /"a\/"/);
    }
    const stored = await Array.fromAsync(cluster.client.range({ prefix: 'a/' }), (entry) => entry.keyText());
    assert.deepEqual(stored, written.toSorted());
    for (const { clientUrl } of cluster.members) {
      const { quotas } = await call(clientUrl, 'quorate/quotas/list', {});
      assert.partialDeepStrictEqual(quotas, [
        { keys: '1000', bytes: String(written.join('').length + 1000) },
      ]);
    }
  });
}

test('every front names the prefix of a refused write', async () => {
  const [port] = await freePorts(1);
  const flags = [`--memcached-url=memcached://127.0.0.1:${port}`];
  await using cluster = await TestCluster.start({ members: 1, secure: false, flags });
  const [{ client }, { clientUrl }] = [cluster, cluster.member(0)];
  const prefix = 'memcached/müller%/';
  const key = `${prefix}1`;
  const message = `quorate: the write would exceed the quota of the prefix "${prefix}"`;
  await setQuota(clientUrl, prefix, { max_bytes: 0 });

  const put = PutRequest.encode(PutRequest.create({ key: Buffer.from(key) })).finish();
  assert.deepEqual(await rawGrpcCall(cluster, '/etcdserverpb.KV/Put', put), { status: '9', message });
  assert.partialDeepStrictEqual(await call(clientUrl, 'kv/put', { key: base64(key) }), { code: 9, message });
  const plain = await fetch(`${clientUrl}/kv/${encodeURI(key)}`, { method: 'PUT', body: 'v' });
  assert.deepEqual([plain.status, await plain.json()], [507, { error: message }]);
  await using socket = connect(port, '127.0.0.1').setEncoding('utf8');
  socket.write('set müller%/1 0 0 1\r\nv\r\n');
  assert.deepEqual(await once(socket, 'data'), [`SERVER_ERROR out of memory storing object; ${message}\r\n`]);
  const writes = [
    client.put(key, 'v'),
    client.put(key, 'v', { ttlSeconds: 3600 }),
    client.increment(key),
    client.increment(`${key}1`),
    client.transaction().then(operation.put('outside', ''), operation.put(key, '')).commit(),
  ];
  const refusal = { code: 'quota-exceeded', outcome: 'none', message: new RegExp(`"${prefix}"`) };
  await Promise.all(writes.map((write) => assert.rejects(write, refusal)));
  assert.deepEqual(await cluster.contentOf(cluster.member(0)), []);
});

test('quotas survive changes of the engine, only root sets them, and a user lists the readable ones', async () => {
  await using directory = await TemporaryDirectory.create();
  const options = { dataDir: directory.path, ...listening };
  {
    await using member = await openMember(options);
    await member.ready;
    for (const prefix of ['t/', 't/a/', 't/a/x', 't/b/'])
      await setQuota(member.clientUrls[0], prefix, { max_keys: 1 });
    await member.client.put('t/a/1', 'value', patient);
  }
  for (const engine of ['segments', 'lmdb'] as const) {
    await using member = await openMember({ ...options, engine });
    await assert.rejects(member.client.put('t/b/1', '', patient), {
      code: 'quota-exceeded',
      message: /"t\/"/,
    });
  }
  await using member = await openMember({ ...options, engine: 'sqlite' });
  const { users, roles, authentication } = member.client;
  await roles.add('a');
  await roles.grantPermission('a', 'readwrite', { prefix: 't/a/' });
  for (const name of ['root', 'a']) {
    await users.add(name, { password: name });
    await users.grantRole(name, name);
  }
  await authentication.enable();
  const [url] = member.clientUrls;
  const logIn = async (name) => (await call(url, 'auth/authenticate', { name, password: name })).token;
  const [root, user] = [await logIn('root'), await logIn('a')];
  const list = async (token, prefix = '') =>
    (await call(url, 'quorate/quotas/list', { prefix: base64(prefix) }, token)).quotas.map((each) =>
      atob(each.prefix),
    );
  assert.deepEqual(await list(user), ['t/a/', 't/a/x']);
  assert.deepEqual(await list(root, 't/b'), ['t/b/']);
  const own = { prefix: base64('t/a/') };
  assert.equal((await call(url, 'quorate/quotas/set', { ...own, max_keys: 9 }, user)).status, 403);
  assert.equal((await call(url, 'quorate/quotas/remove', own, user)).status, 403);
  for (const limits of [{}, { max_keys: -1 }, { max_bytes: '18446744073709551615' }])
    assert.equal((await call(url, 'quorate/quotas/set', { ...own, ...limits }, root)).status, 400);
  assert.equal((await call(url, 'quorate/quotas/remove', own, root)).removed, true);
  assert.deepEqual(await list(root), ['t/', 't/a/x', 't/b/']);
});

test('below cluster version 7 quotas are refused, and marks for the reserve do not reach the log', async () => {
  await using directory = await TemporaryDirectory.create();
  const settings = { 'hold-cluster-version': true };
  await using member = await openMember({ dataDir: directory.path, ...listening, settings });
  await member.ready;
  const [url] = member.clientUrls;
  const prefix = base64('a/');
  for (const [method, body] of Object.entries({ set: { prefix, max_keys: 1 }, remove: { prefix }, list: {} }))
    assert.match((await call(url, `quorate/quotas/${method}`, body)).message, /cluster version is too low/);
  const marked = { success: [{ request_put: { key: prefix } }], reserve_level: 2 };
  for (const txn of [marked, { success: [{ request_txn: marked }] }])
    assert.equal((await call(url, 'kv/txn', txn)).succeeded, true);
  const { ID: lease } = await call(url, 'lease/grant', { TTL: 3600 });
  assert.equal((await call(url, 'lock/lock', { name: prefix, lease })).status, 200);
  assert.equal((await member.client.clusterVersion()).version, 6);
});

for (const engine of ['sqlite', 'lmdb', 'memory', 'segments'] as const) {
  test(`a full store on ${engine} keeps the locks and elections of etcd's API, and takes overwrites`, async () => {
    await using directory = await TemporaryDirectory.create();
    const settings = { 'quota-backend-bytes': '4MiB' };
    await using member = await openMember({ dataDir: directory.path, engine, ...listening, settings });
    const { client } = member;
    const value = 'x'.repeat(10_000);
    let count = 0;
    await client.put('cache/0', value, patient);
    // These values take twice their size in pages, so a burst of them passes the quota by more than the reserve.
    const put2100 = () => client.put(`cache/${++count}`, value.slice(0, 2100), patient);
    for (let isFull = false; !isFull; ) {
      const results = await Promise.allSettled(Array.from({ length: 1000 }, put2100));
      isFull = results.some(({ reason }) => reason?.code === 'database-full');
    }
    await (await client.lock('own', { ttlSeconds: 300 })).release();
    await eventually('the alarm is raised', async () =>
      assert.equal((await client.alarms(patient)).length, 1),
    );
    // Their history is several times the reserve.
    for (let number = 0; number < 100; number++) await client.put('cache/0', value, patient);
    const [url] = member.clientUrls;
    const { ID: lease } = await call(url, 'lease/grant', { TTL: 300 });
    assert.equal((await call(url, 'lock/lock', { name: base64('lock'), lease })).status, 200);
    const { leader } = await call(url, 'election/campaign', { name: base64('election'), lease });
    assert.equal(
      (await call(url, 'election/proclaim', { leader, value: base64('y'.repeat(2000)) })).status,
      200,
    );
    const put = { key: base64(`mutex/${BigInt(lease).toString(16)}`), lease };
    assert.equal((await call(url, 'kv/txn', { success: [{ request_put: put }] })).succeeded, true);
    await assert.rejects(client.put('cache/new', '', patient), { code: 'database-full' });
  });
}
