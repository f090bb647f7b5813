import assert from 'node:assert/strict';
import test from 'node:test';
import { HeaderDecoder } from '../http2/header-decoder.ts';
import { errorCode, frameFlag, frameType, settingId } from '../http2/protocol.ts';
import { exampleRules } from '../testing/rfc-7541-examples.ts';
import { settingsPayload } from '../testing/raw-peer.ts';
import { RawServer } from '../testing/raw-server.ts';
import type { Answer } from './client-call.ts';

const method = '/a.Service/Method';
const ok = '88';
const done = '000b677270632d7374617475730130';

function goodbye(lastStreamId: number): Buffer {
  const payload = Buffer.alloc(8);
  payload.writeUInt32BE(lastStreamId);
  return payload;
}

function ask(server: RawServer): Promise<Answer> {
  return server.client.call(method, [], 1_000).ask(Buffer.from('question'));
}

/** Answers a call with an empty message. */
function answer(server: RawServer, streamId: number): void {
  server.sendHeaders(streamId, ok);
  server.send(frameType.data, 0, streamId, Buffer.alloc(5));
  server.sendHeaders(streamId, done, true);
}

/** The streams that the client has opened so far, once it has read everything. */
async function opened(server: RawServer): Promise<number[]> {
  const before = server.received(frameType.ping).length;
  server.send(frameType.ping, 0, 0, Buffer.alloc(8));
  await server.until(() => server.received(frameType.ping).length > before);
  return server.received(frameType.headers).map(({ streamId }) => streamId);
}

test('the owner is told of the greeting, of calls and of the end', async () => {
  const server = await RawServer.greeting();
  const answers = [ask(server), ask(server)];
  await opened(server);
  answer(server, 1);
  answer(server, 3);
  assert.deepEqual(
    (await Promise.all(answers)).map((each) => each.ok),
    [true, true],
  );
  server.client.destroy();
  await server.until(() => server.told.includes('closed'));
  assert.deepEqual(server.told, ['greeted', 'busy', 'idle', 'closed']);
});

test('no more calls are under way than the server takes; the others wait, in order', async () => {
  const server = await RawServer.greeting(settingId.maxConcurrentStreams, 2);
  const answers = [ask(server), ask(server), ask(server), ask(server)];
  const cancelled = server.client.call(method, [], 1_000);
  assert.deepEqual(await opened(server), [1, 3]);
  cancelled.cancel();
  answer(server, 3);
  assert.equal((await answers[1])?.ok, true);
  assert.deepEqual(await opened(server), [1, 3, 5]);
  server.send(frameType.settings, 0, 0, settingsPayload(settingId.maxConcurrentStreams, 100));
  assert.deepEqual(await opened(server), [1, 3, 5, 7]);
});

test('a bounded number of calls wait', async () => {
  const server = await RawServer.greeting(settingId.maxConcurrentStreams, 0);
  const calls = Array.from({ length: 16_385 }, () => server.client.call(method, [], 1_000));
  assert.deepEqual(
    [calls[0], calls.at(-2), calls.at(-1)].map((call) => call?.status?.isUnprocessed),
    [undefined, undefined, true],
  );
});

test('what waits or comes after the last stream of a goodbye was not processed', async () => {
  const server = await RawServer.greeting(settingId.maxConcurrentStreams, 2);
  const answers = [ask(server), ask(server), ask(server)];
  await opened(server);
  server.send(frameType.goAway, 0, 0, goodbye(1));
  for (const late of answers.slice(1)) {
    const result = await late;
    assert.equal(!result.ok && result.status.isUnprocessed, true);
  }
  assert.equal(server.client.takesCalls, false);
  const refused = await ask(server);
  assert.equal(!refused.ok && refused.status.isUnprocessed, true);
  assert.equal(server.told.includes('closed'), false, 'there is a call to answer');
  answer(server, 1);
  assert.equal((await answers[0])?.ok, true);
  await server.until(() => server.told.includes('closed'));
});

test('a connection without numbers for further streams takes no calls, and answers those that it has', async () => {
  const server = new RawServer({ streamIdMax: 3 });
  server.send(frameType.settings, 0, 0);
  await server.until(() => server.client.takesCalls);
  const answers = [ask(server), ask(server)];
  assert.equal(server.client.takesCalls, false);
  assert.deepEqual(await opened(server), [1, 3]);
  answer(server, 1);
  answer(server, 3);
  assert.deepEqual(
    (await Promise.all(answers)).map((each) => each.ok),
    [true, true],
  );
  await server.until(() => server.told.includes('closed'));
});

test('an answer may be complete before the request: the server is told that the rest will not come', async () => {
  const server = await RawServer.greeting(settingId.initialWindowSize, 1);
  const answered = ask(server);
  await opened(server);
  answer(server, 1);
  assert.equal((await answered).ok, true);
  await opened(server);
  assert.deepEqual(
    server.received(frameType.resetStream).map(({ payload }) => payload.readUInt32BE(0)),
    [errorCode.cancel],
  );
});

test('a server that has begun to answer a request has processed it, whatever it says afterwards', async () => {
  const server = await RawServer.greeting();
  const answers = [ask(server), ask(server)];
  await opened(server);
  server.sendHeaders(1, ok);
  server.sendHeaders(3, ok);
  server.send(frameType.resetStream, 0, 1, Uint8Array.of(0, 0, 0, errorCode.refusedStream));
  server.send(frameType.goAway, 0, 0, goodbye(0));
  for (const answered of answers) {
    const result = await answered;
    assert.equal(!result.ok && result.status.isUnprocessed, false);
  }
});

