import assert from 'node:assert/strict';
import test from 'node:test';
import fc from 'fast-check';
import { frameFlag, frameType } from '../http2/protocol.ts';
import { hostileFrames } from '../testing/hostile-frames.ts';
import { RawServer } from '../testing/raw-server.ts';

const numRuns = 300 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
const ok = Buffer.from('88', 'hex');
const done = Buffer.from('000b677270632d7374617475730130', 'hex');
const { endHeaders, endStream } = frameFlag;

/** Frames that would be right in the right place. */
const right = fc
  .constantFrom(1, 3, 5)
  .chain((streamId) =>
    fc.constantFrom(
      { type: frameType.headers, flags: endHeaders, streamId, payload: ok },
      { type: frameType.data, flags: 0, streamId, payload: Uint8Array.of(0, 0, 0, 0, 1, 7) },
      { type: frameType.data, flags: 0, streamId, payload: Uint8Array.of(0, 0, 0, 0) },
      { type: frameType.headers, flags: endHeaders | endStream, streamId, payload: done },
      { type: frameType.settings, flags: 0, streamId: 0, payload: Uint8Array.of(0, 4, 0, 0, 0, streamId) },
    ),
  );

test('whatever a server sends, every call ends, and the process goes on', async () => {
  const property = fc.asyncProperty(hostileFrames(right), async (bytes) => {
    const server = await RawServer.greeting();
    const unary = server.client.call('/a.Service/Method', [], 1_000).ask(Buffer.alloc(30_000));
    const stream = server.client.call('/a.Service/Stream', [], 1_000);
    stream.send(Buffer.alloc(60_000));
    const idle = server.client.call('/a.Service/Idle', [], 1_000);
    server.write(bytes);
    const ended = (async () => {
      while ((await stream.receive()) !== null);
    })();
    for (let turn = 0; turn < 4; turn += 1) await new Promise(setImmediate);
    server.end();
    await Promise.all([unary, ended]);
    await server.until(() => server.told.includes('closed'));
    assert.notEqual(stream.status, null);
    assert.notEqual(idle.status, null);
    assert.equal(server.told.filter((each) => each === 'closed').length, 1);
  });
  await fc.assert(property, { numRuns });
});
