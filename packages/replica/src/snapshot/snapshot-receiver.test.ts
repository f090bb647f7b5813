import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toLogIndex, toMemberId, toTerm } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { SnapshotDirectory } from '@quorate/storage';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { defaultTransferLimits } from '../options/snapshot-options.ts';
import { sleep } from '../pause.ts';
import { PeerCallError } from '../peers/peer-call.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { silentLogger } from '../testing/silent-logger.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';

const peer = toMemberId(2n);
const configuration = { voters: [peer], outgoingVoters: [], learners: [], learnersNext: [], addresses: [] };
const description = { index: toLogIndex(7), term: toTerm(2), configuration };
const transfer = {
  ...defaultTransferLimits,
  chunkMaxBytes: 100,
  callTimeoutMs: 50,
  retryMs: 2,
  patienceMs: 150,
};

test('on a link that needs most of the call timeout for one chunk, each chunk is requested once', async () => {
  const chunkMs = 40;
  const fileSystem = new MemoryFileSystem(new MemoryDisk({ random: seededRandom(1) }));
  const origin = await SnapshotDirectory.open(fileSystem, '/origin');
  const directory = await SnapshotDirectory.open(fileSystem, '/target');
  const writer = await origin.create({ clusterId: 7n, description });
  await writer.write(Buffer.alloc(2000, 1));
  await writer.finish();
  const file = (await origin.openLatest()) ?? assert.fail();
  const { sizeBytes, digest } = file;
  const clock = new ManualClock();
  const offsets = [];
  // As on a TCP connection, answers arrive in order, and an answer uses the link even if its call has timed out.
  let linkFreeMs = 0;
  const callPeer = async (_to, { type, offset, maxBytes }, { deadlineMs, signal }) => {
    const nowMs = clock.monotonicMs();
    const isRead = type === 'snapshot-read';
    if (isRead) offsets.push(offset);
    const arrivalMs = Math.max(nowMs, linkFreeMs) + (isRead ? chunkMs : 1);
    linkFreeMs = arrivalMs;
    await sleep(clock, Math.min(arrivalMs, deadlineMs) - nowMs, signal);
    if (arrivalMs > deadlineMs) throw new PeerCallError('timeout', 'no answer came before the deadline');
    return isRead ? { bytes: await file.read(offset, maxBytes) } : { index: 7, term: 2, sizeBytes, digest };
  };
  const options = { snapshots: { directory, transfer } };
  const receiver = new SnapshotReceiver(
    { clock, logger: silentLogger, nameOf: String, options, callPeer, fail: assert.ifError },
    { isNeeded: () => true, receive: (incoming) => incoming.finish() },
  );
  receiver.fetch(peer, 7);
  let isIdle = false;
  await Promise.all([receiver.idle().then(() => (isIdle = true)), clock.until(() => isIdle)]);
  assert.equal((await directory.openLatest())?.digest, digest);
  assert.equal(offsets.length, Math.ceil(sizeBytes / transfer.chunkMaxBytes));
});
