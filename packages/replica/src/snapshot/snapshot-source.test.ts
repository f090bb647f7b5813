import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryEngine, Store } from '@quorate/kv';
import { toLogIndex, toMemberId, toTerm } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { SnapshotDirectory } from '@quorate/storage';
import { MemoryDisk, MemoryFileSystem, Misread, zerosFrom } from '@quorate/storage/testing';
import { ManualClock } from '../testing/manual-clock.ts';
import { silentLogger } from '../testing/silent-logger.ts';
import { type MadeSnapshot, SnapshotMaker } from './snapshot-maker.ts';
import type { SnapshotDriver } from './snapshot-driver.ts';
import { defaultTransferLimits } from '../options/snapshot-options.ts';
import { SnapshotSource } from './snapshot-source.ts';

const peer = toMemberId(2n);
const configuration = { voters: [peer], outgoingVoters: [], learners: [], learnersNext: [], addresses: [] };

/** A source with one file, of entry 5, that makes files of entry 7 or another. */
async function sourceWithFile(next = 7, transfer = defaultTransferLimits) {
  const disk = new MemoryDisk({ random: seededRandom(1) });
  const fileSystem = new MemoryFileSystem(disk);
  const directory = await SnapshotDirectory.open(fileSystem, '/snapshot');
  const clock = new ManualClock();
  const made: number[] = [];
  const make = async (index: number): Promise<MadeSnapshot> => {
    made.push(index);
    const store = Store.open(new MemoryEngine());
    store.apply(Array.from({ length: index }, (_, at) => ({ index: at + 1, term: 2, data: null })));
    const description = { index: toLogIndex(index), term: toTerm(2), configuration };
    const writer = await directory.create({ clusterId: 7n, description });
    for (const chunk of store.openSnapshot().chunks()) await writer.write(chunk);
    await writer.finish();
    return { description, contentBytes: 0 };
  };
  await make(5);
  made.length = 0;
  const driver = {
    options: { random: seededRandom(2), snapshots: { directory, transfer } },
    log: { firstIndex: 1 },
    clock,
    logger: silentLogger,
    nameOf: String,
  };
  const source = new SnapshotSource(driver, { make: async () => make(next), released: () => undefined });
  const names = () => fileSystem.list('/snapshot');
  const damage = async (place: (sizeBytes: number) => number): Promise<void> => {
    const [name = ''] = await names();
    const file = await fileSystem.open(`/snapshot/${name}`, 'write');
    await file.write(Uint8Array.of(0x55, 0xaa, 0x55), place(await file.size()));
    await file.sync();
    await file.close();
  };
  return { source, clock, disk, made, names, damage };
}

test('a file that is there and will do is offered, and none is made', async () => {
  const { source, clock, made } = await sourceWithFile();
  assert.equal((await clock.settling(source.open(peer, 4))).index, 5);
  assert.deepEqual(made, []);
  await clock.settling(source.close());
});

test('a file that is there stays there whichever read of it goes astray', async () => {
  for (let number = 1; ; number += 1) {
    const { source, clock, disk, made, names } = await sourceWithFile();
    const misread = new Misread(number, zerosFrom(0));
    disk.fault = misread.fault;
    // Unless the very last look was wrong, after which it is asked for again.
    const offer = await clock.settling(source.open(peer, 4).catch(() => source.open(peer, 4)));
    assert.equal(offer.index, 5);
    assert.deepEqual(made, []);
    assert.deepEqual(
      (await names()).filter((name) => name.endsWith('.damaged')),
      [],
    );
    await clock.settling(source.close());
    if (!misread.isDone) {
      assert.ok(number > 3, 'header, content and the last look were read');
      return;
    }
  }
});

const places: readonly (readonly [string, (sizeBytes: number) => number])[] = [
  ['in its header', () => 0],
  ['in the middle', (sizeBytes) => Math.floor(sizeBytes / 2)],
  ['at its end', (sizeBytes) => sizeBytes - 3],
];

for (const [where, place] of places) {
  test(`a file that is damaged ${where} is quarantined, and another one is made and offered`, async () => {
    const { source, clock, made, names, damage } = await sourceWithFile();
    await damage(place);
    const offer = await clock.settling(source.open(peer, 4));
    assert.equal(offer.index, 7);
    assert.deepEqual(made, [7]);
    assert.equal((await names()).filter((name) => name.endsWith('.damaged')).length, 1);
    await clock.settling(source.close());
  });
}

