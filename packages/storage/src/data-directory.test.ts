import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { type MemberId, toLogIndex, toMemberId } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { DataDirectory, finishReplacement, replaceOwner } from './data-directory.ts';
import { formatVersionMax, type Identity } from './identity-file.ts';
import { NodeFileSystem } from './node-file-system.ts';
import { StorageError } from './storage-error.ts';
import { commands, entriesWrite, hardState } from './testing/log-fixture.ts';
import { type DiskFault, type DiskOperation, MemoryDisk } from './testing/memory-disk.ts';
import { MemoryFileSystem } from './testing/memory-file-system.ts';
import { runSource } from './testing/run-source.ts';
import { WriteAheadLog } from './write-ahead-log.ts';

const dataPath = '/var/lib/quorate';
const identity: Identity = { clusterId: 0xc1n, memberId: 0xa1n as MemberId, name: 'alpha' };
const random = seededRandom(3);

function newDisk(): MemoryDisk {
  return new MemoryDisk({ random: seededRandom(1) });
}

function openOn(disk: MemoryDisk, expected: Identity = identity, path = dataPath): Promise<DataDirectory> {
  const fileSystem = new MemoryFileSystem(disk);
  return DataDirectory.open({ fileSystem, path, identity: expected, random, segmentMaxBytes: 4096 });
}

async function refusal(disk: MemoryDisk, expected: Identity = identity): Promise<StorageError> {
  try {
    await openOn(disk, expected);
  } catch (error) {
    assert(error instanceof StorageError, String(error));
    return error;
  }
  return assert.fail('the directory was opened');
}

/** A disk with a closed data directory, whose log has the given number of entries. */
async function usedDisk(entries: number, seed = 1): Promise<MemoryDisk> {
  const disk = new MemoryDisk({ random: seededRandom(seed) });
  const directory = await openOn(disk);
  const log = await WriteAheadLog.open({
    fileSystem: new MemoryFileSystem(disk),
    directory: directory.logDirectory,
    random,
  });
  if (entries > 0) await log.append([entriesWrite(commands(1, 1, entries), hardState(1))]);
  await log.close();
  await directory.close();
  return disk;
}

/** The number of disk operations that create a directory. */
async function creationOperations(): Promise<number> {
  const disk = newDisk();
  await openOn(disk);
  return disk.operations;
}

/** Opens the directory with a fault at one operation, and returns whether that succeeded. */
async function openWithFault(
  disk: MemoryDisk,
  isFaulty: (operation: DiskOperation) => boolean,
  fault: DiskFault,
): Promise<boolean> {
  disk.fault = (operation) => (isFaulty(operation) ? fault : null);
  try {
    await openOn(disk);
    return true;
  } catch (error) {
    assert(error instanceof StorageError, String(error));
    assert.equal(error.code, 'disk-failed');
    return false;
  } finally {
    disk.fault = null;
    disk.killProcesses();
  }
}

async function assertEmpty(disk: MemoryDisk): Promise<DataDirectory> {
  const directory = await openOn(disk);
  const fileSystem = new MemoryFileSystem(disk);
  const log = await WriteAheadLog.open({ fileSystem, directory: directory.logDirectory, random });
  assert.equal(log.lastIndex, 0);
  await log.close();
  return directory;
}

