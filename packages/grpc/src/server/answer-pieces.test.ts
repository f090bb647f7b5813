import assert from 'node:assert/strict';
import test from 'node:test';
import fc from 'fast-check';
import { frameType, settingId } from '../http2/protocol.ts';
import { frameMessage } from '../testing/frame-message.ts';
import { RawClient } from '../testing/raw-client.ts';
import { lengthOf } from '../parts.ts';
import { piecesOf } from './answer-pieces.ts';

const bufferBytes = 64 * 1024;
const memoryBytes = 1024 * 1024;

/** Parts of these lengths, each in a buffer of its own. */
function partsOf(lengths: readonly number[]): Uint8Array[] {
  return lengths.map((length, index) =>
    new Uint8Array(bufferBytes).fill(index + 1).subarray(bufferBytes - length),
  );
}

/** A client that has asked, and has given the answer no window. */
async function askFor(parts: readonly Uint8Array[], roomBytes = memoryBytes): Promise<RawClient> {
  const client = RawClient.greeting(settingId.initialWindowSize, 0);
  client.memoryBytes = roomBytes;
  client.takeRequest = (call) => call.answerInParts(parts);
  client.ask(1);
  await client.read();
  return client;
}

async function allow(client: RawClient, bytes: number): Promise<void> {
  const window = Buffer.alloc(4);
  window.writeUInt32BE(bytes);
  for (const streamId of [0, 1]) client.send(frameType.windowUpdate, 0, streamId, window);
  await client.read();
}

async function assertAnswered(client: RawClient, parts: readonly Uint8Array[]): Promise<void> {
  await allow(client, memoryBytes);
  assert.equal(await client.statusOf(1), '0');
  const received = Buffer.concat(client.received(frameType.data).map(({ payload }) => payload));
  assert(received.equals(frameMessage(Buffer.concat(parts))));
}

test('the pieces are the message with its head, and keep at most twice their length alive', () => {
  const lengths = fc.array(fc.oneof(fc.nat(300), fc.nat(bufferBytes)));
  fc.assert(
    fc.property(lengths.map(partsOf), (parts) => {
      const { pieces, pinnedBytes } = piecesOf(parts, lengthOf(parts));
      assert(Buffer.concat(pieces).equals(frameMessage(Buffer.concat(parts))));
      assert(pieces.every(({ length }) => length > 0));
      const buffers = [...new Set(pieces.map(({ buffer }) => buffer))];
      assert.equal(
        pinnedBytes,
        buffers.reduce((sum, { byteLength }) => sum + byteLength, 0),
      );
      assert(pinnedBytes <= 2 * lengthOf(pieces));
      for (const part of parts) assert.equal(pieces.includes(part), part.length >= bufferBytes / 2);
    }),
  );
});

test('an answer in parts arrives as one message, and gives its memory back', async () => {
  for (const lengths of [[0], [10, 0, 20], [10, 40_000, 300, 0, 65_536, 3], [50_000, 50_000]]) {
    const client = await askFor(partsOf(lengths));
    await assertAnswered(client, partsOf(lengths));
    assert.equal(client.memoryBytes, memoryBytes);
  }
});

test('the buffers of an answer count in full while it is read slowly', async () => {
  const parts = partsOf(new Array(8).fill(33_000));
  const client = await askFor(parts);
  for (let time = 0; time < 5; time += 1) {
    assert.equal(memoryBytes - client.memoryBytes, 8 * bufferBytes);
    await allow(client, 40_000);
    client.server.sweep();
  }
  await assertAnswered(client, parts);
  assert.equal(client.memoryBytes, memoryBytes);
});

test('the copy of an answer counts in full while it is read slowly', async () => {
  const [parts, roomBytes] = [partsOf(new Array(8).fill(33_000)), 5 * bufferBytes];
  const client = await askFor(parts, roomBytes);
  for (let time = 0; time < 5; time += 1) {
    // A connection has 16 KiB without asking, and takes the rest in steps of 64 KiB.
    assert.equal(roomBytes - client.memoryBytes, 4 * bufferBytes);
    await allow(client, 40_000);
    client.server.sweep();
  }
  await assertAnswered(client, parts);
  assert.equal(client.memoryBytes, roomBytes);
});

test('an answer in parts that nobody reads is dropped with its memory', async () => {
  const client = await askFor(partsOf([60_000, 60_000]));
  for (let sweep = 0; sweep < 4; sweep += 1) client.server.sweep();
  await client.read();
  assert.deepEqual([client.received(frameType.resetStream).length, client.memoryBytes], [1, memoryBytes]);
});

test('an answer is copied if there is no room for its buffers, and refused if there is none for the copy', async () => {
  const parts = partsOf(new Array(8).fill(33_000));
  await assertAnswered(await askFor(parts, 4 * bufferBytes), parts);
  const { refused } = await askFor(parts, 3 * bufferBytes);
  assert.deepEqual(refused, ['the client leaves too many answers unread']);
});
