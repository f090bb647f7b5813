import fc from 'fast-check';

export { BinaryReader } from '../wire/binary-reader.ts';
export { BinaryWriter } from '../wire/binary-writer.ts';

/** Bytes with the form of a message: fields with any number and type, in one another. Some are those of a real one. */
export const messageLike: fc.Arbitrary<Buffer> = fc.letrec<{ message: Buffer; field: Buffer }>((tie) => ({
  message: fc.array(tie('field'), { maxLength: 6 }).map((fields) => Buffer.concat(fields)),
  field: fc
    .tuple(
      fc.integer({ min: 0, max: 22 }),
      fc.oneof(
        { depthSize: 'small', withCrossShrink: true },
        fc.record({ type: fc.constant(0), content: fc.uint8Array({ minLength: 1, maxLength: 11 }) }),
        fc.record({ type: fc.constant(2), content: fc.uint8Array({ maxLength: 20 }) }),
        fc.record({ type: fc.constantFrom(1, 3, 4, 5, 6), content: fc.uint8Array({ maxLength: 9 }) }),
        fc.record({ type: fc.constant(2), content: tie('message') }),
      ),
    )
    .map(([number, { type, content }]) => {
      const head = type === 2 ? [number * 8 + type, content.length] : [number * 8 + type];
      return Buffer.concat([Buffer.from(head), content]);
    }),
})).message;
export { anyCharacter } from './any-character.ts';
