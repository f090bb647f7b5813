import assert from 'node:assert/strict';
import test from 'node:test';
import { gzipSync } from 'node:zlib';
import { errorCode, frameFlag, frameType, settingId } from '../http2/protocol.ts';
import { frameMessage } from '../testing/frame-message.ts';
import { RawClient, requestBlock } from '../testing/raw-client.ts';
import { frameBytes } from '../testing/raw-peer.ts';

const { endHeaders, endStream, padded } = frameFlag;
const calm = errorCode.enhanceYourCalm;

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

function request(streamId: number): Buffer {
  return frameBytes(frameType.headers, endHeaders, streamId, Buffer.from(requestBlock('/e'), 'hex'));
}

const cancel = uint32(errorCode.cancel);
const tooMuch = uint32(2 ** 31 - 1);

/** What a client repeats until the server has enough of it. Streams count from 1. */
const floods: Readonly<Record<string, (streamId: number) => readonly Buffer[]>> = {
  'requests that are given up at once (rapid reset, CVE-2023-44487)': (streamId) => [
    request(streamId),
    frameBytes(frameType.resetStream, 0, streamId, cancel),
  ],
  'requests that are refused, and given up at once': (streamId) => [
    frameBytes(frameType.headers, endHeaders, streamId, Buffer.from(requestBlock('/x'), 'hex')),
    frameBytes(frameType.resetStream, 0, streamId, cancel),
  ],
  'requests that the server is made to give up (CVE-2025-8671)': (streamId) => [
    request(streamId),
    frameBytes(frameType.windowUpdate, 0, streamId, tooMuch),
  ],
  'pings (CVE-2019-9512)': () => [frameBytes(frameType.ping, 0, 0, Buffer.alloc(8))],
  'priorities (CVE-2019-9513)': () => [frameBytes(frameType.priority, 0, 1, Buffer.alloc(5))],
  'settings (CVE-2019-9515)': () => [frameBytes(frameType.settings, 0, 0, Buffer.alloc(0))],
  'frames of an unknown type': () => [frameBytes(0xfa, 0, 0, Buffer.alloc(0))],
  'room, byte by byte (CVE-2019-9511)': () => [frameBytes(frameType.windowUpdate, 0, 0, uint32(1))],
  'empty data (CVE-2019-9518)': (streamId) => [
    ...(streamId === 1 ? [request(1)] : []),
    frameBytes(frameType.data, 0, 1, Buffer.alloc(0)),
  ],
};

for (const [what, frames] of Object.entries(floods)) {
  test(`a flood of ${what} ends the connection`, async () => {
    const client = RawClient.greeting();
    for (let each = 0; each < 40 && !client.isClosed; each += 1) {
      const parts: Buffer[] = [];
      for (let streamId = 1; streamId < 2_000; streamId += 2) parts.push(...frames(each * 2_000 + streamId));
      client.write(Buffer.concat(parts));
      await client.read();
    }
    assert.equal(await client.goAwayCode(), calm);
  });
}

test('headers without an end, or with too much in them, end the connection (CVE-2024-27316)', async () => {
  const endless = RawClient.greeting();
  endless.send(frameType.headers, 0, 1, Buffer.alloc(16_384));
  for (let each = 0; each < 5; each += 1) endless.send(frameType.continuation, 0, 1, Buffer.alloc(16_384));
  assert.equal(await endless.goAwayCode(), calm);
  const bomb = RawClient.greeting();
  // A field of 4,000 bytes that goes into the table, and then twenty times from there (CVE-2016-6581).
  const field = Buffer.concat([Buffer.from('4001617fa11e', 'hex'), Buffer.alloc(4_000, 'a')]);
  bomb.send(frameType.headers, endHeaders, 1, Buffer.concat([field, Buffer.alloc(20, 0xbe)]));
  assert.equal(await bomb.goAwayCode(), calm);
});

