import assert from 'node:assert/strict';
import test from 'node:test';
import { frameBytes, settingsPayload } from '../testing/raw-peer.ts';
import { RawServer } from '../testing/raw-server.ts';
import { frameFlag, frameType, settingId } from './protocol.ts';

const { ack, endHeaders, endStream, padded } = frameFlag;
const method = '/a.Service/Method';
/** The block of a field `:status` with 200, and of `grpc-status` with 0. */
const statusOk = '88';
const trailersOk = '000b677270632d7374617475730130';

function uint32(...values: readonly number[]): Buffer {
  const bytes = Buffer.alloc(values.length * 4);
  for (const [index, value] of values.entries()) bytes.writeUInt32BE(value, index * 4);
  return bytes;
}

/** What a server says that has one call, on stream 1, to answer: and the error code that the client ends with. */
const violations: readonly (readonly [
  what: string,
  code: number,
  ...frames: Parameters<typeof frameBytes>[],
])[] = [
  ['data for the connection', 1, [frameType.data, 0, 0, uint32(1)]],
  ['data before headers', 1, [frameType.data, 0, 1, uint32(1)]],
  ['data for a stream that was never opened', 1, [frameType.data, 0, 3, uint32(1)]],
  ['headers for a stream of the server', 1, [frameType.headers, endHeaders, 2, Buffer.from(statusOk, 'hex')]],
  ['more padding than content', 1, [frameType.headers, endHeaders | padded, 1, Buffer.from('0388', 'hex')]],
  ['a frame that is too long', 6, [frameType.data, 0, 1, Buffer.alloc(16_385)]],
  ['a malformed block of headers', 9, [frameType.headers, endHeaders, 1, Buffer.from('80', 'hex')]],
  [
    'a malformed block for a stream that is over',
    9,
    [frameType.resetStream, 0, 1, uint32(8)],
    [frameType.headers, endHeaders, 1, Buffer.from('80', 'hex')],
  ],
  ['a continuation of nothing', 1, [frameType.continuation, endHeaders, 1, Buffer.from(statusOk, 'hex')]],
  [
    'headers that are interrupted',
    1,
    [frameType.headers, 0, 1, Buffer.alloc(0)],
    [frameType.ping, 0, 0, Buffer.alloc(8)],
  ],
  [
    'a continuation of other headers',
    1,
    [frameType.headers, 0, 1, Buffer.alloc(0)],
    [frameType.continuation, endHeaders, 3, Buffer.alloc(0)],
  ],
  [
    'an empty continuation',
    11,
    [frameType.headers, 0, 1, Buffer.alloc(0)],
    [frameType.continuation, 0, 1, Buffer.alloc(0)],
  ],
  [
    'endless headers',
    11,
    [frameType.headers, 0, 1, Buffer.alloc(16_384)],
    ...Array.from(
      { length: 4 },
      () => [frameType.continuation, 0, 1, Buffer.alloc(16_384)] as Parameters<typeof frameBytes>,
    ),
  ],
  ['a reset of the connection', 1, [frameType.resetStream, 0, 0, uint32(8)]],
  ['a reset of a stream that was never opened', 1, [frameType.resetStream, 0, 5, uint32(8)]],
  ['a reset without a code', 6, [frameType.resetStream, 0, 1, Buffer.alloc(3)]],
  ['a priority of the connection', 1, [frameType.priority, 0, 0, Buffer.alloc(5)]],
  ['half a priority', 6, [frameType.priority, 0, 1, Buffer.alloc(4)]],
  ['settings for a stream', 1, [frameType.settings, 0, 1, Buffer.alloc(0)]],
  ['half a setting', 6, [frameType.settings, 0, 0, Buffer.alloc(5)]],
  ['settings acknowledged with settings', 6, [frameType.settings, ack, 0, Buffer.alloc(6)]],
  [
    'a window that cannot be',
    3,
    [frameType.settings, 0, 0, settingsPayload(settingId.initialWindowSize, 2 ** 31)],
  ],
  [
    'a frame size that is too small',
    1,
    [frameType.settings, 0, 0, settingsPayload(settingId.maxFrameSize, 16_383)],
  ],
  [
    'a frame size that is too large',
    1,
    [frameType.settings, 0, 0, settingsPayload(settingId.maxFrameSize, 2 ** 24)],
  ],
  [
    'a setting of pushes that is no truth value',
    1,
    [frameType.settings, 0, 0, settingsPayload(settingId.enablePush, 2)],
  ],
  ['a push', 1, [frameType.pushPromise, endHeaders, 1, uint32(2)]],
  ['a ping for a stream', 1, [frameType.ping, 0, 1, Buffer.alloc(8)]],
  ['half a ping', 6, [frameType.ping, 0, 0, Buffer.alloc(4)]],
  ['a goodbye for a stream', 1, [frameType.goAway, 0, 1, Buffer.alloc(8)]],
  ['half a goodbye', 6, [frameType.goAway, 0, 0, Buffer.alloc(4)]],
  ['a WINDOW_UPDATE of 0', 1, [frameType.windowUpdate, 0, 1, uint32(0)]],
  ['half a window update', 6, [frameType.windowUpdate, 0, 1, Buffer.alloc(2)]],
  ['more room than there can be', 3, [frameType.windowUpdate, 0, 0, uint32(2 ** 31 - 1)]],
  [
    'more room in a stream than there can be, by way of the settings',
    3,
    [frameType.windowUpdate, 0, 1, uint32(2 ** 31 - 1 - 65_535)],
    [frameType.settings, 0, 0, settingsPayload(settingId.initialWindowSize, 65_600)],
  ],
];

