/** `client.quotas`, and the refusal `quota-exceeded`, on a simulated cluster. */
import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { test } from 'node:test';
import { openTestCluster } from 'quorate/testing';

function entries(prefix: string, count: number): [string, string][] {
  return Array.from({ length: count }, (_, index) => [`${prefix}${index}`, 'v']);
}

function summaries(quotas) {
  return quotas.map(({ prefixText, maxBytes, maxKeys, keys }) => [prefixText, maxBytes, maxKeys, keys]);
}

test('a quota is set, replaced, listed and removed', async () => {
  await using cluster = await openTestCluster();
  const { client } = cluster;
  await client.put('a/1', 'xyz');
  const { prefix, ...rest } = await client.quotas.set('a/', { maxKeys: 1 });
  assert.deepEqual([...prefix], [97, 47]);
  assert.deepEqual(rest, {
    prefixText: 'a/',
    maxBytes: null,
    maxKeys: 1,
    bytes: 6,
    keys: 1,
    isCounting: false,
  });
  await assert.rejects(client.put('a/2', ''), { code: 'quota-exceeded' });
  await client.quotas.set('a/', { maxBytes: 100 });
  await client.put('a/2', '');
  assert.deepEqual(summaries(await client.quotas.list()), [['a/', 100, null, 2]]);
  assert.deepEqual([await client.quotas.remove('a/'), await client.quotas.remove('a/')], [true, false]);
  assert.deepEqual(await client.quotas.list(), []);
});

test('a namespace has relative prefixes, and the empty one is its own', async () => {
  await using cluster = await openTestCluster();
  const { client } = cluster;
  const acme = client.namespace('tenants/').namespace('acme/');
  await client.quotas.set('tenants/', { maxKeys: 9 });
  await client.quotas.set('tenants/other/', { maxKeys: 8 });
  await acme.quotas.set('logs/', { maxKeys: 0 });
  assert.equal((await acme.quotas.set('', { maxKeys: 7 })).prefixText, '');
  assert.deepEqual(summaries(await acme.quotas.list()), [
    ['', null, 7, 0],
    ['logs/', null, 0, 0],
  ]);
  await assert.rejects(acme.put('logs/1', ''), {
    code: 'quota-exceeded',
    outcome: 'none',
    key: 'logs/1',
    message: /the quota of the prefix "tenants\/acme\/logs\/"$/,
    hint: /quorate quota set/,
  });
  assert.equal(await acme.quotas.remove(''), true);
  assert.deepEqual(
    (await client.quotas.list()).map(({ prefixText }) => prefixText),
    ['tenants/', 'tenants/acme/logs/', 'tenants/other/'],
  );
});

test('set waits for the first count, and says that the quota is set if the wait ends early', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  await client.putMany(entries('a/', 3_000), { chunked: true });
  const stop = new AbortController();
  const stopped = assert.rejects(client.quotas.set('a/', { maxKeys: 1 }, { signal: stop.signal }), {
    code: 'cancelled',
    outcome: 'unknown',
    message: /the quota was set, but/,
  });
  while ((await client.quotas.list()).length === 0);
  assert.equal((await client.quotas.list())[0]?.isCounting, true);
  stop.abort();
  await stopped;
  const { keys, isCounting } = await client.quotas.set('a/', { maxKeys: 1 });
  assert.deepEqual([keys, isCounting], [3_000, false]);
  await assert.rejects(client.quotas.set('a', { maxKeys: 1 }, { timeoutMs: 30 }), {
    code: 'deadline-exceeded',
    outcome: 'unknown',
    message: /the quota was set, but/,
  });
});

test('a refusal keeps its prefix and its outcome when the leader dies during the write', async () => {
  const retries: unknown[] = [];
  const note = (message: unknown): void => void retries.push(message);
  subscribe('quorate:retry', note);
  for (let delayMs = 0; delayMs < 8; delayMs += 1) {
    await using cluster = await openTestCluster({ seed: 1 });
    const tenant = cluster.startProcess('tenant').client.namespace('a/');
    await tenant.quotas.set('', { maxKeys: 0 });
    const refusal = { code: 'quota-exceeded', outcome: 'none', message: /"a\/"/, hint: /quota set/ };
    const patient = { timeoutMs: 60_000 };
    const writes = [
      tenant.put('1', '', patient),
      tenant.set('2', '', patient),
      tenant.increment('3', 1, patient),
    ];
    const refused = Promise.all(writes.map(async (write) => assert.rejects(write, refusal)));
    await cluster.advance(delayMs);
    cluster.kill(cluster.leader);
    await refused;
  }
  unsubscribe('quorate:retry', note);
  assert.notEqual(retries.length, 0);
});

test('the calls are traced, and the polls of set are no calls of their own', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { quotas } = cluster.client;
  const methods: string[] = [];
  const note = ({ method }): void => void methods.push(method);
  subscribe('tracing:quorate:call:start', note);
  await quotas.set('a/', { maxKeys: 1 });
  await quotas.list();
  await quotas.remove('a/');
  unsubscribe('tracing:quorate:call:start', note);
  assert.deepEqual(methods, ['quotas.set', 'quotas.list', 'quotas.remove']);
});

test('a wrong prefix or limit is refused', async () => {
  await using cluster = await openTestCluster({ members: 1 });
  const { client } = cluster;
  for (const [prefix, limits, message] of [
    ['', { maxKeys: 1 }, /1 to 256 bytes, got 0/],
    ['a'.repeat(257), { maxKeys: 1 }, /1 to 256 bytes, got 257/],
    ['a/', undefined, /needs maxBytes, maxKeys or both/],
    ['a/', { maxKeys: undefined }, /needs maxBytes, maxKeys or both/],
    ['a/', { maxBytes: '1MiB' }, /maxBytes must be a whole number.*"1MiB"/],
    ['a/', { maxKeys: -1 }, /maxKeys must be a whole number/],
    ['a/', { maxKeys: Infinity }, /maxKeys must be a whole number/],
    ['a/', { bytes: 1 }, /did you mean maxBytes/],
    ['a/', { maxKeys: 1, timeoutMs: 1 }, /next argument/],
  ] as const) {
    await assert.rejects(client.quotas.set(prefix, limits), { code: 'invalid-argument', message });
  }
  await assert.rejects(client.namespace('a/'.repeat(128)).quotas.remove('b'), { message: /got 257/ });
  assert.deepEqual(await client.quotas.list(), []);
});
