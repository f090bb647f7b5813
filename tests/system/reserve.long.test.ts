// The client's locks, leaders, registrations and jobs in a full store, and in a full prefix.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterVersionMax } from '@quorate/kv';
import { openMember, operation, type QuorateClient } from 'quorate';
import { eventually } from './harness/eventually.ts';
import { missingRelease, Release } from './harness/releases.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { requestTimeoutMs, TestCluster } from './harness/test-cluster.ts';

const patient = { timeoutMs: requestTimeoutMs };
const ttl = { ttlSeconds: 300 };
const small = { 'quota-backend-bytes': '4MiB' };
/** Too large for the shape of a lock, which gets the reserve without being marked. */
const large = 'x'.repeat(2_000);

async function fill(client: QuorateClient, code: string): Promise<void> {
  const write = async (): Promise<void> => {
    for (let count = 0; ; count += 1) await client.put(`cache/${count}`, 'x'.repeat(20_000), patient);
  };
  await assert.rejects(write(), { code });
  if (code === 'database-full')
    await eventually('the alarm is raised', async () => assert.notEqual((await client.alarms()).length, 0));
}

/** Makes each call of coordination, and checks that the program's own writes inside them get no reserve. */
async function coordinate(client: QuorateClient, code: string): Promise<void> {
  const assertRefused = async (held): Promise<void> => {
    const value = 'x'.repeat(21_000);
    const transaction = client.transaction().then(operation.put('own', value));
    await assert.rejects(client.put('own', value, { held }), { code, outcome: 'none' });
    await assert.rejects(transaction.commit({ held }), { code });
    await assert.rejects(
      client.transact((tx) => tx.put('own', value), { held }),
      { code },
    );
  };
  const first = await client.lock('lock', ttl);
  assert.equal(await client.tryLock('lock', ttl), null);
  const second = client.lock('lock', ttl);
  await assertRefused(first.held);
  await first.release();
  await (await second).release();

  const lease = await client.grantLease(ttl);
  await client.renewLease(lease.id);
  await lease.revoke();

  const leadership = await client.campaign('election', large, ttl);
  await leadership.proclaim(large + large);
  await leadership.proclaim(large + large + large, { held: leadership.held });
  await leadership.resign();

  const term = Promise.withResolvers();
  const candidacy = await client.lead(
    'leader',
    async ({ held }) => assertRefused(held).then(term.resolve, term.reject),
    { ...ttl, value: large },
  );
  await term.promise;
  await candidacy.close();

  const registration = await client.register('instances/a', large, ttl);
  assert.equal((await client.get('instances/a'))?.text(), large);
  await registration.close();

  const job = await client.schedule('report', '0 0 1 1 *', async ({ held }) => assertRefused(held), ttl);
  await client.jobs.trigger('report');
  await eventually('the job has run', async () => {
    assert.partialDeepStrictEqual(await client.jobs.runs('report'), [{ state: 'succeeded', error: null }]);
  });
  await job.close();
}

for (const engine of ['sqlite', 'lmdb', 'memory', 'segments'] as const) {
  test(`a full store on ${engine} keeps coordination, also in a namespace`, async () => {
    await using directory = await TemporaryDirectory.create();
    await using member = await openMember({ dataDir: directory.path, engine, settings: small });
    await fill(member.client, 'database-full');
    for (const client of [member.client, member.client.namespace('a/').namespace('b/')])
      await coordinate(client, 'database-full');
  });
}

for (const more of [{}, { shared: true }, { shared: true, thread: true }]) {
  test(`a prefix at its quota keeps coordination: ${JSON.stringify(more)}`, async () => {
    await using directory = await TemporaryDirectory.create();
    await using member = await openMember({ dataDir: directory.path, ...more });
    await using guest = more.shared ? await openMember({ dataDir: directory.path, ...more }) : null;
    const tenant = (guest ?? member).client.namespace('tenant/');
    await tenant.quotas.set('', { maxBytes: 500_000 });
    await fill(tenant, 'quota-exceeded');
    const [{ bytes, keys }] = await member.client.quotas.list();
    await tenant.quotas.set('', { maxBytes: bytes, maxKeys: 10 * keys });
    await coordinate(tenant, 'quota-exceeded');
    assert.equal(await tenant.quotas.remove(''), true);
  });
}

test('coordination goes on through every member when the smallest one is full', async () => {
  const flagsOf = (index: number) => [`--quota-backend-bytes=${index === 1 ? 4 : 64}MiB`];
  await using cluster = await TestCluster.start({ secure: false, flagsOf });
  await fill(cluster.client, 'database-full');
  for (const member of cluster.members)
    await cluster.onlyThrough(member, (client) =>
      coordinate(client.namespace(`${member.name}/`), 'database-full'),
    );
});

test('a full cluster gets its reserve when its version is raised under the alarm', async () => {
  const flags = ['--hold-cluster-version', '--quota-backend-bytes=4MiB'];
  await using cluster = await TestCluster.start({ secure: false, flags });
  const { client } = cluster;
  await fill(client, 'database-full');
  await assert.rejects(client.lock('lock', ttl), { code: 'database-full' });
  await assert.rejects(client.quotas.list(), { code: 'cluster-version-too-low', hint: /raise/ });
  assert.equal(await client.raiseClusterVersion(), clusterVersionMax);
  await cluster.catchUp();
  await coordinate(client, 'database-full');
});

test('a member of 1.1.0 ignores the reserve, and has no quotas', {
  skip: missingRelease('e526807e'),
}, async () => {
  await using cluster = await TestCluster.prepare({ secure: false, members: 1 });
  cluster.member(0).command = (await Release.of('e526807e')).command;
  await cluster.startAll();
  const { client } = cluster;
  await (await client.register('instances/a', large, ttl)).close();
  const refusal = {
    code: 'unimplemented',
    outcome: 'none',
    message: /cluster version 7/,
    hint: /earlier release/,
  };
  await assert.rejects(client.quotas.set('a/', { maxKeys: 1 }), refusal);
  await assert.rejects(client.quotas.list(), refusal);
  await assert.rejects(client.quotas.remove('a/'), refusal);
});
