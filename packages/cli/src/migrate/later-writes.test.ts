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
