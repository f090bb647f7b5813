import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openMember } from '@quorate/embedded';
import { checkLaterWrites } from './later-writes.ts';
import { ClusterReader } from './cluster-reader.ts';

test('the deletion of a key with a TTL does not pass as an expiry', async (context) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'quorate-later-'));
  context.after(() => rm(dataDir, { recursive: true, force: true }));
  await using member = await openMember({ dataDir });
  const { client } = member;
  const source = new ClusterReader(client, { name: 'the source', signal: context.signal, timeoutMs: 30_000 });
  const { revision } = await client.put('code', '1', { ttlSeconds: 3_600 });
  await client.delete('code');
  assert.equal((await checkLaterWrites(source, revision, 'failure')).severity, 'failure');
});

test('only an overwrite that keeps the lease is allowed, and only below the given prefixes', async (context) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'quorate-later-'));
  context.after(() => rm(dataDir, { recursive: true, force: true }));
  await using member = await openMember({ dataDir });
  const { client } = member;
  const source = new ClusterReader(client, {
    name: 'the source',
    signal: context.signal,
    timeoutMs: 300_000,
  });
  const { id: lease } = await client.createLease({ ttlSeconds: 3_600 });
  const { id: otherLease } = await client.createLease({ ttlSeconds: 3_600 });
  const refresh = async (): Promise<unknown> => {
    await client.put('status', 'new');
    return client.put('members/a', 'new', { lease });
  };
  const findingAfter = async (write: () => Promise<unknown>): Promise<string> => {
    await refresh();
    const { revision } = await client.put('config', 'old');
    await refresh();
    await write();
    const { severity, text } = await checkLaterWrites(source, revision, 'failure', ['members/', 'status']);
    return `${severity}: ${text}`;
  };
  assert.match(await findingAfter(refresh), /^ok: .* 4 allowed overwrites/);
  for (const [key, write] of [
    ['config', async () => client.put('config', 'new')],
    ['members/b', async () => client.put('members/b', 'new')],
    ['members/a', async () => client.put('members/a', 'new', { lease: otherLease })],
    ['status', async () => client.delete('status')],
  ] as const) {
    assert.match(await findingAfter(write), new RegExp(`^failure: .*first key: ${key}$`));
  }
});
