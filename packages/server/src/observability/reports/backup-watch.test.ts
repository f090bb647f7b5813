import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@quorate/replica/testing';
import { BackupWatch } from './backup-watch.ts';

function watched() {
  const clock = new ManualClock();
  const moment = (revision: number, ageMs = 0) => ({ revision, timeMs: clock.wallMs() - ageMs });
  const backup = {
    url: 'file:///b',
    retentionMs: 3_600_000,
    isWriter: true,
    problem: '',
    oldest: moment(1),
    newest: moment(9),
  };
  const bucket = { listing: {}, listings: 0 };
  const watch = new BackupWatch(
    clock,
    () => backup,
    async () => {
      bucket.listings += 1;
      return bucket.listing;
    },
  );
  return { clock, moment, backup, bucket, watch };
}

test('a report shows a broken chain until it is repaired, and only the writer lists the bucket', async () => {
  const { clock, backup, bucket, watch } = watched();
  bucket.listing = { check: { kind: 'broken', problem: 'no snapshot' } };
  for (let count = 0; count < 3; count += 1)
    assert.equal((await watch.read()).backup?.problem, 'no snapshot');
  assert.equal((await watch.read()).concerns[0]?.isFailure, true);
  assert.equal(bucket.listings, 1);
  bucket.listing = { check: { kind: 'restorable', start: { revision: 5, wallMs: 0 }, gap: 'no segment' } };
  await clock.advance(3_000);
  const repaired = await watch.read();
  assert.equal(repaired.backup?.problem, '');
  assert.match(repaired.backupLoss ?? '', /before revision 5 .*no segment/);
  backup.isWriter = false;
  await clock.advance(60_000);
  await watch.read();
  assert.equal(bucket.listings, 2);
});

test('an oldest moment that moves into the retention period is a loss, also if no report saw the cause', async () => {
  const { clock, moment, backup, watch } = watched();
  backup.oldest = moment(3, 3_600_001);
  assert.equal((await watch.read()).backupLoss, undefined);
  backup.oldest = moment(9);
  assert.match((await watch.read()).backupLoss ?? '', /before revision 9/);
  await clock.advance(3_600_000);
  assert.equal((await watch.read()).backupLoss, undefined);
});

test('a report has a bucket that cannot be listed as the problem of the backup, and not as a concern too', async () => {
  const { bucket, watch } = watched();
  bucket.listing = { problem: 'denied' };
  const { backup, concerns } = await watch.read();
  assert.deepEqual([backup?.problem, concerns], ['cannot list the backup: denied', []]);
});
