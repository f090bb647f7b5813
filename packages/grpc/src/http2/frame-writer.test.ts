import assert from 'node:assert/strict';
import { Duplex } from 'node:stream';
import test from 'node:test';
import { FrameWriter } from './frame-writer.ts';

/** A stream that records what is written to it, and confirms it or not. */
function recorder(isReading: boolean): { stream: Duplex; written: Buffer[] } {
  const written: Buffer[] = [];
  const stream = new Duplex({
    write(chunk: Buffer, _encoding, done) {
      written.push(chunk);
      if (isReading) done();
    },
  });
  return { stream, written };
}

test('the frames of one iteration leave in one piece', async () => {
  const { stream, written } = recorder(true);
  const writer = new FrameWriter(stream);
  writer.settingsAck();
  await Promise.resolve();
  writer.windowUpdate(1, 2);
  await new Promise<void>((resolve) => process.nextTick(resolve));
  writer.data(3, Buffer.from('abc'), 1, 2, true);
  assert.equal(written.length, 0);
  await new Promise(setImmediate);
  assert.deepEqual(
    written.map((each) => each.toString('hex')),
    [['000000040100000000', '00000408000000000100000002', '00000100010000000362'].join('')],
  );
});

test('a long message, and the end of one, do not wait for the end of the iteration', async () => {
  const { stream, written } = recorder(true);
  const writer = new FrameWriter(stream);
  const nextTick = (): Promise<void> => new Promise((resolve) => process.nextTick(resolve));
  writer.message(1, Buffer.alloc(600), false, false);
  writer.message(3, Buffer.alloc(1), false, false);
  await nextTick();
  writer.data(1, Buffer.alloc(20_000), 19_990, 20_000, false);
  await nextTick();
  assert.deepEqual(
    written.map(({ length }) => length),
    [14 + 600 + 14 + 1, 9 + 10],
  );
});

test('frames that are written later do not change those that still wait for the network', async () => {
  const { stream, written } = recorder(false);
  const writer = new FrameWriter(stream);
  for (let each = 0; each < 20; each += 1) writer.data(1, Buffer.alloc(4_000, each), 0, 4_000, false);
  await new Promise(setImmediate);
  const [first] = written;
  const frames = (first?.length ?? 0) / 4_009;
  assert.equal(frames, 8);
  for (let each = 0; each < frames; each += 1) assert.equal(first?.[each * 4_009 + 9], each);
  assert.equal(writer.isFull, true);
});

test('long data leaves in its place among other frames, together with more of it, and is not copied', async () => {
  const { stream, written } = recorder(true);
  const writer = new FrameWriter(stream);
  const data = Buffer.alloc(15_000, 7);
  writer.settingsAck();
  writer.together(() => {
    writer.data(1, data, 0, 10_000, false);
    writer.data(1, data, 10_000, 15_000, true);
    assert.equal(written.length, 0);
  });
  writer.windowUpdate(1, 2);
  await new Promise(setImmediate);
  assert.equal(written[1]?.buffer, data.buffer);
  const expected = [
    Buffer.from('000000040100000000002710000000000001', 'hex'),
    data.subarray(0, 10_000),
    Buffer.from('001388000100000001', 'hex'),
    data.subarray(10_000),
    Buffer.from('00000408000000000100000002', 'hex'),
  ];
  assert.deepEqual(Buffer.concat(written), Buffer.concat(expected));
});

test('long data and the head of its frame take one system call', () => {
  const calls: number[] = [];
  const stream = new Duplex({
    writev(chunks, done) {
      calls.push(chunks.length);
      done();
    },
  });
  new FrameWriter(stream).data(1, Buffer.alloc(10_000), 0, 10_000, true);
  assert.deepEqual(calls, [2]);
});

test('a peer that does not read gets a bounded number of answers', async () => {
  const { stream } = recorder(false);
  const writer = new FrameWriter(stream);
  const answer = async (): Promise<void> => {
    for (let turn = 0; turn < 1_000; turn += 1) {
      for (let each = 0; each < 1_000; each += 1) writer.ping(Buffer.alloc(8), true);
      await new Promise(setImmediate);
    }
  };
  await assert.rejects(answer(), { code: 11 });
  assert.ok(stream.writableLength < 2 * 1024 * 1024);
});