test('a client that asks and reads nothing loses its connection', async () => {
  const client = RawClient.greeting();
  await client.read();
  client.stopReading();
  const unknown = Buffer.from(requestBlock('/e').replace('04022f65', '04022f78'), 'hex');
  for (let streamId = 1; streamId < 600_000 && !client.isClosed; streamId += 2) {
    client.send(frameType.headers, endHeaders | endStream, streamId, unknown);
    if (streamId % 1_000 === 1) await new Promise(setImmediate);
  }
  await client.until(() => client.isClosed);
});

test('calls beyond the limit are refused, and say so; they were not looked at', async () => {
  const client = new RawClient({ callsMax: 2 });
  client.greet();
  for (const streamId of [1, 3, 5]) client.write(request(streamId));
  await client.read();
  assert.deepEqual(
    client
      .received(frameType.resetStream)
      .map(({ streamId, payload }) => [streamId, payload.readUInt32BE(0)]),
    [[5, errorCode.refusedStream]],
  );
  client.send(frameType.data, endStream, 5, frameMessage(Buffer.from('late')));
  client.send(frameType.data, endStream, 1, frameMessage(Buffer.from('question')));
  assert.equal(await client.statusOf(1), '0');
  assert.equal(client.calls.length, 2);
});

test('a request that is begun and not finished is dropped after some time', async () => {
  const client = RawClient.greeting();
  client.write(request(1));
  client.send(frameType.data, 0, 1, frameMessage(Buffer.alloc(100)).subarray(0, 50));
  await client.read();
  for (let sweep = 0; sweep < 3; sweep += 1) client.server.sweep();
  assert.equal(await client.statusOf(1), '13');
  assert.deepEqual(client.refused, ['the request did not arrive in time']);
});

test('requests take memory until they are answered, and no more than there is', async () => {
  const client = RawClient.greeting(settingId.initialWindowSize, 1_000_000);
  client.send(frameType.windowUpdate, 0, 0, uint32(1_000_000));
  client.memoryBytes = 256 * 1024;
  const message = frameMessage(Buffer.alloc(200_000));
  const send = (streamId: number, from: number, to: number): void => {
    for (let at = from; at < to; at += 16_000) {
      client.send(frameType.data, 0, streamId, message.subarray(at, Math.min(to, at + 16_000)));
    }
  };
  for (const streamId of [1, 3]) {
    client.write(request(streamId));
    send(streamId, 0, 160_000);
  }
  assert.equal(await client.statusOf(3), '13');
  assert.deepEqual(client.refused, ['there is no room for the request']);
  send(1, 160_000, message.length);
  client.send(frameType.data, endStream, 1);
  assert.equal(await client.statusOf(1), '0');
  await client.read();
  assert.equal(client.memoryBytes, 256 * 1024);
});

test('answers that nobody reads take memory for a while, and no more than there is', async () => {
  const client = RawClient.greeting(settingId.initialWindowSize, 0);
  client.memoryBytes = 256 * 1024;
  const message = frameMessage(Buffer.alloc(150_000));
  for (const streamId of [1, 3]) {
    client.write(request(streamId));
    for (let at = 0; at < message.length; at += 16_000)
      client.send(frameType.data, 0, streamId, message.subarray(at, at + 16_000));
    client.send(frameType.data, endStream, streamId);
    await client.read();
  }
  assert.deepEqual(client.refused, ['there is no room for the request']);
  for (let sweep = 0; sweep < 4; sweep += 1) client.server.sweep();
  await client.read();
  const cancelled = client.received(frameType.resetStream).filter(({ payload }) => payload.equals(cancel));
  assert.deepEqual(
    cancelled.map(({ streamId }) => streamId),
    [1],
  );
  assert.equal(client.memoryBytes, 256 * 1024);
});

test('short answers that nobody reads are counted, too', async () => {
  const client = RawClient.greeting(settingId.initialWindowSize, 0);
  client.memoryBytes = 64 * 1024;
  for (let streamId = 1; streamId < 40; streamId += 2) client.ask(streamId, Buffer.alloc(10_000));
  await client.read();
  const calmed = client
    .received(frameType.resetStream)
    .filter(({ payload }) => payload.readUInt32BE(0) === errorCode.enhanceYourCalm);
  assert.ok(calmed.length + client.refused.length > 10);
  for (let streamId = 1; streamId < 40; streamId += 2)
    client.send(frameType.resetStream, 0, streamId, cancel);
  await client.read();
  assert.equal(client.memoryBytes, 64 * 1024);
});

