import { writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { type Axis, type Figure, labelOf, type Line, type Panel, renderFigure } from './figure.ts';
import type { Fault, Measurement, MeasurementName, Operation, Outage, PlotData, Point } from './plot-data.ts';
import type { AvailabilitySettings, LoadSettings } from './settings.ts';

type Points = Measurement<LoadSettings, Point>;

export const imageDirectory = join(import.meta.dirname, '../../../docs/images');

/** Twice the rate of the writer. An axis up to the peak after a pause would flatten the rest. */
const writesPerSecondMax = 200;

const faultTitles: Readonly<Record<Fault, string>> = { kill: 'Leader killed', pause: 'Leader hangs' };
const operationTitles: Readonly<Record<Operation, string>> = { put: 'Puts', get: 'Linearizable gets' };

/** The SVG text of the pictures of these measurements, by file name. Throws if the data lacks one of them. */
export function drawPictures(data: PlotData, only: ReadonlySet<MeasurementName>): Map<string, string> {
  const missing = [...only].find((name) => data[name] === undefined);
  if (missing !== undefined) throw new Error(`the stored data has no "${missing}". Run without --draw`);
  const { availability, speed, roundTrips } = data;
  const pictures = new Map<string, string>();
  if (only.has('availability') && availability !== undefined) {
    pictures.set('availability.svg', renderFigure(availabilityFigure(availability)));
  }
  if (only.has('speed') && speed !== undefined) {
    pictures.set('throughput.svg', renderFigure(throughputFigure(speed)));
    pictures.set('latency.svg', renderFigure(latencyFigure(speed)));
  }
  if (only.has('roundTrips') && roundTrips !== undefined) {
    pictures.set('round-trips.svg', renderFigure(roundTripsFigure(roundTrips)));
  }
  return pictures;
}

/** Resolves to the paths of the files, relative to the working directory. */
export function writePictures(pictures: ReadonlyMap<string, string>): Promise<string[]> {
  return Promise.all(
    [...pictures].map(async ([name, svg]) => {
      await writeFile(join(imageDirectory, name), svg);
      return relative('.', join(imageDirectory, name));
    }),
  );
}

function availabilityFigure(measurement: Measurement<AvailabilitySettings, Outage>): Figure {
  const { beforeMs, afterMs, intervalMs, rounds } = measurement.settings;
  const panelOf = (system: string, fault: Fault): Panel[] => {
    const outages = measurement.results
      .filter((outage) => outage.system === system && outage.fault === fault)
      .toSorted((one, other) => one.pauseMs - other.pauseMs);
    const median = outages[outages.length >> 1];
    if (median === undefined) return [];
    // The last value is repeated at the end of its interval, so that its step is drawn.
    const points = [...median.writes, ...median.writes.slice(-1)].map(
      (count, index) => [(index * intervalMs - beforeMs) / 1000, (count * 1000) / intervalMs] as const,
    );
    const pause = `${median.isOpen ? 'over ' : ''}${median.pauseMs.toLocaleString('en-US')} ms`;
    return [
      {
        title: `${faultTitles[fault]}: writes pause for ${pause}`,
        x: { name: 'time since the fault (s)', min: -beforeMs / 1000, max: afterMs / 1000 },
        y: { name: 'writes per second', min: 0, max: writesPerSecondMax },
        lines: [{ system, points }],
        pauseEnd: median.pauseMs / 1000,
      },
    ];
  };
  return {
    title: 'Successful writes while the leader of a cluster of servers fails',
    rows: systemsOf(measurement.results).map((system) => [
      ...panelOf(system, 'kill'),
      ...panelOf(system, 'pause'),
    ]),
    panelHeight: 210,
    notes: [
      `${measurement.cluster.members} members. A write begins every 10 ms, and answers are counted every ${intervalMs} ms. ` +
        (rounds === 1 ? 'One round.' : `Of ${rounds} rounds, that with the median pause.`),
      'The red band is the pause: from the fault until a write that began after the fault succeeds.',
      `Writes that waited for the new leader are answered together. Such peaks are cut off at ${writesPerSecondMax}.`,
      'The members are servers. Embedded members wait longer before they replace a leader that hangs.',
    ],
    origin: measurement,
  };
}

function throughputFigure(speed: Points): Figure {
  return {
    title: 'Throughput by the number of clients',
    rows: [clientPanels(speed, 'perSecond', 'requests per second (log scale)', '')],
    panelHeight: 340,
    notes: notesOf(speed),
    origin: speed,
  };
}

function latencyFigure(speed: Points): Figure {
  return {
    title: 'Latency by the number of clients',
    rows: [
      clientPanels(speed, 'medianMs', 'latency (ms, log scale)', ', median'),
      clientPanels(speed, 'p99Ms', 'latency (ms, log scale)', ', 99th percentile'),
    ],
    panelHeight: 280,
    notes: notesOf(speed),
    origin: speed,
  };
}

function roundTripsFigure(roundTrips: Points): Figure {
  const panel: Panel = {
    title: 'One client',
    x: { name: 'round trip between any two members, and between client and member (ms)', min: 0 },
    y: { name: 'median latency of a put (ms)', min: 0 },
    lines: linesOf(roundTrips.results, (point) => [point.roundTripMs, point.medianMs]),
  };
  return {
    title: "A put's latency by the network's round trip",
    rows: [[panel]],
    panelHeight: 340,
    notes: notesOf(roundTrips),
    origin: roundTrips,
  };
}

/** A panel for puts and one for gets, with the same scales. */
function clientPanels(
  { results, settings }: Points,
  field: 'perSecond' | 'medianMs' | 'p99Ms',
  name: string,
  titleSuffix: string,
): Panel[] {
  // A logarithmic axis has no place for 0.
  const valueOf = (point: Point): number | null => (point[field] === 0 ? null : point[field]);
  const exponents = results.flatMap((point) => valueOf(point) ?? []).map((value) => Math.log10(value));
  const min = Number(`1e${Math.floor(Math.min(...exponents))}`);
  const max = Number(`1e${Math.ceil(Math.max(...exponents))}`);
  const x: Axis = { name: 'concurrent clients', logBase: 4, min: 1, max: Math.max(...settings.clients) };
  return (['put', 'get'] as const).map((operation) => ({
    title: `${operationTitles[operation]}${titleSuffix}`,
    x,
    y: { name, logBase: 10, min, max },
    lines: linesOf(
      results.filter((point) => point.operation === operation),
      (point) => [point.clients, valueOf(point)],
    ),
  }));
}

function linesOf(points: readonly Point[], positionOf: (point: Point) => Line['points'][number]): Line[] {
  return systemsOf(points).map((system) => ({
    system,
    points: points.filter((point) => point.system === system).map(positionOf),
  }));
}

function systemsOf(results: readonly { readonly system: string }[]): string[] {
  return [...new Set(results.map(({ system }) => system))];
}

/** The load, and what no line shows: failed requests, and points without any answer. */
function notesOf({ cluster, settings, results }: Points): string[] {
  const { valueSizeBytes, durationMs, warmUpMs } = settings;
  const failures = systemsOf(results).flatMap((system) => {
    const failed = results.reduce((sum, point) => sum + (point.system === system ? point.failed : 0), 0);
    return failed === 0 ? [] : [`${failed} of ${labelOf(system)}`];
  });
  const unanswered = systemsOf(results.filter(({ succeeded }) => succeeded === 0)).map(labelOf);
  return [
    `${cluster.members} members, values of ${valueSizeBytes} bytes, all through Quorate's client. ` +
      `Each point is ${durationMs / 1000} s of load after ${warmUpMs / 1000} s of warm-up.`,
    ...(failures.length === 0 ? [] : [`Failed requests, which are left out: ${failures.join(', ')}.`]),
    ...(unanswered.length === 0 ? [] : [`Points without any answer are missing: ${unanswered.join(', ')}.`]),
  ];
}
