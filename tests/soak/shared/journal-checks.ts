import { findTrend } from '../samples/trend.ts';
import { Check } from './check.ts';
import {
  type HoldingRecord,
  readJournals,
  type Role,
  type SampleRecord,
  sampledMeasures,
  type WriteRecord,
} from './journal.ts';

const roles: readonly Role[] = ['host', 'guest'];

/** The checks that need nothing but the journals. */
export async function checkJournals(directory: string): Promise<readonly Check[]> {
  const writes = await readJournals(directory, 'write');
  const ranges = await readJournals(directory, 'range');
  const samples = await readJournals(directory, 'sample');
  return [
    ...(['bounded', 'aborted', 'conditional'] as const).map((kind) => {
      const count = writes.filter((write) => write.kind === kind && write.outcome === 'none').length;
      return new Check(`${kind} writes fail with the outcome none`, 'writes').observe(null, count);
    }),
    ...checkHoldings(await readJournals(directory, 'holding')),
    ...roles.map((role) => {
      const check = new Check(`large ranges are right in a ${role}`, 'ranges');
      for (const range of ranges) if (range.role === role) check.observe(range.problem);
      return check;
    }),
    ...roles.flatMap((role) =>
      checkLevels(
        role,
        samples.filter((sample) => sample.role === role),
      ),
    ),
  ];
}

/** One line for each kind of write and result, with its count. */
export function countWrites(writes: readonly WriteRecord[]): readonly string[] {
  const groups = Map.groupBy(
    writes,
    (write) => `${write.outcome}: ${write.kind}${'code' in write ? `, ${write.code}` : ''}`,
  );
  return [...groups.keys()].sort().map((name) => `${String(groups.get(name)?.length).padStart(7)} ${name}`);
}

function checkHoldings(holdings: readonly HoldingRecord[]): readonly Check[] {
  const intervals = new Check('the intervals of a lock do not overlap', 'handovers');
  const fencing = new Check('fencing tokens and the count under a lock grow', 'handovers');
  const ordered = holdings.toSorted((one, other) => one.fromMs - other.fromMs);
  for (const [index, next] of ordered.entries()) {
    const last = ordered[index - 1];
    if (last === undefined) continue;
    const problem = `${JSON.stringify(next)} follows ${JSON.stringify(last)}`;
    intervals.observe(next.fromMs >= last.untilMs ? null : problem);
    // The count skips a number if an owner was killed between its write and its record.
    fencing.observe(next.token > last.token && next.count > last.count ? null : problem);
  }
  return [intervals, fencing];
}

export function checkLevels(role: Role, samples: readonly SampleRecord[]): readonly Check[] {
  return sampledMeasures.map((measure) => {
    const life = samples.map((sample) => ({ seconds: sample.seconds, value: sample[measure] }));
    // A life of any length is judged, so that a short run does not pass unjudged.
    const trend = findTrend(life, 0);
    const unit = measure === 'descriptors' ? '' : ' MiB';
    const [first, middle, last] = [0, life.length >> 1, -1].map((index) =>
      Number(life.at(index)?.value.toFixed(1)),
    );
    const figures = `first ${first}, middle ${middle}, last ${last}${unit} after ${life.at(-1)?.seconds.toFixed(0)} s`;
    const growth = trend === null ? '' : `, trend ${(trend.growth * 100).toFixed(1)} % in the second half`;
    const check = new Check(`the long-lived ${role} is level in ${measure}`, `samples, ${figures}${growth}`);
    if (trend === null) return check.observe('there are too few samples', life.length);
    return check.observe(trend.isGrowing ? 'it keeps growing' : null, life.length);
  });
}