describe('a data directory', () => {
  test('is created with its parents, and stores its identity', async () => {
    const disk = newDisk();
    const first = await openOn(disk, identity, `${dataPath}/`);
    assert.equal(first.isNew, true);
    assert.equal(first.path, dataPath);
    assert.equal(first.logDirectory, `${dataPath}/log`);
    assert.equal(first.stateDirectory, `${dataPath}/state`);
    assert.deepEqual(JSON.parse(new TextDecoder().decode(disk.peek(`${dataPath}/identity.json`))), {
      formatVersion: 2,
      clusterId: 'c1',
      memberId: 'a1',
      name: 'alpha',
    });
    await first.close();
    const second = await openOn(disk, { ...identity, name: 'renamed' });
    assert.equal(second.isNew, false);
    assert.deepEqual(second.identity, identity);
  });

  test('is empty after its data was discarded, also if that was interrupted anywhere', async () => {
    const discard = async (disk: MemoryDisk): Promise<void> =>
      DataDirectory.discard(new MemoryFileSystem(disk), dataPath);
    const whole = await usedDisk(3);
    const before = whole.operations;
    await discard(whole);
    const operations = whole.operations - before;
    const outcomes = new Set<string>();
    for (let at = 1; at <= operations; at += 1) {
      const disk = await usedDisk(3);
      const first = disk.operations;
      disk.fault = () => (disk.operations - first >= at ? { kind: 'fail', code: 'EIO' } : null);
      await assert.rejects(discard(disk), StorageError);
      disk.fault = null;
      disk.losePower();
      const directory = await openOn(disk, { ...identity, memberId: 0xa2n as MemberId }).catch(
        (error: unknown) => error,
      );
      // Either nothing has happened, and the directory still belongs to the first member, or it is as good as new.
      const isNew = directory instanceof DataDirectory && directory.isNew;
      if (!isNew) assert(directory instanceof StorageError && directory.code === 'wrong-member');
      outcomes.add(isNew ? 'new' : 'old');
    }
    assert.deepEqual([...outcomes].sort(), ['new', 'old']);
  });

  test('is empty after its data was discarded, also if the power fails then', async () => {
    for (let seed = 0; seed < 100; seed += 1) {
      const disk = await usedDisk(3, seed);
      const fileSystem = new MemoryFileSystem(disk);
      await fileSystem.makeDirectory(`${dataPath}/durability`);
      const file = await fileSystem.open(`${dataPath}/durability/0000000000000001.wal`, 'create');
      await file.close();
      await fileSystem.syncDirectory(`${dataPath}/durability`);
      await DataDirectory.discard(fileSystem, dataPath);
      assert.deepEqual(await fileSystem.list(`${dataPath}/durability`), []);
      disk.losePower();
      const directory = await assertEmpty(disk);
      assert.equal(directory.isNew, true);
      assert.deepEqual(await new MemoryFileSystem(disk).list(`${dataPath}/durability`), []);
    }
  });

  test('survives a power loss as soon as it is open', async () => {
    for (let seed = 0; seed < 100; seed += 1) {
      const disk = new MemoryDisk({ random: seededRandom(seed) });
      await openOn(disk);
      disk.losePower();
      const again = await openOn(disk);
      assert.equal(again.isNew, false);
    }
  });

  test('whose creation was interrupted at any point is completed by the next start', async () => {
    const faults: readonly DiskFault[] = [
      { kind: 'power-loss' },
      { kind: 'process-death' },
      { kind: 'fail', code: 'EIO' },
    ];
    const operations = await creationOperations();
    for (const fault of faults) {
      for (let at = 1; at <= operations + 1; at += 1) {
        const disk = new MemoryDisk({ random: seededRandom(at) });
        assert.equal(await openWithFault(disk, ({ number }) => number === at, fault), at > operations);
        disk.losePower();
        await assertEmpty(disk);
      }
    }
  });

  test('whose creation was interrupted twice is completed, too', async () => {
    const operations = await creationOperations();
    for (let first = 1; first <= operations; first += 1) {
      for (let second = 1; second <= operations; second += 1) {
        const disk = new MemoryDisk({ random: seededRandom(first * 100 + second) });
        await openWithFault(disk, ({ number }) => number === first, { kind: 'process-death' });
        const later = disk.operations + second;
        const opened = await openWithFault(disk, ({ number }) => number === later, { kind: 'power-loss' });
        disk.losePower();
        assert.equal((await assertEmpty(disk)).isNew && opened, false, 'it was opened, and is gone');
      }
    }
  });

  test('gets its identity only after the log is durable, even if an earlier start created the log', async () => {
    const operations = await creationOperations();
    for (let first = 1; first <= operations; first += 1) {
      for (let seed = 0; seed < 10; seed += 1) {
        const disk = new MemoryDisk({ random: seededRandom(seed) });
        await openWithFault(disk, ({ number }) => number === first, { kind: 'process-death' });
        const isNaming = ({ kind, path }: DiskOperation) => kind === 'rename' && path.includes('identity');
        await openWithFault(disk, isNaming, { kind: 'power-loss' });
        await assertEmpty(disk);
      }
    }
  });

  test('of another cluster or member is refused with both names and advice', async () => {
    const disk = await usedDisk(0);
    const cluster = await refusal(disk, { ...identity, clusterId: 0xc2n });
    assert.equal(cluster.code, 'wrong-cluster');
    assert.equal(
      cluster.message,
      'the data directory /var/lib/quorate belongs to member a1 ("alpha") of cluster c1, and this is member a1 ("alpha") of cluster c2: choose another data directory, or correct the configuration of this member',
    );
    const member = await refusal(disk, { ...identity, memberId: 0xb2n as MemberId, name: 'beta' });
    assert.equal(member.code, 'wrong-member');
    assert.match(
      member.message,
      /belongs to member a1 \("alpha"\) of cluster c1, and this is member b2 \("beta"\)/,
    );
    // The lock is released after a refusal.
    await (await openOn(disk)).close();
  });

  test('of a newer format is refused', async () => {
    const disk = await usedDisk(0);
    const newer = JSON.stringify({ formatVersion: formatVersionMax + 1, anything: [] });
    disk.truncate(`${dataPath}/identity.json`, 0);
    disk.poke(`${dataPath}/identity.json`, 0, new TextEncoder().encode(newer));
    const error = await refusal(disk);
    assert.equal(error.code, 'newer-format');
    const reason = `format version ${formatVersionMax + 1}, and this version of Quorate reads up to ${formatVersionMax}`;
    assert.match(error.message, new RegExp(reason));
  });

  test('keeps a raised format and a changed identity that are written at the same time', async () => {
    const disk = await usedDisk(0);
    const directory = await openOn(disk);
    const changed = { ...identity, token: 'other' };
    await Promise.all([directory.raiseFormat(3), directory.changeIdentity(changed)]);
    await directory.close();
    const again = await openOn(disk);
    assert.deepEqual([again.formatVersion, again.identity], [3, changed]);
    await again.close();
  });

  test('of the previous format is opened and marked with the current format, despite a crash at any point', async () => {
    const older = JSON.stringify({ formatVersion: 1, clusterId: 'c1', memberId: 'a1', name: 'alpha' });
    for (let operation = 1; ; operation += 1) {
      const disk = await usedDisk(3);
      disk.truncate(`${dataPath}/identity.json`, 0);
      disk.poke(`${dataPath}/identity.json`, 0, new TextEncoder().encode(older));
      const first = disk.operations + operation;
      const isOpened = await openWithFault(disk, ({ number }) => number === first, { kind: 'power-loss' });
      const directory = await openOn(disk);
      assert.deepEqual(directory.identity, identity);
      await directory.close();
      const text = new TextDecoder().decode(disk.peek(`${dataPath}/identity.json`));
      assert.partialDeepStrictEqual(JSON.parse(text), { formatVersion: 2, name: 'alpha' });
      if (isOpened) break;
    }
  });

  test('with an invalid identity is damaged', async () => {
    const texts = [
      '',
      '[]x',
      '7',
      'null',
      '{}',
      '{"formatVersion":0}',
      '{"formatVersion":1,"clusterId":"c1","memberId":"a1"}',
      '{"formatVersion":1,"clusterId":"c1","memberId":"","name":""}',
      '{"formatVersion":1,"clusterId":"11223344556677889","memberId":"a1","name":""}',
      '{"formatVersion":2,"clusterId":"c1","memberId":"a1","name":"","joinedAt":7,"joinedPeers":{}}',
      '{"formatVersion":2,"clusterId":"c1","memberId":"a1","name":"","joinedAt":7,"joinedPeers":[7]}',
      '{"formatVersion":2,"clusterId":"c1","memberId":"a1","name":"","joinedAt":7,"joinedPeers":[{"id":"g","urls":[]}]}',
      '{"formatVersion":2,"clusterId":"c1","memberId":"a1","name":"","joinedAt":7,"joinedPeers":[{"id":"b2","urls":[7]}]}',
    ];
    for (const text of texts) {
      const disk = await usedDisk(0);
      disk.truncate(`${dataPath}/identity.json`, 0);
      disk.poke(`${dataPath}/identity.json`, 0, new TextEncoder().encode(text));
      const error = await refusal(disk);
      assert.equal(error.code, 'damaged', text);
      assert.equal(error.file, `${dataPath}/identity.json`);
    }
  });

  test('without a log is damaged, because the member would forget its votes', async () => {
    const disk = await usedDisk(0);
    disk.delete(`${dataPath}/log/0000000000000001.wal`);
    const error = await refusal(disk);
    assert.equal(error.code, 'damaged');
    assert.match(error.message, /the log is missing/);
  });

  test('without an identity is damaged unless its log is empty', async () => {
    const empty = await usedDisk(0);
    empty.delete(`${dataPath}/identity.json`);
    assert.equal((await openOn(empty)).isNew, true);
    const used = await usedDisk(1);
    used.delete(`${dataPath}/identity.json`);
    const error = await refusal(used);
    assert.equal(error.code, 'damaged');
    assert.equal(error.file, `${dataPath}/identity.json`);
  });

  test('reports a disk that is full, read-only or broken', async () => {
    const codes = { ENOSPC: 'disk-full', EROFS: 'not-writable', EACCES: 'not-writable', EIO: 'disk-failed' };
    for (const [code, expected] of Object.entries(codes)) {
      for (const kind of ['make-directory', 'lock', 'write', 'rename'] as const) {
        const disk = newDisk();
        disk.fault = (operation) => (operation.kind === kind ? { kind: 'fail', code } : null);
        assert.equal((await refusal(disk)).code, expected, `${kind} fails with ${code}`);
      }
    }
  });

  test('that cannot be created is refused after a limited number of attempts', async () => {
    const disk = newDisk();
    disk.fault = ({ kind, path }) =>
      kind === 'make-directory' && path.startsWith(dataPath) ? { kind: 'fail', code: 'ENOENT' } : null;
    assert.equal((await refusal(disk)).code, 'disk-failed');
  });

  test('is refused while another process uses it', async () => {
    const disk = newDisk();
    const first = await openOn(disk);
    const error = await refusal(disk);
    assert.equal(error.code, 'locked');
    assert.equal(
      error.message,
      'the data directory /var/lib/quorate is in use by another process: stop that one first, or choose another directory for this member',
    );
    await first.close();
    await (await openOn(disk)).close();
  });
});

