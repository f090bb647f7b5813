import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { newChainName, objectName } from '@quorate/backup';
import { MemoryBucket } from '@quorate/backup/testing';
import { ManualClock } from '@quorate/replica/testing';
import { BackupSizeMeter } from './backup-size-meter.ts';

/** A bucket with so many snapshots of ten bytes, of two clusters. `read` returns what a listing that is due finds. */
function metered(objects: number, namesMax?: number) {
  const clock = new ManualClock();
  const bucket = new MemoryBucket(clock);
  for (let index = 1; index <= objects; index += 1) {
    const chain = { clusterId: BigInt(index % 2), chain: newChainName(0, 0) };
    const name = objectName({ kind: 'snapshot', ...chain, index, revision: index, wallMs: 0, link: 0 });
    bucket.objects.set(name, new Uint8Array(10));
  }
  const meter = new BackupSizeMeter(bucket, clock, namesMax);
  const read = async () => {
    meter.read();
    await setImmediate();
    return meter.read();
  };
  return { clock, bucket, meter, read };
}

test('the size is that of all clusters, and other folders are not listed', async () => {
  const { bucket, read } = metered(4);
  for (const name of ['notes', 'photos/1']) bucket.objects.set(name, new Uint8Array(1_000));
  const { sizeBytes, isPartial, problem } = await read();
  assert.deepEqual([sizeBytes, isPartial, problem, bucket.calls.list], [40, false, '', 3]);
});

test('a thousand objects are listed once a minute, and only on demand', async () => {
  const { clock, bucket, read } = metered(1_000);
  await read();
  bucket.objects.clear();
  await clock.advance(59_000);
  assert.equal((await read()).sizeBytes, 10_000);
  await clock.advance(3_600_000);
  assert.equal(bucket.calls.list, 3);
  assert.equal((await read()).sizeBytes, 0);
});

test('a listing ends at the limit, and the size is then marked as partial', async () => {
  const { sizeBytes, isPartial } = await metered(4, 3).read();
  assert.deepEqual([sizeBytes, isPartial], [30, true]);
});

test('a failed listing keeps the last size, and is retried after a pause', async () => {
  const { clock, bucket, read } = metered(4);
  const first = await read();
  await clock.advance(10_000);
  bucket.isDown = true;
  const failed = await read();
  assert.notEqual(failed.problem, '');
  assert.deepEqual({ ...failed, problem: '' }, first);
  bucket.isDown = false;
  assert.deepEqual(await read(), failed);
  await clock.advance(10_000);
  assert.equal((await read()).problem, '');
});

test('a slow bucket gets one listing at a time, which a stop aborts', async () => {
  const { clock, bucket, meter, read } = metered(4);
  bucket.delayMs = 3_600_000;
  await read();
  await clock.advance(60_000);
  assert.deepEqual([(await read()).measuredMs, bucket.calls.list], [0, 1]);
  meter.stop();
  assert.match((await read()).problem, /aborted/);
});
