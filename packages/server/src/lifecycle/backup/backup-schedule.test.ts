import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { RecordingLogger, SoloMember } from '@quorate/api/testing';
import { PutRequest } from '@quorate/protocol';
import { seededRandom } from '@quorate/raft/testing';
import { ManualClock } from '@quorate/replica/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { BackupSchedule } from './backup-schedule.ts';

const intervalMs = 3_600_000;

class Scheduled implements AsyncDisposable {
  readonly clock = new ManualClock();
  readonly disk = new MemoryDisk({ random: seededRandom(1) });
  readonly fileSystem = new MemoryFileSystem(this.disk);
  readonly logger = new RecordingLogger();
  readonly member = new SoloMember(this.clock);
  schedule = this.create();

  create(): BackupSchedule {
    const { member, fileSystem, clock, logger } = this;
    const directory = '/backups';
    return new BackupSchedule({
      ...{ member, name: 'n1', directory, intervalMs, keep: 3, fileSystem, clock, logger },
    });
  }

  async settle(): Promise<void> {
    for (let count = 0; count < 200; count += 1) await turn();
  }

  async pass(ms: number): Promise<void> {
    await this.clock.advance(ms);
    await this.settle();
  }

  async files(): Promise<readonly string[]> {
    return (await this.fileSystem.list('/backups')).filter((name) => name !== '.gitignore').toSorted();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.schedule.stop();
    assert.equal(this.clock.pendingTimers, 0);
  }
}

test('a backup is made at once and then each interval, and only its old files are removed', async () => {
  await using scheduled = new Scheduled();
  await scheduled.fileSystem.makeDirectory('/backups');
  for (const outsider of ['n1-letter.snapshot', 'n10-20260101T000000Z.snapshot', 'notes']) {
    await (await scheduled.fileSystem.open(`/backups/${outsider}`, 'create')).close();
  }
  scheduled.schedule.start();
  await scheduled.settle();
  await scheduled.pass(0);
  assert.ok((await scheduled.files()).includes('n1-20260101T000000Z.snapshot'));
  for (let hour = 1; hour <= 4; hour += 1) await scheduled.pass(intervalMs);
  assert.deepEqual(await scheduled.files(), [
    'n1-20260101T020000Z.snapshot',
    'n1-20260101T030000Z.snapshot',
    'n1-20260101T040000Z.snapshot',
    'n1-letter.snapshot',
    'n10-20260101T000000Z.snapshot',
    'notes',
  ]);
});

test('the next backup removes the incomplete file of a process that died', async () => {
  await using scheduled = new Scheduled();
  await scheduled.fileSystem.makeDirectory('/backups');
  for (const file of [
    '.n1-20251231T230000Z.snapshot.part',
    '.n2-20251231T230000Z.snapshot.part',
    '.n1.part',
  ]) {
    await (await scheduled.fileSystem.open(`/backups/${file}`, 'create')).close();
  }
  scheduled.schedule.start();
  await scheduled.settle();
  await scheduled.pass(0);
  assert.deepEqual(await scheduled.files(), [
    '.n1.part',
    '.n2-20251231T230000Z.snapshot.part',
    'n1-20260101T000000Z.snapshot',
  ]);
});

test('Git ignores a directory that the schedule has created, and no other', async () => {
  for (const isMissing of [true, false]) {
    await using scheduled = new Scheduled();
    if (!isMissing) await scheduled.fileSystem.makeDirectory('/backups');
    scheduled.schedule.start();
    await scheduled.settle();
    await scheduled.pass(0);
    assert.equal((await scheduled.fileSystem.list('/backups')).includes('.gitignore'), isMissing);
  }
});

test('after a restart the next backup is due an interval after the newest one', async () => {
  await using scheduled = new Scheduled();
  scheduled.schedule.start();
  await scheduled.settle();
  await scheduled.pass(0);
  await scheduled.pass(intervalMs / 2);
  await scheduled.schedule.stop();
  scheduled.schedule = scheduled.create();
  scheduled.schedule.start();
  await scheduled.settle();
  await scheduled.pass(intervalMs / 2 - 1_000);
  assert.equal((await scheduled.files()).length, 1);
  await scheduled.pass(1_000);
  assert.equal((await scheduled.files()).length, 2);
});

test('a full disk removes no older backup, and the backup is retried soon', async () => {
  await using scheduled = new Scheduled();
  scheduled.schedule.start();
  await scheduled.settle();
  await scheduled.pass(0);
  const put = PutRequest.create({ key: Buffer.from('k'), value: new Uint8Array(10_000) });
  await scheduled.member.propose({ $case: 'put', put }, { deadlineMs: 1e12 });
  scheduled.disk.capacityBytes = 5_000;
  await scheduled.pass(intervalMs);
  assert.equal((await scheduled.files()).length, 1);
  assert.match(JSON.stringify(scheduled.logger), /no space left on the disk/);
  scheduled.disk.capacityBytes = 1_000_000;
  await scheduled.pass(60_000);
  assert.equal((await scheduled.files()).length, 2);
});

test('a directory that hangs is logged, and does not hold up the stop', async () => {
  const scheduled = new Scheduled();
  scheduled.fileSystem.list = async () => Promise.withResolvers<never>().promise;
  scheduled.schedule.start();
  await scheduled.pass(60_000);
  assert.match(JSON.stringify(scheduled.logger), /check its disk or mount/);
  await Promise.all([scheduled.schedule.stop(), scheduled.pass(2000)]);
  assert.equal(scheduled.clock.pendingTimers, 0);
});