test('a connection that was refused once may go on when there is room', async () => {
  const client = RawClient.greeting();
  client.memoryBytes = 0;
  client.sendHeaders(1, requestBlock('/e'));
  for (let each = 0; each < 5; each += 1)
    client.send(frameType.data, 0, 1, Buffer.alloc(16_000, each === 0 ? 0 : 1));
  assert.equal(await client.statusOf(1), '13');
  client.ask(3);
  assert.equal(await client.statusOf(3), '0');
});

test('what a compressed message says of its length is its limit', async () => {
  const packed = gzipSync(Buffer.alloc(50_000));
  const liar = Buffer.from(packed);
  liar.writeUInt32LE(10, liar.length - 4);
  const tooLong = gzipSync(Buffer.alloc(1_000_001));
  const block = `${requestBlock('/e')}000d677270632d656e636f64696e6704677a6970`;
  const answers: (string | undefined)[] = [];
  const client = RawClient.greeting();
  for (const [index, message] of [packed, liar, tooLong, Buffer.alloc(3)].entries()) {
    const streamId = 1 + 2 * index;
    client.sendHeaders(streamId, block);
    client.send(frameType.data, endStream, streamId, frameMessage(message, true));
    answers.push(await client.statusOf(streamId));
  }
  assert.deepEqual(answers, ['0', '13', '13', '13']);
  assert.deepEqual(client.refused, [
    'a message is not compressed as it says',
    'Received message larger than max (1000001 vs 1000000)',
    'a message is not compressed as it says',
  ]);
});

test('answers that are sent together share frames, and what waits for a window keeps its bytes', async () => {
  const client = RawClient.greeting(settingId.initialWindowSize, 50);
  const answers = [1, 2, 3].map((each) => frameMessage(Buffer.alloc(10, each)));
  client.sendHeaders(1, requestBlock('/s'));
  client.send(frameType.data, 0, 1, Buffer.concat(answers));
  await client.until(() => client.received(frameType.data).length > 0);
  client.send(frameType.data, endStream, 1, Buffer.concat(answers));
  await client.read();
  client.send(frameType.windowUpdate, 0, 1, uint32(1_000));
  assert.equal(await client.statusOf(1), '0');
  const frames = client.received(frameType.data).map(({ payload }) => payload);
  assert.deepEqual(
    frames.map(({ length }) => length),
    [45, 5, 40],
  );
  assert.deepEqual(Buffer.concat(frames), Buffer.concat([...answers, ...answers]));
});

test('a stream of compressed messages holds the last one only', async () => {
  const client = RawClient.greeting(settingId.initialWindowSize, 10_000_000);
  client.send(frameType.windowUpdate, 0, 0, uint32(10_000_000));
  client.memoryBytes = 512 * 1024;
  client.sendHeaders(1, `${requestBlock('/s')}000d677270632d656e636f64696e6704677a6970`);
  const packed = frameMessage(gzipSync(Buffer.alloc(100_000)), true);
  for (let each = 0; each < 50; each += 1) {
    client.send(frameType.data, 0, 1, packed);
    await client.read();
  }
  client.send(frameType.data, endStream, 1);
  assert.equal(await client.statusOf(1), '0');
  assert.deepEqual(client.refused, []);
});

test('a stream that waits for its next request holds nothing of the last one, nor of its answer', async () => {
  const client = RawClient.greeting(settingId.initialWindowSize, 1_000_000);
  client.send(frameType.windowUpdate, 0, 0, uint32(1_000_000));
  client.memoryBytes = 256 * 1024;
  client.sendHeaders(1, requestBlock('/s'));
  const message = frameMessage(Buffer.alloc(100_000));
  for (let at = 0; at < message.length; at += 16_000) {
    client.send(frameType.data, 0, 1, message.subarray(at, at + 16_000));
  }
  await client.until(() => client.received(frameType.data).length > 0);
  await client.read();
  client.server.sweep();
  assert.equal(client.memoryBytes, 256 * 1024);
});