test('a damaged file stays until there is another one, which may take its place', async () => {
  const { source, clock, disk, made, names, damage } = await sourceWithFile(5);
  await damage(() => 0);
  disk.fault = ({ kind }) => (kind === 'write' ? { kind: 'fail', code: 'ENOSPC' } : null);
  await assert.rejects(clock.settling(source.open(peer, 4)), { code: 'disk-full' });
  assert.equal((await names()).filter((name) => name.endsWith('.snapshot')).length, 1);
  disk.fault = null;
  assert.equal((await clock.settling(source.open(peer, 4))).index, 5);
  assert.deepEqual(made, [5, 5]);
  assert.equal((await names()).length, 1);
  await clock.settling(source.close());
});

test('a file outlasts the next offer of the leader, for a member that gave up while it was made', async () => {
  const { source, clock } = await sourceWithFile(7, {
    ...defaultTransferLimits,
    leaseMs: 200,
    offerMs: 2_000,
  });
  await clock.settling(source.open(peer, 7));
  source.expire(clock.monotonicMs() + 2_500);
  assert.equal(source.oldestIndex, 7);
  source.expire(clock.monotonicMs() + 4_000);
  assert.equal(source.isIdle, true);
  await clock.settling(source.close());
});

/** A source and a real maker. While the first snapshot, of entry 7, begins, the log is compacted up to `firstIndex`. */
async function compactedMeanwhile(firstIndex: number) {
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random: seededRandom(1) }));
  const directory = await SnapshotDirectory.open(fileSystem, '/snapshot');
  const clock = new ManualClock();
  const log = { firstIndex: 1 };
  const snapshots: { appliedIndex: number; chunks: number; isClosed: boolean }[] = [];
  const openSnapshot = () => {
    const state = { appliedIndex: snapshots.length === 0 ? 7 : 20, chunks: 0, isClosed: false };
    snapshots.push(state);
    log.firstIndex = firstIndex;
    function* stream() {
      for (; state.chunks < 100; state.chunks++) yield Buffer.alloc(100);
    }
    return { ...state, threadFailure: null, stream, close: () => (state.isClosed = true) };
  };
  const transfer = { ...defaultTransferLimits, chunkMaxBytes: 100, windowChunks: 2 };
  const driver = {
    options: { clusterId: 7n, random: seededRandom(2), snapshots: { directory, transfer } },
    core: { describeSnapshot: (index: number) => ({ index, term: toTerm(2), configuration }) },
    store: { openSnapshot },
    log,
    clock,
    logger: silentLogger,
    nameOf: String,
  } as unknown as SnapshotDriver;
  const maker = new SnapshotMaker(driver);
  const source = new SnapshotSource(driver, {
    make: (_index, reader) => maker.make(reader ?? null),
    released: () => undefined,
  });
  return { source, clock, snapshots, names: () => fileSystem.list('/snapshot') };
}

test('a draft that the log no longer continues is given up and leaves nothing, and the next one is offered', async () => {
  const { source, clock, snapshots, names } = await compactedMeanwhile(9);
  await assert.rejects(clock.settling(source.open(peer, 4)), /compacted beyond the snapshot/);
  assert.ok(snapshots[0]!.chunks < 10 && snapshots[0]!.isClosed);
  assert.deepEqual(await names(), []);
  assert.equal(source.isIdle, true);
  assert.equal((await clock.settling(source.open(peer, 4))).index, 20);
  await clock.settling(source.close());
});

test('a draft is offered if the log begins right after it', async () => {
  const { source, clock } = await compactedMeanwhile(8);
  assert.equal((await clock.settling(source.open(peer, 4))).index, 7);
  await clock.settling(source.close());
});

test('a file is kept for as long as a member reads it, however long the transfer takes', async () => {
  const { source, clock } = await sourceWithFile(7, { ...defaultTransferLimits, leaseMs: 200, offerMs: 100 });
  const { digest } = await clock.settling(source.open(peer, 5));
  for (let offset = 0; offset < 4; offset += 1) {
    await clock.advance(150);
    source.expire(clock.monotonicMs());
    assert.equal((await clock.settling(source.read(peer, { digest, offset, maxBytes: 1 }))).length, 1);
  }
  await clock.settling(source.close());
});