describe('the identity of a data directory', () => {
  test('may depend on the identity that was found', async () => {
    const disk = newDisk();
    const joinedPeers = [{ id: toMemberId(0xa2n), urls: ['http://n2:2380'] }];
    const joined: Identity = { ...identity, joinedAt: toLogIndex(7), joinedPeers };
    const asked: (Identity | null)[] = [];
    const open = async (answer: Identity): Promise<DataDirectory> =>
      DataDirectory.open({
        fileSystem: new MemoryFileSystem(disk),
        path: dataPath,
        random,
        identity: async (found) => {
          asked.push(found);
          return found ?? answer;
        },
      });
    const first = await open(joined);
    assert.deepEqual(first.identity, joined);
    await first.close();
    const second = await open({ ...identity, name: 'not asked for' });
    assert.deepEqual(second.identity, joined);
    assert.deepEqual(asked, [null, joined]);
    await second.close();
  });

  test('is not written if the caller rejects', async () => {
    const disk = newDisk();
    const fileSystem = new MemoryFileSystem(disk);
    const failing = async (): Promise<Identity> => Promise.reject(new Error('nobody answers'));
    await assert.rejects(DataDirectory.open({ fileSystem, path: dataPath, random, identity: failing }), {
      message: 'nobody answers',
    });
    const directory = await openOn(disk);
    assert.equal(directory.isNew, true);
    await directory.close();
  });

  test('keeps the cluster token of an initial member', async () => {
    const disk = newDisk();
    await (await openOn(disk, { ...identity, token: 'east' })).close();
    const again = await openOn(disk);
    assert.equal(again.identity.token, 'east');
    await again.close();
  });
});

