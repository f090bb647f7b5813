import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openMember } from 'quorate';
import { overwrite } from './harness/overwrite.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const patient = { timeoutMs: 120_000 };
const settings = { 'quota-backend-bytes': '1MiB' };
const fourQuotas = { writes: 400, writers: 50, call: 'put', keys: 10, valueBytes: 10_000 } as const;

for (const engine of ['sqlite', 'lmdb', 'memory', 'segments'] as const) {
  test(`history does not stop a member on ${engine}, and a lock outlasts its compaction`, async () => {
    await using directory = await TemporaryDirectory.create();
    await using member = await openMember({ dataDir: directory.path, engine, settings });
    const { client } = member;
    const first = await client.lock('lock', { ttlSeconds: 3600 });
    const second = client.lock('lock', { ttlSeconds: 3600 });
    await overwrite([client], fourQuotas);
    await assert.rejects(client.get('key/0', { revision: 2, ...patient }), { code: 'compacted' });
    assert.deepEqual(await client.alarms(patient), []);
    await first.release();
    await (await second).release();
  });
}

test('history stops no kind of write, and the file stays below twice the quota', async () => {
  await using directory = await TemporaryDirectory.create();
  await using member = await openMember({ dataDir: directory.path, replication: 'nilext', settings });
  const { client } = member;
  for (const [call, writers] of [
    ['put', 1],
    ['set', 50],
    ['putMany', 50],
  ] as const) {
    await overwrite([client], { ...fourQuotas, call, writers });
    assert.deepEqual(await client.alarms(patient), []);
    const { databaseBytes } = await client.status(client.endpoints[0] ?? '', patient);
    assert.ok(databaseBytes < 2 * 1024 * 1024, `the file has ${databaseBytes} bytes after ${call}`);
  }
});

test('a store that history has stopped works again, and live data stops it with advice', async () => {
  await using directory = await TemporaryDirectory.create();
  const dataDir = directory.path;
  {
    await using member = await openMember({ dataDir, settings: { ...settings, 'quota-compaction': false } });
    while ((await member.client.alarms(patient)).length === 0) {
      await assert.rejects(overwrite([member.client], { ...fourQuotas, writes: Infinity }), {
        code: 'database-full',
      });
    }
  }
  await using member = await openMember({ dataDir, settings });
  const { client } = member;
  await overwrite([client], fourQuotas);
  await assert.rejects(overwrite([client], { ...fourQuotas, writes: 10_000, keys: 10_000, writers: 1 }), {
    code: 'database-full',
    hint: /Delete keys, or raise quota-backend-bytes/,
  });
  await client.deleteRange({ prefix: 'key/' }, patient);
  await client.put('key', 'there is room again', patient);
});
