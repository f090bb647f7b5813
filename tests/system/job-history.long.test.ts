// The history of scheduled jobs in a full store, and in a full prefix.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openMember, type QuorateClient } from 'quorate';
import { eventually } from './harness/eventually.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { requestTimeoutMs } from './harness/test-cluster.ts';

const patient = { timeoutMs: requestTimeoutMs };
const ttl = { ttlSeconds: 300 };
const leapDay = '0 0 29 2 *';

const limits = [
  { name: 'in a full store', code: 'database-full', quota: null, bytes: 20_000 },
  { name: 'at a quota of bytes', code: 'quota-exceeded', quota: { maxBytes: 64_000 }, bytes: 200 },
  { name: 'at a quota of keys', code: 'quota-exceeded', quota: { maxKeys: 256 }, bytes: 1 },
];

async function fill(client: QuorateClient, { code, quota, bytes }: (typeof limits)[number]): Promise<void> {
  if (quota !== null) await client.quotas.set('', quota);
  const write = async (): Promise<void> => {
    for (let count = 0; ; count += 1) await client.put(`data/${count}`, 'x'.repeat(bytes), patient);
  };
  await assert.rejects(write(), { code });
  if (quota === null)
    await eventually('the alarm is raised', async () => assert.notEqual((await client.alarms()).length, 0));
}

async function runOnce(client: QuorateClient, name: string, state: string): Promise<void> {
  const [before] = await client.jobs.runs(name);
  await client.jobs.runNow(name);
  await eventually(`the job ${name} has run`, async () => {
    const [latest] = await client.jobs.runs(name);
    assert.notEqual(latest?.lease, before?.lease);
    assert.equal(latest?.state, state);
  });
}

for (const limit of limits) {
  test(`${limit.name}, jobs keep two runs each, and leave the reserve to locks`, async () => {
    await using directory = await TemporaryDirectory.create();
    await using member = await openMember({
      dataDir: directory.path,
      settings: { 'quota-backend-bytes': '4MiB' },
    });
    const client = member.client.namespace('a/');
    await fill(client, limit);
    const errors: unknown[] = [];
    const options = { ...ttl, onError: (error) => errors.push(error) };
    const failure = new Error('long '.repeat(2_000));
    await using good = await client.schedule('good', leapDay, () => {}, options);
    await using bad = await client.schedule('bad', leapDay, () => Promise.reject(failure), options);
    for (let count = 0; count < 20; count += 1)
      await Promise.all([runOnce(client, good.name, 'succeeded'), runOnce(client, bad.name, 'failed')]);
    await Promise.all([good.close(), bad.close()]);
    assert.deepEqual(
      errors,
      Array.from({ length: 20 }, () => failure),
    );
    assert.equal((await client.jobs.runs('good')).length, 2);
    const [latest] = await client.jobs.runs('bad');
    assert.match(latest.error, /^Error: long long/);
    assert.equal('errorDetails' in latest, limit.quota?.maxBytes === undefined);
    assert.equal(await client.lock('billing', async () => 'held', ttl), 'held');
  });
}

test('the history of an idle job makes room for another job', async () => {
  await using directory = await TemporaryDirectory.create();
  await using member = await openMember({ dataDir: directory.path });
  const client = member.client.namespace('a/');
  await using idle = await client.schedule('idle', leapDay, () => {}, ttl);
  for (let count = 0; count < 10; count += 1) await runOnce(client, 'idle', 'succeeded');
  await idle.close();
  const runs = await client.jobs.runs('idle');
  assert.equal(runs.length, 10);
  // So small a quota has no reserve.
  await client.quotas.set('', { maxKeys: 11 });
  await using busy = await client.schedule('busy', leapDay, () => {}, { ...ttl, onError: assert.ifError });
  for (let count = 0; count < 10; count += 1) await runOnce(client, busy.name, 'succeeded');
  assert.deepEqual(await client.jobs.runs('idle'), runs.slice(0, 2));
});