const memberSource = `
  import { DataDirectory } from '@quorate/storage';
  import { NodeFileSystem } from '@quorate/storage/node';
  const open = () => DataDirectory.open({
    fileSystem: new NodeFileSystem(),
    path: process.argv[1],
    identity: { clusterId: 0xc1n, memberId: 0xa1n, name: 'alpha' },
    random: { integer: (bound) => Math.floor(Math.random() * bound) },
    segmentMaxBytes: 4096,
  });
  await open().then(
    () => { process.stdout.write('opened'); setInterval(() => undefined, 1000); },
    (error) => process.stdout.write(error.code + ': ' + error.message),
  );
`;

test('of two processes that start on one new directory one succeeds, and the other learns which process has the lock', async (context) => {
  const parent = await mkdtemp(join(tmpdir(), 'quorate-directory-'));
  context.after(() => rm(parent, { recursive: true }));
  const path = join(parent, 'data');
  const members = await Promise.all([
    runSource(context, memberSource, path),
    runSource(context, memberSource, path),
  ]);
  const winner = members.find((member) => member.said === 'opened') ?? assert.fail('nobody got it');
  const loser = members.find((member) => member !== winner) ?? assert.fail();
  assert.match(loser.said, /^locked: .* is in use by (another process|process \d+): stop that one first/);

  const third = await runSource(context, memberSource, path);
  assert.match(third.said, new RegExp(`is in use by process ${winner.pid}:`));
  await winner.kill();

  const successor = await DataDirectory.open({ fileSystem: new NodeFileSystem(), path, identity, random });
  assert.equal(successor.isNew, false);
  await successor.close();
});

