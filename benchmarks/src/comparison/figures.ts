/** One line of the comparison. */
export type Figure = {
  readonly unit: string;
  /** The median of the rounds for each system. Null if the operating system does not tell. */
  readonly values: readonly (number | null)[];
  /** The first system's value divided by the second's. Null if there is only one, or a value is unknown. */
  readonly ratio: number | null;
  /** The lowest and the highest ratio of a round. Null if there is no ratio, or only one round. */
  readonly ratioRange: readonly [number, number] | null;
};

/** `rounds` has the value of each system in each round. */
export function compare(unit: string, rounds: readonly (readonly (number | null)[])[]): Figure {
  const values = (rounds[0] ?? []).map((_, system) => median(rounds.map((round) => round[system] ?? null)));
  const ratios = rounds.map(quotient).filter((ratio) => ratio !== null);
  const ratio = quotient(values);
  return {
    unit,
    values,
    ratio,
    ratioRange: ratio === null || ratios.length < 2 ? null : [Math.min(...ratios), Math.max(...ratios)],
  };
}

function quotient([first = null, second = null]: readonly (number | null)[]): number | null {
  return first === null || second === null || second === 0 ? null : first / second;
}

/** Null if one of the values is. */
export function median(values: readonly (number | null)[]): number | null {
  const sorted = values.filter((value) => value !== null).sort((a, b) => a - b);
  if (sorted.length < values.length) return null;
  const [low, high] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  return low === undefined || high === undefined ? null : (low + high) / 2;
}
