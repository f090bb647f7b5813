import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type ListedObject, objectName, readCatalog } from '@quorate/backup';
import { type BackupReader, verifyChain } from '@quorate/backup/reader';
import { MemoryBucket } from '@quorate/backup/testing';
import { BackedUpCluster } from '../testing/backed-up-cluster.ts';

const options = { members: 1, retentionMs: 300, limits: { snapshotAfterSegments: 2 } };
const observer = { progress: () => undefined, warn: () => undefined };
const verify = (reader: BackupReader) => verifyChain(reader, reader.chains()[0], observer.progress);

async function write(cluster: BackedUpCluster, segments: number): Promise<void> {
  for (let made = 0; made < segments; made++) {
    await cluster.put();
    await cluster.shipped();
  }
}

test('what expires after the listing is no problem for verify, and what is lost is one', async () => {
  await using cluster = await BackedUpCluster.begin(options);
  const early = await cluster.reader();
  const moment = await early.locate({ kind: 'newest' });
  await write(cluster, 6);
  const late = await cluster.reader();
  const [{ snapshots, segments }] = late.chains()[0].spans;
  await cluster.clock.until(() => !cluster.bucket.objects.has(objectName(snapshots[1])));
  for (const reader of [early, late]) {
    const { problems, restored } = await verify(reader);
    assert.deepEqual([problems, restored.at(-1)?.to], [[], 8]);
  }
  await assert.rejects(early.openStore(moment, observer), { code: 'moment', message: /has expired/ });
  cluster.bucket.objects.delete(objectName(segments.at(-1)));
  assert.match((await verify(late)).problems.join(), /\.segment was removed/);
  cluster.bucket.objects.clear();
  assert.match((await verify(late)).problems.join(), /\.snapshot was removed/);
});

test('snapshots that arrive during every listing make no gap', async () => {
  await using cluster = await BackedUpCluster.begin({ ...options, retentionMs: 1e6 });
  class SlowListing extends MemoryBucket {
    override async *list(prefix: string): AsyncIterable<ListedObject> {
      for (const kind of ['.segment', '.snapshot']) {
        for await (const object of super.list(prefix)) if (object.name.endsWith(kind)) yield object;
        if (kind === '.segment') await write(cluster, 3);
      }
    }
  }
  const { chains } = await readCatalog(new SlowListing(undefined, cluster.bucket.objects));
  assert.equal(chains[0].spans.length, 1);
  await cluster.clock.finish(cluster.member(1).close());
});
