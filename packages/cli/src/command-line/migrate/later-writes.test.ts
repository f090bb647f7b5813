import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openMember } from '../../embedded/index.ts';
import { checkLaterWrites } from './later-writes.ts';
import { ClusterReader } from './cluster-reader.ts';

test('the deletion of a key with a TTL does not pass as an expiry', async (context) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'quorate-later-'));
  context.after(() => rm(dataDir, { recursive: true, force: true }));
  await using member = await openMember({ dataDir, settings: { 'hold-cluster-version': true } });
  const { client } = member;
  const source = new ClusterReader(client, { name: 'the source', signal: context.signal, timeoutMs: 30_000 });
  const severityOfDeletion = async (): Promise<string> => {
    const { revision } = await client.put('code', '1', { ttlSeconds: 3_600 });
    await client.delete('code');
    return (await checkLaterWrites(source, revision, 'failure')).severity;
  };
  assert.equal(await severityOfDeletion(), 'failure');
  await client.raiseClusterVersion();
  assert.equal(await severityOfDeletion(), 'failure');
});