describe('a replacement that is interrupted at any step never leaves a directory that looks new', () => {
  const successor: Identity = { ...identity, memberId: toMemberId(9n), joinedAt: toLogIndex(7) };
  const placeOn = (disk: MemoryDisk) => ({
    fileSystem: new MemoryFileSystem(disk),
    path: dataPath,
    random,
    segmentMaxBytes: 4096,
  });
  const lastIndexIn = async (disk: MemoryDisk, part: string): Promise<number> => {
    const log = await WriteAheadLog.open({ ...placeOn(disk), directory: `${dataPath}/${part}` });
    await log.close();
    return log.lastIndex;
  };

  /** Runs `work` with a fault at its operation number `step`. Returns false if it has fewer operations. */
  async function interrupt(disk: MemoryDisk, step: number, fault: DiskFault, work: () => Promise<unknown>) {
    const failing = disk.operations + step;
    disk.fault = ({ number }) => (number === failing ? fault : null);
    await work().catch((error: unknown) => assert(error instanceof StorageError, String(error)));
    disk.fault = null;
    if (fault.kind === 'fail') disk.losePower();
    return disk.operations >= failing;
  }

  /** What a start finds. A directory without an owner must turn out to be damaged. */
  async function stateOf(disk: MemoryDisk): Promise<'old' | 'damaged' | 'successor'> {
    let directory: DataDirectory;
    try {
      directory = await DataDirectory.open({
        ...placeOn(disk),
        identity: async (found) => found ?? identity,
      });
    } catch (error) {
      assert(error instanceof StorageError && error.code === 'damaged', String(error));
      return 'damaged';
    }
    await directory.close();
    assert.equal(directory.isNew, false);
    const isOld = directory.identity.memberId === identity.memberId;
    assert.deepEqual(directory.identity, isOld ? identity : successor);
    assert.equal(await lastIndexIn(disk, 'log'), isOld ? 3 : 0);
    return isOld ? 'old' : 'successor';
  }

  const faults: readonly DiskFault[] = [
    { kind: 'power-loss' },
    { kind: 'process-death' },
    { kind: 'fail', code: 'EIO' },
  ];
  for (const [oldData, hasIdentity, expected] of [
    ['delete', true, ['old', 'successor']],
    ['quarantine', true, ['damaged', 'old', 'successor']],
    ['quarantine', false, ['damaged', 'successor']],
  ] as const) {
    test(`${oldData} the data of a member ${hasIdentity ? 'with' : 'without'} an identity file`, async () => {
      const replace = async (disk: MemoryDisk) => replaceOwner({ ...placeOn(disk), successor, oldData });
      const states = new Set<string>();
      for (const fault of faults) {
        for (let step = 1, isHit = true; isHit; step += 1) {
          const disk = await usedDisk(3, step);
          if (!hasIdentity) disk.delete(`${dataPath}/identity.json`);
          isHit = await interrupt(disk, step, fault, async () => replace(disk));
          // The next start crashes too.
          const finish = async () => finishReplacement(placeOn(disk));
          await interrupt(disk, 1 + disk.random.integer(40), { kind: 'power-loss' }, finish);
          const state = await stateOf(disk);
          states.add(state);
          if (state !== 'successor') await replace(disk);
          disk.losePower();
          assert.equal(await stateOf(disk), 'successor', `step ${step}`);
          if (oldData === 'quarantine')
            assert.equal(await lastIndexIn(disk, 'log.damaged'), 3, `step ${step}`);
        }
      }
      assert.deepEqual([...states].sort(), expected);
    });
  }
});
