import type { Span } from '@quorate/backup';
import { Command } from '@quorate/protocol';
import type { Entry } from '@quorate/raft';

/** The state after an entry, with the timestamp that holds for it, and the step of the clock that it reports. */
export type LoggedState = {
  readonly revision: number;
  readonly wallMs: number | null;
  readonly stepMs: number;
};

/** The states at which the timestamps cross a time, by their indexes. `gap` stands for states that the bucket lacks. */
export type Crossings = { readonly passed: readonly (number | 'gap')[]; readonly skipped: readonly number[] };

/** By index. `HistoryTimes` holds these timestamps to the true times at which the leaders logged them. */
export function loggedStates(
  entries: readonly Entry[],
  revisions: readonly number[],
): readonly LoggedState[] {
  const states: LoggedState[] = [{ revision: 1, wallMs: null, stepMs: 0 }];
  for (const [at, entry] of entries.entries()) {
    const command = entry.kind === 'command' ? Command.decode(entry.data) : null;
    const wallMs = command?.timestampMs ?? states[at]?.wallMs ?? null;
    states.push({ revision: revisions[at] ?? 1, wallMs, stepMs: command?.clockStepMs ?? 0 });
  }
  return states;
}

/**
 * The contract of a restore by time, for a bucket with these spans. Null if the time precedes the first timestamp, and the
 * bucket begins with a state that has none. The log is taken to go on from its last state in the bucket until after the time.
 */
export function crossingsOf(
  states: readonly LoggedState[],
  spans: readonly Span[],
  timeMs: number,
): Crossings | null {
  const has = (first: number, last: number): boolean =>
    spans.some(({ start, end }) => start.index <= first && last <= end.index);
  const held = [...states.entries()].filter(([index]) => has(index, index));
  const passed: (number | 'gap')[] = [];
  const skipped: number[] = [];
  for (const [at, [index, { wallMs, revision }]] of held.entries()) {
    const next = held[at + 1]?.[1];
    const nextMs = next?.wallMs ?? Infinity;
    const backMs = has(index, index + 1) ? Math.max(0, -(next?.stepMs ?? 0)) : 0;
    if (wallMs === null || timeMs < wallMs || nextMs + backMs <= timeMs) continue;
    if (next === undefined) passed.push(index);
    else if (!has(index, index + 1)) passed.push(next.revision === revision ? index : 'gap');
    else if (timeMs < nextMs - next.stepMs || timeMs >= wallMs + next.stepMs) passed.push(index);
    else skipped.push(index);
  }
  return passed.length + skipped.length === 0 && held[0]?.[1].wallMs === null ? null : { passed, skipped };
}
