import { median } from '../samples/trend.ts';
import type { Life, Lives, StartSample } from './calendar-run.ts';
import { stepsPerDay } from './service-traffic.ts';

export type AgeComparison = {
  readonly measure: string;
  readonly young: number;
  readonly old: number;
  readonly hasAged: boolean;
};

export const ratioMax = 1.25;
/** Days five to seven of the week. Before them, a new store is still filling its history, and a process compiles code. */
const judgedSteps = 3 * stepsPerDay;

/** Compares the end of the last week with the end of a first week. */
export function compareAges(lives: Lives): readonly AgeComparison[] {
  const baseline = costsOf(lives.young);
  return [...costsOf(lives.old)].map(([measure, old]) => {
    const young = baseline.get(measure) ?? Number.NaN;
    return { measure, young, old, hasAged: !(old <= young * ratioMax) };
  });
}

function costsOf({ steps, starts }: Life): ReadonlyMap<string, number> {
  const judged = steps.slice(-judgedSteps);
  const finalStarts = starts.filter(({ day }) => day === steps.length / stepsPerDay);
  const startMs = (how: StartSample['after']): number =>
    medianOf(finalStarts.filter(({ after }) => after === how).map(({ cpuMs }) => cpuMs));
  return new Map([
    ['Resident memory, MiB', Math.max(...judged.map(({ memory }) => memory))],
    ['Disk, MiB', Math.max(...judged.map(({ disk }) => disk))],
    ['Start after a stop, ms of CPU', startMs('stop')],
    ['Start after a kill, ms of CPU', startMs('kill')],
    // A mean, because the medians below leave out rare work.
    [
      'A whole day, ms of CPU',
      (judged.reduce((sum, { cpuMs }) => sum + cpuMs, 0) / judged.length) * stepsPerDay,
    ],
    ...Object.keys(judged[0]?.callUs ?? {}).map((kind): [string, number] => [
      `Call: ${kind}, µs of CPU`,
      medianOf(judged.map(({ callUs }) => callUs[kind] ?? Number.NaN)),
    ]),
  ]);
}

export function medianOf(values: readonly number[]): number {
  return median(Float64Array.from(values).sort());
}
