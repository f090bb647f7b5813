import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { LogIndex, MemberId, Term } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { StorageError, WriteAheadLog } from '@quorate/storage';
import { MemoryDisk, MemoryFileSystem, Misread, shiftedBy } from '@quorate/storage/testing';
import type { InjectedFaults } from '../faults/fault-injector.ts';
import { judgeProcessEnd } from './process-ends.ts';

const noFaults: InjectedFaults = {
  damaged: false,
  misdirectedReads: false,
  diskErrors: false,
  engineErrors: false,
  stateDamage: false,
};

/** Returns the violated property, or else the verdict. */
function judge(error: Error, faults: Partial<InjectedFaults>): string {
  const violated: string[] = [];
  const verdict = judgeProcessEnd(
    { identity: { id: 1n as MemberId, name: 'n1' } },
    { stage: 'starting', error },
    { ...noFaults, ...faults },
    ({ property }) => violated.push(property),
    () => true,
  );
  return violated[0] ?? verdict;
}

/** Opens a log once for each of its reads, which is misdirected. Returns the refusals. None may harm the log. */
async function refusalsAfterMisreads(): Promise<StorageError[]> {
  const disk = new MemoryDisk({ random: seededRandom(1) });
  await new MemoryFileSystem(disk).makeDirectory('/log');
  const open = async (): Promise<WriteAheadLog> => {
    disk.killProcesses();
    const fileSystem = new MemoryFileSystem(disk);
    return WriteAheadLog.open({
      fileSystem,
      directory: '/log',
      random: seededRandom(7),
      segmentMaxBytes: 4096,
    });
  };
  const [term, index] = [1 as Term, 1 as LogIndex];
  const entries = [{ kind: 'command', term, index, data: new Uint8Array(1000).fill(1) }] as const;
  await (await open()).append([{ hardState: { term, vote: null, commit: index }, entries, sync: true }]);
  const refusals: StorageError[] = [];
  for (let number = 1; ; number += 1) {
    const misread = new Misread(number, shiftedBy(-512));
    disk.fault = misread.fault;
    await open().catch((error: unknown) => {
      assert(error instanceof StorageError);
      refusals.push(error);
    });
    disk.fault = null;
    assert.deepEqual(await (await open()).read(index, index, 1e6), entries);
    if (!misread.isDone) return refusals;
  }
}

test('a member may refuse to start after a misdirected read, and not without one', async () => {
  const refusals = await refusalsAfterMisreads();
  assert(refusals.some(({ message }) => message.includes('two different contents')));
  for (const error of refusals) {
    assert.equal(judge(error, { misdirectedReads: true }), 'restart', error.message);
    assert.equal(judge(error, {}), 'member-failure');
    assert.equal(judge(error, { diskErrors: true }), 'member-failure');
  }
});

test('a misdirected read excuses no failed operation and no bug', () => {
  const failed = new StorageError('disk-failed', 'EIO', { file: '/log' });
  assert.equal(judge(failed, { diskErrors: true }), 'restart');
  for (const error of [failed, new StorageError('disk-full', 'ENOSPC'), new RangeError('a bug')]) {
    assert.equal(judge(error, { misdirectedReads: true }), 'member-failure');
  }
});
