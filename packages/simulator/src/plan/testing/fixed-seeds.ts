/** The seeds that CI runs at full length: a row, and some with rare combinations. draw-plan.test.ts says what they must draw. */
export const fixedSeeds: readonly number[] = [
  ...Array.from({ length: 30 }, (_, at) => 1_000_002 + at),
  213,
  1_000_047,
  1_000_095,
  1_000_119,
  1_000_130,
  1_000_150,
  1_000_151,
  1_000_174,
  1_000_244,
  1_000_278,
  1_000_442,
  1_000_538,
  1_000_582,
  1_000_903,
];
