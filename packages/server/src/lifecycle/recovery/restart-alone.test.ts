import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecordingLogger } from '@quorate/api/testing';
import { toLogIndex, toMemberId, toTerm } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { DataDirectory, WriteAheadLog } from '@quorate/storage';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { restartAlone } from './restart-alone.ts';

const dataDir = '/data';

/** A member of three that has stopped, on a disk where the operation `failing.number` fails. */
async function survivor() {
  const random = seededRandom(1);
  const failing = { number: Number.NaN };
  const disk = new MemoryDisk({ random });
  disk.fault = ({ number }) => (number === failing.number ? { kind: 'fail', code: 'EIO' } : null);
  const fileSystem = new MemoryFileSystem(disk);
  const ids = [1n, 2n, 3n].map((id) => toMemberId(id));
  const identity = { clusterId: 7n, memberId: toMemberId(1n), name: 'm1' };
  const directory = await DataDirectory.open({ fileSystem, path: dataDir, identity, random });
  const openLog = async () => WriteAheadLog.open({ fileSystem, directory: directory.logDirectory, random });
  const log = await openLog();
  const configuration = {
    voters: ids,
    outgoingVoters: [],
    learners: [],
    learnersNext: [],
    addresses: ids.map((id) => ({ id, name: `m${id}`, peerUrls: [`http://127.0.0.1:${id}`] })),
  };
  const entry = { kind: 'configuration', index: toLogIndex(1), term: toTerm(1), configuration } as const;
  const hardState = { term: toTerm(1), vote: null, commit: toLogIndex(1) };
  await log.append([{ hardState, entries: [entry], sync: true }]);
  await log.close();
  await directory.close();

  const logger = new RecordingLogger();
  const start = async (forceNewCluster = true): Promise<void> =>
    restartAlone({ configuration: { dataDir, forceNewCluster }, fileSystem, random, logger });
  /** The state that the next start finds. */
  const read = async () => {
    const left = await openLog();
    const voters = left.recovered.configurations.at(-1)?.configuration.voters;
    await left.close();
    const { clusterId } = JSON.parse(Buffer.from(disk.peek(`${dataDir}/identity.json`)).toString());
    return { voters: voters?.length, lastIndex: left.lastIndex, isOldCluster: clusterId === '7' };
  };
  return { disk, failing, logger, start, read };
}

test('a member without data bootstraps its cluster as usual', async () => {
  const random = seededRandom(1);
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random }));
  const logger = new RecordingLogger();
  await restartAlone({ configuration: { dataDir, forceNewCluster: true }, fileSystem, random, logger });
  assert.deepEqual(logger.lines, []);
});

test('one of three members becomes the only one, once', async () => {
  const { logger, start, read } = await survivor();
  await start(false);
  assert.deepEqual(logger.lines, []);
  await start();
  assert.equal(logger.count('this member is now the only one of the new cluster'), 1);
  await start();
  assert.equal(logger.count('force-new-cluster has nothing to do'), 1);
  assert.deepEqual(await read(), { voters: 1, lastIndex: 2, isOldCluster: false });
});

test('an interrupted member never leads alone in the old cluster, and the next start completes the recovery', async () => {
  for (let step = 1; ; step += 1) {
    const { disk, failing, start, read } = await survivor();
    failing.number = disk.operations + step;
    await start().catch(() => undefined);
    if (disk.operations < failing.number) break;
    const interrupted = await read();
    assert.ok(interrupted.voters === 3 || !interrupted.isOldCluster, `step ${step}`);
    await start();
    const { voters, isOldCluster } = await read();
    assert.deepEqual({ voters, isOldCluster }, { voters: 1, isOldCluster: false }, `step ${step}`);
  }
});
