import { existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Machine } from '@quorate/bench';
import type { Pause } from './fault-pause.ts';
import type { AvailabilitySettings, clusterSettings, LoadSettings } from './settings.ts';

export type Fault = 'kill' | 'pause';
export type Operation = 'put' | 'get';

/** One fault of one leader. */
export type Outage = Pause & {
  readonly system: string;
  readonly fault: Fault;
  /** The acknowledged writes of each interval, from `beforeMs` before the fault on. */
  readonly writes: readonly number[];
};

/** One load on one system. The latencies are null if no request succeeded. */
export type Point = {
  readonly system: string;
  readonly operation: Operation;
  readonly clients: number;
  readonly roundTripMs: number;
  readonly perSecond: number;
  readonly medianMs: number | null;
  readonly p99Ms: number | null;
  readonly succeeded: number;
  readonly failed: number;
};

/** Each measurement has its own origin, because `--only` replaces one and keeps the others. */
export type Origin = {
  /** Such as `2026-05-31`. */
  readonly date: string;
  readonly version: string;
  readonly machine: Machine;
  readonly cluster: typeof clusterSettings;
  readonly isQuick: boolean;
};

export type Measurement<Settings, Result> = Origin & {
  readonly settings: Settings;
  readonly results: readonly Result[];
};

export type PlotData = {
  readonly availability?: Measurement<AvailabilitySettings, Outage>;
  readonly speed?: Measurement<LoadSettings, Point>;
  readonly roundTrips?: Measurement<LoadSettings, Point>;
};

export type MeasurementName = keyof PlotData;

const dataFile = join(import.meta.dirname, '../../plots.json');

export async function readPlotData(): Promise<PlotData> {
  return existsSync(dataFile) ? (JSON.parse(await readFile(dataFile, 'utf8')) as PlotData) : {};
}

/** Writes each list of numbers on one line. */
export async function writePlotData(data: PlotData): Promise<void> {
  const text = JSON.stringify(data, null, 2).replaceAll(/\[[\d\s,.]+\]/g, (list) =>
    list.replaceAll(/\s/g, ''),
  );
  await writeFile(dataFile, `${text}\n`);
}
