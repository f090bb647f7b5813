import type { Load } from './loads.ts';
import type { Measurement } from './measurement.ts';

/** One line of the comparison. */
export type Figure = {
  /** What was measured, such as `puts at the leader`. */
  readonly subject: string;
  readonly unit: string;
  /** The median of the rounds for each system. Null if the operating system does not tell. */
  readonly values: readonly (number | null)[];
  /** The first system's value divided by the second's. Null if there is only one, or a value is unknown. */
  readonly ratio: number | null;
  /** The lowest and the highest ratio of a round. Null if there is no ratio, or only one round. */
  readonly ratioRange: readonly [number, number] | null;
};

/** `rounds` has what each system has shown in each round. */
export function compareLoad(load: Load, rounds: readonly (readonly Measurement[])[]): Figure[] {
  const figure = (unit: string, value: (measurement: Measurement) => number | null): Figure =>
    compare(
      load.name,
      unit,
      rounds.map((systems) => systems.map(value)),
    );
  return [
    load.rate === undefined
      ? figure('requests/s', ({ requestsPerSecond }) => requestsPerSecond)
      : figure('median ms', ({ p50Us }) => p50Us / 1000),
    figure('p99 ms', ({ p99Us }) => p99Us / 1000),
    figure('CPU us/request', ({ cpuUsPerRequest }) => cpuUsPerRequest),
  ];
}

/** `rounds` has the value of each system in each round. */
export function compare(
  subject: string,
  unit: string,
  rounds: readonly (readonly (number | null)[])[],
): Figure {
  const values = (rounds[0] ?? []).map((_, system) => median(rounds.map((round) => round[system] ?? null)));
  const ratios = rounds.map(quotient).filter((ratio) => ratio !== null);
  const ratio = quotient(values);
  return {
    subject,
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
function median(values: readonly (number | null)[]): number | null {
  const sorted = values.filter((value) => value !== null).sort((a, b) => a - b);
  if (sorted.length < values.length) return null;
  const [low, high] = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  return low === undefined || high === undefined ? null : (low + high) / 2;
}
