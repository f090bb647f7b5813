import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toLogIndex, toMemberId, toTerm } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { SnapshotDirectory, type SnapshotWriter, StorageError } from '@quorate/storage';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { defaultTransferLimits } from '../options/snapshot-options.ts';
import type { PeerRequest, PeerResponse } from '../peers/peer-call.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { silentLogger } from '../testing/silent-logger.ts';
import type { DraftReader, MadeSnapshot } from './snapshot-maker.ts';
import { type ReceiverDriver, SnapshotReceiver } from './snapshot-receiver.ts';
import { SnapshotSource, type SnapshotSupply } from './snapshot-source.ts';

const peer = toMemberId(2n);
const configuration = { voters: [peer], outgoingVoters: [], learners: [], learnersNext: [], addresses: [] };
const description = { index: toLogIndex(7), term: toTerm(2), configuration };
const transfer = { ...defaultTransferLimits, chunkMaxBytes: 100, patienceMs: 1000 };

/** Writes half of a file, and waits until the test says how that ends. The content is the number of the attempt. */
class HaltingSupply implements SnapshotSupply {
  attempts = 0;
  end: (how: 'complete' | 'disk-full') => void = () => undefined;
  readonly #directory: SnapshotDirectory;

  constructor(directory: SnapshotDirectory) {
    this.#directory = directory;
  }

  async make(_index: number, reader?: DraftReader): Promise<MadeSnapshot> {
    this.attempts += 1;
    const { promise, resolve } = Promise.withResolvers<string>();
    this.end = resolve;
    const writer = await this.#directory.create({ clusterId: 7n, description }, 200);
    await this.#writeHalf(writer);
    reader?.drafted(await writer.openDraft());
    if ((await promise) === 'disk-full') {
      await writer.discard();
      throw new StorageError('disk-full', 'no space left');
    }
    await this.#writeHalf(writer);
    await writer.finish();
    return { description, contentBytes: 2000 };
  }

  released(): void {
    // The files stay.
  }

  async #writeHalf(writer: SnapshotWriter): Promise<void> {
    for (let block = 0; block < 10; block++) await writer.write(Buffer.alloc(100, this.attempts));
  }
}

/** A source, and a receiver that has fetched the first half of its file. */
async function halfFetched() {
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random: seededRandom(1) }));
  const origin = await SnapshotDirectory.open(fileSystem, '/origin');
  const directory = await SnapshotDirectory.open(fileSystem, '/target');
  const clock = new ManualClock();
  const member = { clock, logger: silentLogger, nameOf: String };
  const supply = new HaltingSupply(origin);
  const options = { random: seededRandom(2), snapshots: { directory: origin, transfer } };
  const source = new SnapshotSource({ ...member, options, log: { firstIndex: 1 } }, supply);
  const offsets: number[] = [];
  const answer = async (_to: unknown, request: PeerRequest): Promise<PeerResponse> => {
    const { type } = request;
    if (type === 'snapshot-open') return { type, ...(await source.open(peer, request.index)) };
    assert(type === 'snapshot-read');
    offsets.push(request.offset);
    return { type, bytes: await source.read(peer, request) };
  };
  const driver: ReceiverDriver = {
    ...member,
    options: { snapshots: { directory, transfer } },
    callPeer: answer as ReceiverDriver['callPeer'],
    fail: assert.ifError,
  };
  const receiver = new SnapshotReceiver(driver, {
    isNeeded: () => true,
    receive: (incoming) => incoming.finish(),
  });
  /** Waits for the receiver. Resolves to the content of its complete file, or null. */
  const received = async (): Promise<Buffer | null> => {
    let isIdle = false;
    const idle = receiver.idle().finally(() => (isIdle = true));
    await Promise.all([idle, clock.until(() => isIdle)]);
    const file = await directory.openLatest();
    if (file === null) return null;
    const pieces: Buffer[] = [];
    for await (const piece of file.content()) pieces.push(Buffer.from(piece));
    return Buffer.concat(pieces);
  };
  receiver.fetch(peer, 7);
  await clock.until(() => offsets.includes(900));
  await clock.advance(10);
  assert.deepEqual(await directory.list(), []);
  return { clock, supply, source, receiver, offsets, received };
}

test('a snapshot is fetched while it is written, each piece once', async () => {
  const { supply, offsets, received } = await halfFetched();
  supply.end('complete');
  assert.deepEqual(await received(), Buffer.alloc(2000, 1));
  assert.equal(new Set(offsets).size, offsets.length);
});

test('a draft that cannot be completed is not mixed with the next one of the same entry', async () => {
  const { clock, supply, received } = await halfFetched();
  supply.end('disk-full');
  await clock.until(() => supply.attempts === 2);
  await clock.advance(transfer.retryMs + 10);
  supply.end('complete');
  assert.deepEqual(await received(), Buffer.alloc(2000, 2));
});

test('a receiver gives up a source whose drafts fail again and again, so that another one can be asked', async () => {
  const { clock, supply, receiver } = await halfFetched();
  let isIdle = false;
  void receiver.idle().then(() => (isIdle = true));
  for (let failures = 0; failures < 5; failures++) {
    supply.end('disk-full');
    await clock.advance(transfer.patienceMs / 2);
  }
  assert.ok(isIdle);
});

test('a receiver gives up a draft that does not grow, and later goes on where it was', async () => {
  const { supply, receiver, offsets, received } = await halfFetched();
  assert.equal(await received(), null);
  supply.end('complete');
  offsets.length = 0;
  receiver.fetch(peer, 7);
  assert.deepEqual(await received(), Buffer.alloc(2000, 1));
  assert.ok(Math.min(...offsets) > 800);
});

test('a member that asks after a draft is complete reads the same file by its digest', async () => {
  const { clock, supply, source, received } = await halfFetched();
  const other = toMemberId(3n);
  supply.end('complete');
  await received();
  const { digest, sizeBytes } = await clock.settling(source.open(other, 7));
  assert.match(digest, /^[\da-f]{64}$/);
  assert.equal((await source.read(other, { digest, offset: 0, maxBytes: 10_000 })).length, sizeBytes);
  assert.equal(supply.attempts, 1);
});