test('a client that says nothing is asked for a sign of life, and then given up', async () => {
  const client = RawClient.greeting();
  await client.read();
  const pings = client.received(frameType.ping).length;
  for (let sweep = 0; sweep < 6; sweep += 1) client.server.sweep();
  await client.until(() => client.received(frameType.ping).length > pings);
  client.send(frameType.ping, frameFlag.ack, 0, Buffer.alloc(8));
  await client.read();
  for (let sweep = 0; sweep < 8; sweep += 1) client.server.sweep();
  await client.until(() => client.isClosed);
  const silent = new RawClient();
  for (let sweep = 0; sweep < 3; sweep += 1) silent.server.sweep();
  await silent.until(() => silent.isClosed);
});

test('a server that leaves answers what it has, and takes nothing new', async () => {
  const client = RawClient.greeting();
  client.write(request(1));
  await client.read();
  client.server.leave();
  client.ask(3);
  client.send(frameType.data, endStream, 1, frameMessage(Buffer.from('question')));
  assert.equal(await client.statusOf(1), '0');
  assert.equal(client.received(frameType.goAway)[0]?.payload.readUInt32BE(0), 1);
  assert.equal(client.received(frameType.resetStream)[0]?.streamId, 3);
  assert.equal(client.calls.length, 1);
});

test('a server that leaves finishes its last answer, whatever the client says in the meantime', async () => {
  const client = RawClient.greeting(settingId.initialWindowSize, 1_000_000);
  client.send(frameType.windowUpdate, 0, 0, uint32(1_000_000));
  client.sendHeaders(1, requestBlock('/e'));
  await client.read();
  client.server.leave();
  client.send(frameType.data, endStream, 1, frameMessage(Buffer.from('question')));
  for (let each = 0; each < 10; each += 1) {
    client.send(frameType.ping, 0, 0, Buffer.alloc(8));
    await new Promise(setImmediate);
  }
  assert.equal(await client.statusOf(1), '0');
});

test('an answer may come before the request is complete: the rest is dropped', async () => {
  const client = new RawClient({ messageMaxBytes: 100 });
  client.greet();
  client.write(request(1));
  client.send(frameType.data, 0, 1, frameMessage(Buffer.alloc(101)));
  assert.equal(await client.statusOf(1), '13');
  client.send(frameType.data, 0, 1, Buffer.alloc(1_000));
  client.send(frameType.data, endStream, 1, Buffer.alloc(1_000));
  client.ask(3);
  assert.equal(await client.statusOf(3), '0');
});

test('padding takes no room from messages, and none in memory', async () => {
  const client = RawClient.greeting();
  client.sendHeaders(1, requestBlock('/s'));
  const piece = Buffer.alloc(257);
  piece[0] = 255;
  const message = frameMessage(Buffer.alloc(3_000));
  for (const byte of message) {
    piece[1] = byte;
    client.send(frameType.data, padded, 1, piece);
  }
  client.send(frameType.data, endStream, 1);
  assert.equal(await client.statusOf(1), '0');
});

test('a request that is none of gRPC is given up, too, if it does not end', async () => {
  const client = RawClient.greeting();
  client.sendHeaders(1, '838684'); // POST /
  await client.read();
  for (let sweep = 0; sweep < 3; sweep += 1) client.server.sweep();
  assert.equal(await client.statusOf(1), '13');
});

test('who speaks HTTP/2 and not gRPC learns what this is', async () => {
  const client = RawClient.greeting();
  client.sendHeaders(1, '828684', true); // GET /
  await client.until(() => client.received(frameType.data).length > 0);
  assert.match(String(client.received(frameType.data)[0]?.payload), /speaks gRPC/);
});
