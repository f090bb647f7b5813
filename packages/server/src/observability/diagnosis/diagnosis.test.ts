import assert from 'node:assert/strict';
import { tmpdir } from 'node:os';
import { test } from 'node:test';
import { SoloMember } from '@quorate/api/testing';
import { ManualClock } from '@quorate/replica/testing';
import { NodeFileSystem } from '@quorate/storage/node';
import { Diagnosis } from './diagnosis.ts';

/** A disk that never answers its first operation. */
class HungFileSystem extends NodeFileSystem {
  operations = 0;
  readonly reached = Promise.withResolvers<void>();

  override async remove(): Promise<void> {
    this.operations += 1;
    this.reached.resolve();
    return new Promise(() => undefined);
  }
}

function diagnosisOf(diskHungMs: number) {
  const clock = new ManualClock();
  const fileSystem = new HungFileSystem();
  const status = new SoloMember(clock).status();
  const handovers = { 'hung-disk': 0, 'slow-disk': 0, 'slow-event-loop': 0, priority: 0 };
  const diagnosis = new Diagnosis({
    member: {
      clock,
      status: () => ({ ...status, configuration: { ...status.configuration, addresses: [] } }),
      callPeer: async () => assert.fail('there is no peer'),
      health: { diskHungMs, leaderPriority: -1, isRefusing: false, handovers },
    },
    version: '1.2.3',
    fileSystem,
    dataDirectory: tmpdir(),
    plaintextUrls: [],
  });
  return { clock, fileSystem, diagnosis };
}

test('a member that knows of its hung disk says so at once', async () => {
  const { disk, leaderPriority } = await diagnosisOf(4_000).diagnosis.make();
  assert.equal(disk?.problem, 'the disk hangs: a write to the log has had no answer for 4.0 s');
  assert.equal(leaderPriority, -1);
});

test('a probe that hangs is reported, and no second one begins', async () => {
  const { clock, fileSystem, diagnosis } = diagnosisOf(0);
  for (let attempt = 0; attempt < 2; attempt += 1) {
    const made = diagnosis.make();
    await fileSystem.reached.promise;
    await clock.advance(5_000);
    assert.match((await made).disk?.problem ?? '', /^the disk hangs: writing and flushing/);
  }
  assert.equal(fileSystem.operations, 1);
});
