import fc from 'fast-check';
import { frameBytes } from './raw-peer.ts';

type SentFrame = {
  readonly type: number;
  readonly flags: number;
  readonly streamId: number;
  readonly payload: Uint8Array;
};

/** Frames of every type, for streams that there are and others. */
const anyFrame: fc.Arbitrary<SentFrame> = fc.record({
  type: fc.integer({ min: 0, max: 10 }),
  flags: fc.oneof(fc.constantFrom(0, 1, 4, 5), fc.integer({ min: 0, max: 255 })),
  streamId: fc.constantFrom(0, 1, 2, 3, 5, 7),
  payload: fc.oneof(
    fc.uint8Array({ maxLength: 20 }),
    fc.constantFrom(4, 5, 6, 8).map((length) => new Uint8Array(length)),
  ),
});

/** Bytes that are changed on their way: where, by its part of the whole, and to what. */
const changes = fc.array(
  fc.tuple(fc.double({ min: 0, max: 0.999, noNaN: true }), fc.integer({ min: 0, max: 255 })),
  { maxLength: 3 },
);

/** What a hostile peer sends: any frames, others that would be right in the right place, and damage to all of them. */
export function hostileFrames(right: fc.Arbitrary<SentFrame>): fc.Arbitrary<Buffer> {
  return fc
    .tuple(fc.array(fc.oneof(anyFrame, right), { maxLength: 30 }), changes)
    .map(([frames, changed]) => {
      const bytes = Buffer.concat(
        frames.map(({ type, flags, streamId, payload }) => frameBytes(type, flags, streamId, payload)),
      );
      for (const [index, value] of changed) bytes[Math.floor(index * bytes.length)] = value;
      return bytes;
    });
}
