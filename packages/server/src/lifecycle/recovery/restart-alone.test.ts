import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecordingLogger } from '@quorate/api/testing';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { clockRevision, inspect, survivor } from '../../testing/survivor.ts';
import { forceNewCluster } from './force-new-cluster.ts';
import { restartAlone } from './restart-alone.ts';

const start = (options, forceNewCluster = true) =>
  restartAlone({ ...options, configuration: { dataDir: '/data', forceNewCluster } });

test('a member without data bootstraps its cluster as usual', async () => {
  const random = seededRandom(1);
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random }));
  const logger = new RecordingLogger();
  await start({ fileSystem, random, logger });
  assert.deepEqual(logger.lines, []);
});

for (const members of [1, 3]) {
  test(`a member of ${members} bumps the revision once, although the option stays set`, async () => {
    const { options } = await survivor({ members });
    await start(options, false);
    assert.deepEqual(options.logger.lines, []);
    await start(options);
    assert.equal(options.logger.count('this member is now the only one of the new cluster'), 1);
    await start(options);
    assert.equal(options.logger.count('acts once, and is ignored now'), 1);
    const { addresses, revision } = await inspect(options);
    assert.deepEqual([addresses.length, revision], [1, clockRevision]);
  });
}

test('the option does not repeat the recovery of the command', async () => {
  const { options } = await survivor();
  const { clusterId } = await forceNewCluster({ ...options, bumpRevision: 0, confirm: async () => true });
  await start(options);
  const { identity, revision } = await inspect(options);
  assert.deepEqual([identity.clusterId, revision], [clusterId, 5]);
});

for (const fault of [{ kind: 'fail', code: 'EIO' }, { kind: 'process-death' }, { kind: 'power-loss' }]) {
  test(`after the fault ${fault.kind} at any step, no start sees half a recovery, and a repetition bumps once`, async () => {
    let refusals = 0;
    for (let step = 1; ; step += 1) {
      const { disk, options: first } = await survivor({ members: 1 + 2 * (step % 2), seed: step });
      const failing = disk.operations + step;
      const struck = Promise.withResolvers();
      disk.fault = ({ number }) => {
        if (number !== failing) return null;
        // The calls of a dead process never settle.
        if (fault.kind !== 'fail') setImmediate(struck.resolve);
        return fault;
      };
      await Promise.race([Promise.allSettled([start(first)]), struck.promise]);
      if (disk.operations < failing) break;
      disk.killProcesses();
      const options = { ...first, fileSystem: new MemoryFileSystem(disk) };
      const [plainStart] = await Promise.allSettled([start(options, false)]);
      if (plainStart.status === 'rejected') {
        assert.match(plainStart.reason.message, /did not finish: run "quorate recover/);
        refusals += 1;
      } else {
        const { identity, snapshotCluster, lastIndex } = await inspect(options);
        const expected = identity.clusterId === 7n ? [undefined, 5] : [identity.clusterId, 6];
        assert.deepEqual([snapshotCluster, lastIndex], expected, `step ${step}`);
      }
      await start(options);
      await start(options, false);
      const { identity, snapshotCluster, addresses, revision, keys } = await inspect(options);
      assert.deepEqual(
        [snapshotCluster, identity.origin.sourceId, addresses.length, revision, keys.length],
        [identity.clusterId, 7n, 1, clockRevision, 4],
        `step ${step}`,
      );
    }
    assert.ok(refusals > 0);
  });
}
