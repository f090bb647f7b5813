import assert from 'node:assert/strict';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { errorCode, frameFlag, frameType, settingId } from '../http2/protocol.ts';
import { RawClient } from '../testing/raw-client.ts';
import type { HttpExchange } from './http-exchange.ts';

const memoryBytes = 256 * 1024;

/** A `POST /` of a client that has no room for any response. */
async function begin(moreHeaders = ''): Promise<{ client: RawClient; exchange: HttpExchange }> {
  const { promise, resolve } = Promise.withResolvers<HttpExchange>();
  const client = new RawClient({ serveHttp: resolve });
  client.memoryBytes = memoryBytes;
  client.greet(settingId.initialWindowSize, 0);
  client.sendHeaders(1, `838684${moreHeaders}`);
  return { client, exchange: await promise };
}

test('a body takes memory, and its client gets no more room, until it is read', async () => {
  const { client, exchange } = await begin();
  const grants = (): number =>
    client.received(frameType.windowUpdate).filter(({ streamId }) => streamId === 1).length;
  for (let count = 0; count < 10; count += 1) client.send(frameType.data, 0, 1, Buffer.alloc(16_000));
  await client.read();
  assert.deepEqual([grants(), client.memoryBytes], [0, 64 * 1024]);
  const body = buffer(exchange.body);
  await client.until(() => grants() === 1);
  client.send(frameType.data, frameFlag.endStream, 1, Buffer.alloc(1));
  assert.equal((await body).length, 160_001);
  assert.equal(client.memoryBytes, memoryBytes);
});

test('a body in tiny pieces cannot take more than the share of memory', async () => {
  const { client, exchange } = await begin();
  for (let count = 0; count < 1_200; count += 1) client.send(frameType.data, 0, 1, Buffer.alloc(1));
  assert.equal(await exchange.whenClosed, false);
  assert.equal(client.memoryBytes, memoryBytes);
});

test('a body that is shorter than announced never ends well', async () => {
  const { client, exchange } = await begin('0f0d0139');
  client.send(frameType.data, frameFlag.endStream, 1, Buffer.alloc(8));
  await assert.rejects(buffer(exchange.body));
  assert.equal(await client.goAwayCode(), errorCode.protocolError);
});

test('an unread response is dropped: at once without memory, and otherwise after some sweeps', async () => {
  for (const [bytes, isReserved, expected] of [
    [100_000, false, 7],
    [300_000, false, 0],
    [300_000, true, 7],
  ] as const) {
    const { client, exchange } = await begin();
    exchange.respond([':status', '200']);
    const sent = exchange.send(Buffer.alloc(bytes), { isLast: true, isReserved });
    let sweeps = 0;
    for (; !exchange.isClosed; sweeps += 1) {
      await client.read();
      client.server.sweep();
    }
    await sent;
    assert.deepEqual([sweeps, client.memoryBytes, client.isClosed], [expected, memoryBytes, false]);
  }
});

test('an early response waits for the end of an upload, or for the next sweep', async () => {
  for (const isFinished of [true, false]) {
    const { client, exchange } = await begin('0f0d0139');
    exchange.respond([':status', '404']);
    const sent = exchange.send(Buffer.alloc(0), { isLast: true, isReserved: false });
    if (isFinished) client.send(frameType.data, frameFlag.endStream, 1, Buffer.alloc(9));
    else client.server.sweep();
    await sent;
    await client.read();
    assert.equal(await exchange.whenClosed, true);
    assert.equal(client.received(frameType.resetStream).length, isFinished ? 0 : 1);
  }
});
