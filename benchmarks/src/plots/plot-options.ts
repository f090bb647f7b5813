import { choice, readFlags } from '../options.ts';
import type { MeasurementName } from './plot-data.ts';

export const usage = `Usage: npm run bench -- plots [options]

Measures Quorate and etcd in about seven minutes. Needs Go, which builds the etcd of benchmarks/go/go.mod.
Replaces the data in benchmarks/plots.json and the pictures in docs/images. An interrupted run changes neither.

Options:
  --only <list>  some of availability, throughput, latency and round-trips, separated by commas;
                 throughput and latency are one measurement, so either name selects both
  --quick        fewer and shorter measurements, to try the command in one or two minutes
  --draw         draw from the stored data, without measuring
  --help`;

const measurementOf = {
  availability: 'availability',
  throughput: 'speed',
  latency: 'speed',
  'round-trips': 'roundTrips',
} as const satisfies Record<string, MeasurementName>;

const pictureNames = Object.keys(measurementOf) as (keyof typeof measurementOf)[];

export type PlotOptions = {
  readonly only: ReadonlySet<MeasurementName>;
  readonly isQuick: boolean;
  readonly isDrawOnly: boolean;
  readonly isHelp: boolean;
};

/** Throws a UsageError for an unknown flag or picture. */
export function readPlotOptions(args: readonly string[]): PlotOptions {
  const { only, quick, draw, help } = readFlags(args, {
    only: { type: 'string', default: pictureNames.join(',') },
    quick: { type: 'boolean', default: false },
    draw: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  });
  const names = only.split(',').map((name) => measurementOf[choice('only', name, pictureNames)]);
  return { only: new Set(names), isQuick: quick, isDrawOnly: draw, isHelp: help };
}