test('a call that is cancelled before there was room for it was not processed', async () => {
  const server = await RawServer.greeting(settingId.maxConcurrentStreams, 1);
  const calls = [server.client.call(method, [], 1_000), server.client.call(method, [], 1_000)];
  for (const call of calls.toReversed()) call.cancel();
  assert.deepEqual(
    calls.map((call) => call.status?.isUnprocessed),
    [false, true],
  );
});

test('a proxy that answers with a page of its own says why by the status of HTTP', async () => {
  const server = await RawServer.greeting();
  const answered = ask(server);
  await opened(server);
  server.sendHeaders(1, '4803353033'); // 503
  server.send(frameType.data, frameFlag.endStream, 1, Buffer.from('<html>'));
  const result = await answered;
  assert.equal(!result.ok && result.status.message, 'HTTP status 503');
});

test('a question has one answer', async () => {
  const server = await RawServer.greeting();
  const answers = [ask(server), ask(server)];
  await opened(server);
  server.sendHeaders(1, ok);
  server.send(frameType.data, 0, 1, Buffer.alloc(10));
  server.sendHeaders(3, ok);
  server.sendHeaders(3, done, true);
  for (const answered of answers) {
    const result = await answered;
    assert.equal(!result.ok && result.status.message, 'what came is not exactly one gRPC message');
  }
});

test('headers may be longer than a frame', async () => {
  const server = await RawServer.greeting(settingId.maxConcurrentStreams, 0);
  const token = 'x'.repeat(40_000);
  server.client.call(method, ['authorization', token, 'last', 'one'], 1_000);
  server.send(frameType.settings, 0, 0, settingsPayload(settingId.maxConcurrentStreams, 1));
  assert.deepEqual(await opened(server), [1]);
  const parts = server.frames.filter(({ streamId }) => streamId === 1);
  assert.deepEqual(
    parts.map(({ type, flags }) => [type, flags]),
    [
      [frameType.headers, 0],
      [frameType.continuation, 0],
      [frameType.continuation, frameFlag.endHeaders],
    ],
  );
  const fields = new HeaderDecoder(exampleRules).decode(Buffer.concat(parts.map(({ payload }) => payload)));
  assert.deepEqual([fields.get('authorization'), fields.get('last')], [token, 'one']);
});

test('a call that has ended before there was room for it is opened with its end', async () => {
  const server = await RawServer.greeting(settingId.maxConcurrentStreams, 0);
  server.client.call(method, [], 1_000).end();
  assert.deepEqual(await opened(server), []);
  server.send(frameType.settings, 0, 0, settingsPayload(settingId.maxConcurrentStreams, 1));
  assert.deepEqual(await opened(server), [1]);
  assert.deepEqual(
    server.received(frameType.data).map(({ flags, payload }) => [flags, payload.length]),
    [[frameFlag.endStream, 0]],
  );
});

test('padding takes no room from the messages of a stream', async () => {
  const server = await RawServer.greeting();
  const call = server.client.call(method, [], 1_000);
  server.sendHeaders(1, ok);
  const padding = Buffer.alloc(256);
  padding[0] = 255;
  for (let bytes = 0; bytes <= 256 * 1024; bytes += padding.length) {
    server.send(frameType.data, frameFlag.padded, 1, padding);
  }
  await opened(server);
  assert.equal(call.status, null);
});

test('who does not receive slows the server down', async () => {
  const server = await RawServer.greeting();
  const call = server.client.call(method, [], 100_000);
  server.sendHeaders(1, ok);
  const message = Buffer.concat([Uint8Array.of(0, 0, 0, 0x3f, 0xfb), Buffer.alloc(0x3ffb)]);
  const room = async (): Promise<number> => {
    await opened(server);
    const updates = server.received(frameType.windowUpdate).filter(({ streamId }) => streamId === 1);
    return updates.reduce((sum, { payload }) => sum + payload.readUInt32BE(0), 0);
  };
  for (let each = 0; each < 16; each += 1) server.send(frameType.data, 0, 1, message);
  assert.equal(await room(), 0, 'the window is used up');
  for (let each = 0; each < 16; each += 1) assert.equal((await call.receive())?.length, 0x3ffb);
  const last = call.receive();
  assert.equal(await room(), 256 * 1024);
  server.send(frameType.data, frameFlag.endStream, 1, message);
  assert.equal((await last)?.length, 0x3ffb);
  assert.equal(await call.receive(), null);
  assert.equal(call.status?.message, 'the server ended the call without a status');
});

test('a stream that a proxy ends amid a message is unavailable', async () => {
  const server = await RawServer.greeting();
  const call = server.client.call(method, [], 100);
  server.sendHeaders(1, ok);
  server.send(frameType.data, frameFlag.endStream, 1, Buffer.of(0, 0, 0, 0, 9, 1));
  assert.equal(await call.receive(), null);
  assert.equal(call.status?.code, 14);
  assert.equal(server.client.isDirect, false);
});

test('a server that does not read gets a bounded number of messages', async () => {
  const server = await RawServer.greeting(settingId.initialWindowSize, 0);
  const call = server.client.call(method, [], 1_000);
  for (let each = 0; each < 17; each += 1) call.send(Buffer.alloc(64 * 1024));
  assert.equal(call.status?.code, 8);
  const other = server.client.call(method, [], 1_000);
  for (let each = 0; each < 16_384; each += 1) other.send(Buffer.alloc(0));
  const codes = [other.status?.code];
  other.send(Buffer.alloc(0));
  codes.push(other.status?.code);
  assert.deepEqual(codes, [undefined, 8]);
});
