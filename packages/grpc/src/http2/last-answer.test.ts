import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import test from 'node:test';
import { Http2Connection, type ConnectionUser } from './http2-connection.ts';
import type { StreamUser } from './http2-stream.ts';

test('an answer waits for the end of the iteration only while other requests are open', async () => {
  let writes = 0;
  const duplex = new Duplex({
    read: () => undefined,
    write(_chunk, _encoding, done) {
      writes += 1;
      done();
    },
  });
  const nothing = (): void => undefined;
  const user: ConnectionUser = {
    settingsReceived: nothing,
    peerLeaves: nothing,
    streamClosed: nothing,
    drained: nothing,
    closed: nothing,
  };
  const connection = new Http2Connection(duplex, user, { takeRequest: nothing }, []);
  const streams = [1, 3].map((id) => {
    const stream = connection.newStream({} as StreamUser); // Nothing arrives for it.
    connection.accept(stream, id, true);
    return stream;
  });
  const seen: number[] = [];
  for (const stream of streams) {
    connection.respond(stream, [':status', '200'], true);
    await new Promise((resolve) => process.nextTick(resolve));
    seen.push(writes);
  }
  assert.deepEqual(seen, [0, 1]);
});
