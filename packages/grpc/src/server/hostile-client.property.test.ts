import assert from 'node:assert/strict';
import test from 'node:test';
import fc from 'fast-check';
import { frameFlag, frameType } from '../http2/protocol.ts';
import { frameMessage } from '../testing/frame-message.ts';
import { hostileFrames } from '../testing/hostile-frames.ts';
import { RawClient, requestBlock } from '../testing/raw-client.ts';

const numRuns = 300 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
const { endHeaders, endStream } = frameFlag;
const message = frameMessage(Buffer.from('question'));

/** Frames that would be right in the right place. */
const right = fc
  .tuple(fc.constantFrom(1, 3, 5, 7, 9), fc.constantFrom('/e', '/s'))
  .chain(([streamId, path]) =>
    fc.constantFrom(
      {
        type: frameType.headers,
        flags: endHeaders,
        streamId,
        payload: Buffer.from(requestBlock(path), 'hex'),
      },
      { type: frameType.data, flags: 0, streamId, payload: message },
      { type: frameType.data, flags: endStream, streamId, payload: message },
      { type: frameType.data, flags: 0, streamId, payload: message.subarray(0, 7) },
      { type: frameType.data, flags: endStream, streamId, payload: Buffer.alloc(0) },
      { type: frameType.resetStream, flags: 0, streamId, payload: Buffer.alloc(4) },
      { type: frameType.settings, flags: 0, streamId: 0, payload: Uint8Array.of(0, 4, 0, 0, 0, streamId) },
    ),
  );

test('whatever a client sends, its calls end, and nothing of them is left', async () => {
  const property = fc.asyncProperty(hostileFrames(right), async (bytes) => {
    const client = RawClient.greeting();
    client.memoryBytes = 0;
    client.write(bytes);
    for (let turn = 0; turn < 4; turn += 1) await new Promise(setImmediate);
    client.server.sweep();
    client.end();
    await client.until(() => client.isClosed);
    for (const call of client.calls) {
      assert.equal(call.isOver, true);
      await call.receive();
    }
    assert.equal(client.memoryBytes, 0);
  });
  await fc.assert(property, { numRuns });
});
