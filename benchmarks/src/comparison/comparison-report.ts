import { describeMachine } from '@quorate/bench';
import { table } from '../table.ts';
import type { ComparisonOptions } from './comparison-options.ts';
import type { Figure } from './figures.ts';
import type { Measurement } from './measurement.ts';

/** The result of a run. */
export type Comparison = {
  /** The names of the systems, Quorate first. Everything else is in the same order. */
  readonly systems: readonly string[];
  readonly figures: readonly Figure[];
  /** What each system has shown in each round, by load. */
  readonly rounds: Readonly<Record<string, readonly (readonly Measurement[])[]>>;
};

export function formatComparisonJson(options: ComparisonOptions, comparison: Comparison): string {
  return JSON.stringify({ machine: describeMachine(), options, ...comparison }, null, 2);
}

/** One table, with a line for each figure. */
export function formatComparison(options: ComparisonOptions, comparison: Comparison): string {
  const { cores, cpu, node } = describeMachine();
  const { members, connections, inFlight, valueSizeBytes, durationSeconds, rounds } = options;
  const rows = comparison.figures.map(({ subject, unit, values, ratio, ratioRange }, index) => [
    subject === comparison.figures[index - 1]?.subject ? '' : subject,
    unit,
    ...values.map(formatValue),
    ...(values.length < 2 ? [] : [formatRatio(ratio), ratioRange?.map(formatRatio).join(' - ') ?? '']),
  ]);
  const ratioHeader = comparison.systems.length < 2 ? [] : ['ratio', 'in the rounds'];
  return [
    `${cores} x ${cpu}, Node.js ${node}; the load and ${members} members of each system on this machine`,
    `${inFlight} requests in flight on ${connections} connections, values of ${valueSizeBytes} bytes, median of ${rounds} x ${durationSeconds} s`,
    '',
    table(['load', 'figure', ...comparison.systems, ...ratioHeader], rows),
    ...failures(comparison),
  ].join('\n');
}

function formatValue(value: number | null): string {
  if (value === null) return 'unknown';
  return value.toLocaleString('en', { maximumFractionDigits: value < 10 ? 2 : Number(value < 100) });
}

function formatRatio(ratio: number | null): string {
  return ratio === null ? '' : ratio.toFixed(2);
}

/** A line for each system and load with failed requests. */
function failures({ systems, rounds }: Comparison): string[] {
  return Object.entries(rounds).flatMap(([load, measured]) =>
    systems.flatMap((system, index) => {
      const failed = measured
        .map((round) => round[index])
        .filter((each) => each !== undefined && each.errors > 0);
      const count = failed.reduce((sum, each) => sum + (each?.errors ?? 0), 0);
      return count === 0
        ? []
        : [`${system}, ${load}: ${count} requests failed, such as: ${failed[0]?.error}`];
    }),
  );
}
