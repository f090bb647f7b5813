import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageLike } from '@quorate/protocol/testing';
import { toMemberId } from '@quorate/raft';
import fc from 'fast-check';
import { decodeAnswer, decodeCall, encodeCall } from './call-codec.ts';
import { encodeFrame, FrameReader, type FrameType, MalformedFrame } from './frame.ts';
import { decodeInquiry } from './inquiry.ts';
import { decodeBatch } from './message-codec.ts';

const numRuns = 2_000 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
const one = toMemberId(1n);
const other = toMemberId(2n);

/** What a member does with the payload of each type of frame that it may get from an unauthenticated caller or a peer. */
const readers: Readonly<Partial<Record<FrameType, (payload: Uint8Array) => unknown>>> = {
  batch: (payload) => decodeBatch(payload, one, other),
  call: decodeCall,
  answer: decodeAnswer,
  inquiry: decodeInquiry,
};

test('whatever a peer sends in a frame, it makes sense or the frame is malformed', () => {
  const payload = fc.oneof(messageLike, fc.uint8Array({ maxLength: 60 }));
  const property = fc.property(fc.constantFrom(...Object.values(readers)), payload, (read, bytes) => {
    try {
      read(bytes);
    } catch (error) {
      assert.ok(error instanceof MalformedFrame, String(error));
    }
  });
  fc.assert(property, { numRuns });
});

test('whatever bytes come, they are frames or malformed', () => {
  const whole = encodeFrame('call', encodeCall(1, { type: 'ping' }));
  const bytes = fc.oneof(
    fc.uint8Array({ maxLength: 60 }).map((piece) => Buffer.from(piece)),
    fc.constant(whole),
    fc.tuple(fc.nat(whole.length - 1), fc.nat(255)).map(([place, value]) => {
      const damaged = Buffer.from(whole);
      damaged[place] = value;
      return damaged;
    }),
  );
  const property = fc.property(
    fc.array(bytes, { maxLength: 5 }),
    fc.integer({ min: 1, max: 30 }),
    (parts, size) => {
      const reader = new FrameReader();
      const all = Buffer.concat(parts);
      try {
        for (let at = 0; at < all.length; at += size) {
          reader.push(all.subarray(at, at + size), (frame) => assert.ok(frame.payload.length <= all.length));
        }
      } catch (error) {
        assert.ok(error instanceof MalformedFrame, String(error));
      }
    },
  );
  fc.assert(property, { numRuns });
});
