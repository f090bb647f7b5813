import { inspect, isDeepStrictEqual } from 'node:util';
import type { Violation } from '../cluster/run-observer.ts';
import { type MarkedCall, markOf, type Reading } from '../workload/call-ledger.ts';
import { nameOf, type ToldEvent } from '../workload/watch-record.ts';

/** All changes of keys in order, and the revision after each entry of the log. */
export type Changes = { readonly events: readonly ToldEvent[]; readonly revisions: readonly number[] };

/**
 * Checks the end of each call against the whole log. After the outcome `none`, no key has anything of the call, then or later.
 * A call that succeeded has made each of its puts once, and any other at most once.
 */
export function checkOutcomes(
  calls: readonly MarkedCall[],
  { events, revisions }: Changes,
): Violation | null {
  // The definition of a job has the mark in its key, but comes from `schedule`.
  const allPuts = events.filter(({ type, key }) => type === 'put' && !key.endsWith('/job'));
  const byMark = Map.groupBy(allPuts, ({ key, state }) => /\[\d+,/.exec(key + state)?.[0]);
  for (const { id, what, puts, outcome, endIndex } of calls) {
    const made = byMark.get(markOf(id)) ?? [];
    const end = revisions[endIndex - 1] ?? 1;
    const isGone = (put: ToldEvent): boolean =>
      events.some(({ key, revision }) => key === put.key && revision > put.revision && revision <= end);
    const isRight =
      puts === 'withdrawn'
        ? outcome !== 'none' || made.every(isGone)
        : made.length >= (outcome === 'done' ? puts : 0) && made.length <= (outcome === 'none' ? 0 : puts);
    if (isRight) continue;
    const call = `call ${id}, ${what}, ended at revision ${end} with the outcome ${outcome}`;
    return {
      property: 'call-outcome',
      explanation: `${call}, and made ${made.length} puts: ${made.slice(0, 5).map(nameOf).join(', ')}`,
    };
  }
  return null;
}

/** Checks that each update has replaced the value that its function got. */
export function checkUpdates({ events }: Changes): Violation | null {
  for (const event of events) {
    const replaced = /^\[\d+,(\d+)\]/.exec(event.state)?.[1];
    if (replaced === undefined || (event.previous ?? markOf(0)).startsWith(markOf(Number(replaced))))
      continue;
    return {
      property: 'lost-update',
      explanation: `${nameOf(event)} was made of the value of call ${replaced}, but replaced ${event.previous}`,
    };
  }
  return null;
}

/** Checks that each reading shows a state that the store had at its time. */
export function checkReadings(readings: readonly Reading[], changes: Changes): Violation | null {
  const wrong = readings.find((reading) => !isTrue(reading, changes));
  if (wrong === undefined) return null;
  return {
    property: 'true-reading',
    explanation: `${wrong.what} showed ${inspect(wrong.seen)}, which ${wrong.prefix} did not have at ${inspect(wrong.when)}`,
  };
}

function isTrue({ prefix, when, seen, view }: Reading, { events, revisions }: Changes): boolean {
  let reached = 'revision' in when ? when.revision : (revisions[when.sinceIndex - 1] ?? 1);
  const values = new Map<string, string>();
  const matches = (): boolean =>
    isDeepStrictEqual(seen, view([...values].sort(([one], [other]) => (one < other ? -1 : 1))));
  for (const { key, revision, type, state } of events) {
    if (!key.startsWith(prefix)) continue;
    if (revision > reached && ('revision' in when || matches())) break;
    reached = Math.max(reached, revision);
    if (type === 'delete') values.delete(key.slice(prefix.length));
    else values.set(key.slice(prefix.length), state.slice(0, state.indexOf(', version')));
  }
  return matches();
}
