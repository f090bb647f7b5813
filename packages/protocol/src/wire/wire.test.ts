import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { anyCharacter } from '../testing/any-character.ts';
import { BinaryReader } from './binary-reader.ts';
import { BinaryWriter } from './binary-writer.ts';
import { WireError } from './wire-error.ts';

function encoded(write: (writer: BinaryWriter) => BinaryWriter): Uint8Array {
  return write(new BinaryWriter()).finish();
}

test('reading returns the written values', () => {
  fc.assert(
    fc.property(
      fc.bigInt({ min: 0n, max: (1n << 64n) - 1n }),
      fc.bigInt({ min: -(1n << 63n), max: (1n << 63n) - 1n }),
      fc.maxSafeInteger(),
      fc.maxSafeNat(),
      fc.integer(),
      fc.string({ unit: anyCharacter }),
      fc.uint8Array({ maxLength: 300 }),
      fc.boolean(),
      (uint64, int64, integer, natural, int32, text, data, flag) => {
        const written = encoded((writer) =>
          writer
            .uint64(uint64)
            .int64(int64)
            .int64(integer)
            .uint64(natural)
            .int32(int32)
            .string(text)
            .bytes(data)
            .bool(flag)
            .fixed64(uint64),
        );
        const reader = new BinaryReader(written);
        assert.equal(reader.uint64(), uint64);
        assert.equal(reader.int64(), int64);
        assert.equal(reader.int64Number(), integer);
        assert.equal(reader.uint64Number(), natural);
        assert.equal(reader.int32(), int32);
        assert.equal(reader.string(), text.toWellFormed());
        assert.deepEqual(reader.bytes(), data);
        assert.equal(reader.bool(), flag);
        assert.equal(reader.fixed64(), uint64);
        assert.equal(reader.pos, written.length);
      },
    ),
  );
});

test('numbers and bigints have the same encoding', () => {
  fc.assert(
    fc.property(fc.maxSafeInteger(), (integer) => {
      assert.deepEqual(
        encoded((writer) => writer.int64(integer)),
        encoded((writer) => writer.int64(BigInt(integer))),
      );
      const natural = Math.abs(integer);
      assert.deepEqual(
        encoded((writer) => writer.uint64(natural)),
        encoded((writer) => writer.uint64(BigInt(natural))),
      );
    }),
  );
});

test('reading any bytes succeeds or throws a WireError', () => {
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (input) => {
      const reader = new BinaryReader(input);
      try {
        while (reader.pos < input.length) reader.skip(reader.uint32());
      } catch (error) {
        assert.ok(error instanceof WireError);
      }
      assert.ok(reader.pos <= input.length);
    }),
  );
});

test('nested messages may have any length', () => {
  for (const length of [0, 1, 127, 128, 129, 16_383, 16_384, 2_097_152]) {
    const data = new Uint8Array(length).fill(7);
    const written = encoded((writer) => writer.fork().fork().bytes(data).join().join().bool(true));
    const reader = new BinaryReader(written);
    const outer = reader.uint32() + reader.pos;
    const inner = reader.uint32() + reader.pos;
    assert.equal(inner, outer);
    assert.deepEqual(reader.bytes(), data);
    assert.equal(reader.pos, outer);
    assert.equal(reader.bool(), true);
  }
});

test('writers that are used at the same time do not disturb each other', () => {
  const first = new BinaryWriter().uint32(1);
  const second = new BinaryWriter().uint32(2);
  const third = new BinaryWriter().uint32(3);
  assert.deepEqual(second.finish(), Uint8Array.of(2));
  assert.deepEqual(new BinaryWriter().uint32(4).finish(), Uint8Array.of(4));
  assert.deepEqual(third.finish(), Uint8Array.of(3));
  assert.deepEqual(first.finish(), Uint8Array.of(1));
});

test('a finished message does not change while others are written', () => {
  const finished = encoded((writer) => writer.string('first'));
  encoded((writer) => writer.string('second'));
  assert.deepEqual(new BinaryReader(finished).string(), 'first');
});

test('32-bit values are checked', () => {
  assert.throws(() => new BinaryWriter().uint32(-1), WireError);
  assert.throws(() => new BinaryWriter().uint32(2 ** 32), WireError);
  assert.throws(() => new BinaryWriter().int32(2 ** 31), WireError);
  assert.throws(() => new BinaryWriter().int32(0.5), WireError);
});

/** Writes messages until so many bytes are left of the buffer that small ones share. */
function leaveRoom(bytes: number): void {
  for (;;) {
    const last = new BinaryWriter().bool(true).finish();
    const left = last.buffer.byteLength - last.byteOffset - last.length;
    if (left === bytes) return;
    const filler = new BinaryWriter();
    // The next look at the room takes a byte.
    const fillerBytes = left > bytes ? Math.min(left - bytes - 1, 4_000) : left + 1;
    for (let each = 0; each < fillerBytes; each += 1) filler.bool(true);
    filler.finish();
  }
}

test('nested messages are right wherever they lie in the buffer that messages share', () => {
  const nested = (): Uint8Array => {
    const writer = new BinaryWriter().uint32(10).fork().uint32(18).fork().bytes(new Uint8Array(200).fill(7));
    // Such a field makes no more room than it takes.
    for (let each = 0; each < 5; each += 1) writer.bool(true);
    return writer.join().join().finish();
  };
  const expected = nested().slice();
  for (let room = 0; room < 230; room += 1) {
    leaveRoom(room);
    assert.deepEqual(nested().slice(), expected, `with ${room} bytes of room`);
  }
});

test('the length of a nested message is right, however long the one before it was', () => {
  const sizes = [0, 1, 123, 125, 126, 200, 16_380, 16_390, 3_000_000];
  for (const [before, size] of sizes.flatMap((one) => sizes.map((other) => [one, other] as const))) {
    const writer = new BinaryWriter();
    for (const each of [before, size]) writer.uint32(10).fork().bytes(new Uint8Array(each).fill(7)).join();
    const reader = new BinaryReader(writer.finish());
    for (const each of [before, size]) {
      assert.equal(reader.uint32(), 10);
      const end = reader.enter(reader.uint32());
      assert.deepEqual(reader.bytes(), new Uint8Array(each).fill(7), `${each} bytes after ${before}`);
      reader.leave(end);
    }
  }
});

test('a page of 500 objects of 4 KiB needs no memory but its own, after the first', (t) => {
  const value = new Uint8Array(4200);
  const encode = () => {
    const writer = new BinaryWriter();
    for (let count = 0; count < 500; count += 1) writer.bytes(value);
    return writer.finish();
  };
  encode();
  const { mock } = t.mock.method(globalThis, 'ArrayBuffer');
  const page = encode();
  const grownBytes = mock.calls.reduce((sum, call) => sum + call.arguments[0], 0);
  assert.equal(page.buffer.byteLength, 500 * 4202);
  assert(grownBytes <= 64 * 1024, `${grownBytes} bytes were left as garbage`);
});
