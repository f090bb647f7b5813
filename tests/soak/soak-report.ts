import type { Chart, Summary, Table } from '@quorate/bench';
import { type MeasureName, measureNames, measures } from './samples/measures.ts';
import type { SampleTable } from './samples/sample-table.ts';
import { findTrend, type Trend } from './samples/trend.ts';
import type { SoakCheck, SoakPlan, SoakRun } from './soak-run.ts';

/** How one measure of one member developed. */
export type MeasuredTrend = {
  readonly member: string;
  readonly measure: MeasureName;
  /** The last value, or null if the member never told one. */
  readonly latest: number | null;
  /** Null if no process of the member lived long enough. */
  readonly trend: Trend | null;
};

/** By default these grow with the history, until that is a day old and has been compacted. */
const historyMeasures: readonly MeasureName[] = [
  'resident',
  'heap',
  'external',
  'keys',
  'log',
  'engine',
  'snapshots',
];
const historyFullSeconds = 26 * 3_600;

export function trendsOf(
  samples: SampleTable,
  members: readonly string[],
  { compacts }: SoakPlan,
): readonly MeasuredTrend[] {
  const held = measureNames.filter((name) => measures[name].kind === 'held');
  return held.flatMap((measure) =>
    members.map((member, position) => {
      const life = samples.longestLife(position, measure);
      const fromSeconds = !compacts && historyMeasures.includes(measure) ? historyFullSeconds : 0;
      const trend = findTrend(life.filter(({ seconds }) => seconds >= fromSeconds));
      return { member, measure, latest: life.at(-1)?.value ?? null, trend };
    }),
  );
}

/** Null if the run was too short to judge anything. */
export function checkTrends(trends: readonly MeasuredTrend[]): SoakCheck | null {
  const judged = trends.flatMap(({ trend, ...rest }) => (trend === null ? [] : [{ ...rest, trend }]));
  if (judged.length === 0) return null;
  const growing = judged.filter(({ trend }) => trend.isGrowing);
  return {
    property: 'members do not hold more and more',
    problems: growing.map(
      ({ member, measure, trend }) => `${titleOf(measure)}: ${member} has ${cellOf(trend)}`,
    ),
  };
}

/** The results as text and as a table with one row for each measure. */
export function summarizeSoak(
  introduction: readonly string[],
  trends: readonly MeasuredTrend[],
  checks: readonly SoakCheck[],
): Summary {
  const isJudged = trends.some(({ trend }) => trend !== null);
  const legend = isJudged
    ? 'The percentages are the growth in the second half of the longest life of a process. A number without one is not judged: memory and disk need --compact, or more than a day.'
    : 'Growth is judged when a process has lived for 20 minutes.';
  const results = checks.flatMap(({ property, problems }) =>
    problems.length === 0
      ? [`ok: ${property}`]
      : problems.slice(0, 10).map((problem) => `VIOLATED: ${property}: ${problem}`),
  );
  return { introduction, table: trendTable(trends), notes: [legend, ...results] };
}

function trendTable(trends: readonly MeasuredTrend[]): Table {
  const members = [...new Set(trends.map(({ member }) => member))];
  const rows = [...Map.groupBy(trends, ({ measure }) => measure)];
  return {
    headings: ['HELD BY', ...members],
    rows: rows.map(([measure, ofMembers]) => [
      titleOf(measure),
      ...ofMembers.map(({ latest, trend }) => (trend === null ? number(latest) : cellOf(trend))),
    ]),
    numbersFrom: 1,
  };
}

function titleOf(measure: MeasureName): string {
  const { title, unit } = measures[measure];
  return unit === 'number' ? title : `${title}, ${unit}`;
}

function cellOf({ level, growth, isGrowing }: Trend): string {
  const sign = growth < 0 ? '' : '+';
  return `${number(level)} ${sign}${(growth * 100).toFixed(1)} %${isGrowing ? ' GROWS' : ''}`;
}

function number(value: number | null): string {
  return value === null ? '' : value.toFixed(value < 10 ? 1 : 0);
}

/** A chart of each measure, with a line for each member. */
export function chartsOf({ rows }: SampleTable, members: readonly string[]): readonly Chart[] {
  return measureNames.map((name) => ({
    title: measures[name].title,
    shape: 'lines',
    xLabel: 'minutes',
    yLabel: measures[name].unit,
    isLogarithmic: false,
    xs: rows.map(({ seconds }) => rounded(seconds / 60)),
    ticks: null,
    series: members.map((member, position) => ({
      name: member,
      ys: rows.map((row) => {
        const value = row.members[position]?.values[name];
        return value === undefined ? null : rounded(value);
      }),
    })),
  }));
}

/** Two decimals are enough for a chart, and keep the page small. */
function rounded(value: number): number {
  return Math.round(value * 100) / 100;
}

/** What happened in the run. */
export function describeRun(run: SoakRun): readonly string[] {
  const deeds = [...run.administrator.counts].map(([deed, count]) => `${deed} ${count}`);
  return [
    `${(run.elapsedMs / 60_000).toFixed(1)} minutes, ${run.judgedCalls} judged calls, ${run.visitors.count} visits of clients.`,
    `The administrator did: ${deeds.join(', ')}.`,
    run.elections.describe(),
  ];
}
