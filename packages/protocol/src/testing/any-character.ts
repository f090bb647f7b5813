import fc from 'fast-check';

const codePoint = fc.oneof(fc.integer({ min: 0, max: 0xd7ff }), fc.integer({ min: 0xe000, max: 0x10_ffff }));

/**
 * Any character, as the `unit` of `fc.string`. With the unit 'binary', fast-check first builds a table of all million
 * characters, which takes two seconds. It needs the way back to the number to mix in texts such as `__proto__`.
 */
export const anyCharacter: fc.Arbitrary<string> = codePoint.map(
  (number) => String.fromCodePoint(number),
  (character) => {
    const number = typeof character === 'string' ? character.codePointAt(0) : undefined;
    if (number === undefined || String.fromCodePoint(number) !== character)
      throw new Error('not one character');
    return number;
  },
);
