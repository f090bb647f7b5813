/** A measured value at a time in the run. */
export type Observation = { readonly seconds: number; readonly value: number };

export type Trend = {
  /** The median of the judged observations. */
  readonly level: number;
  /** The growth in the judged time, as a part of the level: the most likely one, and one that it almost certainly exceeds. */
  readonly growth: number;
  readonly growthLeast: number;
  /** The growth in this time that is harmless. */
  readonly growthMax: number;
  readonly isGrowing: boolean;
};

/** Growth below this part of the level in a day is harmless: members are restarted before it matters. */
const allowedPerDay = 0.1;
/** A short run cannot tell a slow leak from a process that still settles. So growth counts only if this much is seen. */
const visibleGrowth = 0.05;
/** The 99.9th percentile of the normal distribution: a run judges dozens of measures. */
const confidence = 3.09;
const quarters = 4;
/** Fewer observations, or a shorter time, say nothing. */
const observationsMin = 24;
const defaultSecondsMin = 600;
const daySeconds = 86_400;

/**
 * Finds out whether a measure of a process grows for ever, from the start of the process on. Null if it lives too short.
 * The first half of its life is left out, because caches, heap and pages grow at first.
 *
 * The slope is that of Theil and Sen: the median over all pairs of observations. Its lower limit is Sen's, from the
 * variance of the Mann-Kendall test. Both need no normal distribution and bear outliers, such as the peaks between
 * garbage collections.
 *
 * They assume that observations do not depend on each other. A slow saw-tooth or a step, such as that of a new leader,
 * breaks that. But a leak also lifts the lowest value of each quarter of the time above that of the quarter before.
 */
export function findTrend(
  life: readonly Observation[],
  secondsMin: number = defaultSecondsMin,
): Trend | null {
  const settled = life.slice(Math.ceil(life.length / 2));
  const seconds = (settled.at(-1)?.seconds ?? 0) - (settled[0]?.seconds ?? 0);
  if (settled.length < observationsMin || seconds < secondsMin) return null;
  const level = median(Float64Array.from(settled, ({ value }) => value).sort());
  const growthOf = (slope: number): number => (level === 0 ? 0 : (slope * seconds) / level);
  const slopes = slopesOf(settled);
  const growth = growthOf(median(slopes));
  const growthLeast = growthOf(slopes[leastRank(settled.length)] ?? Number.NEGATIVE_INFINITY);
  const growthMax = Math.max(visibleGrowth, (allowedPerDay * seconds) / daySeconds);
  const isSteady = risesOfFloor(settled).every((rise) => rise > (growth * level) / quarters / quarters);
  return { level, growth, growthLeast, growthMax, isGrowing: growthLeast > growthMax && isSteady };
}

/** The slopes between all pairs of observations, in ascending order. */
function slopesOf(observations: readonly Observation[]): Float64Array {
  const slopes = observations.flatMap((late, index) =>
    observations.slice(0, index).map((early) => (late.value - early.value) / (late.seconds - early.seconds)),
  );
  return Float64Array.from(slopes).sort();
}

/** The position of the lower limit among the slopes of `count` observations. Negative if they are too few for one. */
function leastRank(count: number): number {
  const pairs = (count * (count - 1)) / 2;
  const varianceOfKendall = (count * (count - 1) * (2 * count + 5)) / 18;
  return Math.floor((pairs - confidence * Math.sqrt(varianceOfKendall)) / 2);
}

/** How much the lowest value of each quarter is above that of the one before. */
function risesOfFloor(observations: readonly Observation[]): readonly number[] {
  const floors = Array.from({ length: quarters }, (_, index) => {
    const border = (quarter: number): number => Math.floor((quarter * observations.length) / quarters);
    const quarter = observations.slice(border(index), border(index + 1));
    return Math.min(...quarter.map(({ value }) => value));
  });
  return floors.slice(1).map((floor, index) => floor - (floors[index] ?? 0));
}

export function median(sorted: Float64Array): number {
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? 0) + (sorted[Math.ceil(middle)] ?? 0)) / 2;
}