for (const [what, code, ...frames] of violations) {
  test(`${what} ends the connection`, async () => {
    const server = await RawServer.greeting();
    const answered = server.client.call(method, [], 1_000).ask(Buffer.from('question'));
    await server.until(() => server.received(frameType.data).length > 0);
    for (const frame of frames) server.send(...frame);
    const answer = await answered;
    assert.equal(answer.ok, false);
    await server.until(() => server.told.includes('closed'));
    assert.deepEqual(
      server.received(frameType.goAway).map(({ payload }) => payload.readUInt32BE(4)),
      [code],
    );
  });
}

test('a server that does not begin with its settings speaks something else', async () => {
  for (const greeting of [
    frameBytes(frameType.ping, 0, 0, Buffer.alloc(8)),
    frameBytes(frameType.settings, ack, 0, Buffer.alloc(0)),
    Buffer.from('HTTP/1.1 400 Bad Request'),
  ]) {
    const server = new RawServer();
    server.write(greeting);
    await server.until(() => server.told.includes('closed'));
    assert.equal(server.client.error?.message, 'the peer does not speak HTTP/2');
  }
});

test('the peer learns first how much it may send', async () => {
  const server = await RawServer.greeting();
  await server.until(() => server.frames.length >= 2);
  const [settings, room] = server.frames;
  const { enablePush, initialWindowSize, maxHeaderListSize } = settingId;
  const limits = [enablePush, 0, initialWindowSize, 256 * 1024, maxHeaderListSize, 64 * 1024];
  assert.deepEqual(settings?.payload, settingsPayload(...limits));
  assert.deepEqual(room?.payload, uint32(1024 * 1024 - 65_535));
});

test('data beyond the window ends the connection, data within it does not', async () => {
  const server = await RawServer.greeting();
  const call = server.client.call(method, [], 1_000);
  server.sendHeaders(1, statusOk);
  for (let sent = 0; sent < 256 * 1024; sent += 16_384)
    server.send(frameType.data, 0, 1, Buffer.alloc(16_384));
  server.send(frameType.ping, 0, 0, Buffer.from('all read'));
  await server.until(() => server.received(frameType.ping).length === 1);
  assert.equal(call.status, null);
  server.send(frameType.data, 0, 1, Buffer.alloc(1));
  await server.until(() => server.told.includes('closed'));
  assert.equal(server.client.error?.message, 'the peer sends more than it may');
});

test('a flood of frames that carry nothing ends the connection', async () => {
  for (const frame of [
    frameBytes(frameType.ping, 0, 0, Buffer.alloc(8)),
    frameBytes(frameType.settings, 0, 0, Buffer.alloc(0)),
    frameBytes(frameType.data, 0, 1, Buffer.alloc(0)),
    frameBytes(frameType.priority, 0, 1, Buffer.alloc(5)),
    frameBytes(99, 0, 0, Buffer.alloc(0)),
  ]) {
    const server = await RawServer.greeting();
    server.client.call(method, [], 1_000);
    server.sendHeaders(1, statusOk);
    const flood = Buffer.concat(Array.from({ length: 1_000 }, () => frame));
    while (!server.told.includes('closed')) {
      server.write(flood);
      await new Promise(setImmediate);
    }
    assert.equal(server.client.error?.message, 'the peer sends too many frames that carry nothing');
  }
});

test('pings and settings are answered, what is unknown is not', async () => {
  const server = await RawServer.greeting();
  server.send(99, 255, 77, Buffer.from('a later version'));
  server.send(frameType.settings, 0, 0, settingsPayload(99, 1));
  server.send(frameType.ping, 0, 0, Buffer.from('question'));
  await server.until(() => server.received(frameType.ping).length === 1);
  const answers = server.frames
    .slice(-2)
    .map(({ type, flags, payload }) => [type, flags, payload.toString()]);
  assert.deepEqual(answers, [
    [frameType.settings, ack, ''],
    [frameType.ping, ack, 'question'],
  ]);
});

test('headers and data may be padded, have a priority, and come in any number of frames', async () => {
  const server = await RawServer.greeting();
  const answered = server.client.call(method, [], 1_000).ask(Buffer.from('question'));
  const priority = Buffer.alloc(5);
  const head = Buffer.concat([Uint8Array.of(2), priority, Buffer.from(statusOk, 'hex'), Buffer.alloc(2)]);
  server.send(frameType.headers, endHeaders | padded | frameFlag.priority, 1, head);
  const message = Buffer.from('\0\0\0\0\x06answer');
  server.send(frameType.data, padded, 1, Buffer.concat([Uint8Array.of(3), message, Buffer.alloc(3)]));
  const trailers = Buffer.from(trailersOk, 'hex');
  server.send(frameType.headers, endStream, 1, trailers.subarray(0, 4));
  server.send(frameType.continuation, 0, 1, trailers.subarray(4, 5));
  server.send(frameType.continuation, endHeaders, 1, trailers.subarray(5));
  const answer = await answered;
  assert.equal(answer.ok && Buffer.from(answer.body).toString(), 'answer');
});

test('more room in a stream than there can be ends that stream', async () => {
  const server = await RawServer.greeting();
  const answered = server.client.call(method, [], 1_000).ask(Buffer.from('question'));
  server.send(frameType.windowUpdate, 0, 1, uint32(2 ** 31 - 1));
  assert.equal((await answered).ok, false);
  await server.until(() => server.received(frameType.resetStream).length === 1);
  assert.equal(server.received(frameType.resetStream)[0]?.payload.readUInt32BE(0), 3);
  assert.equal(server.client.takesCalls, true);
});
