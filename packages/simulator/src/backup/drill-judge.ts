import { type BackupError, toBackupEntry } from '@quorate/backup';
import type { Target } from '@quorate/backup/reader';
import { MemoryEngine, Store } from '@quorate/kv';
import type { Entry } from '@quorate/raft';
import type { WatchTruth } from '../checkers/watch-truth.ts';
import type { Violation } from '../cluster/run-observer.ts';
import type { Drill, RestoredState } from './drill.ts';
import { crossingsOf, type LoggedState } from './time-rule.ts';

/** What really happened in a run. */
export type TrueHistory = {
  readonly entries: readonly Entry[];
  readonly truth: WatchTruth;
  readonly states: readonly LoggedState[];
};

/** Each drill gave the right state, or a refusal that the bucket or the faults justify. */
export function judgeDrills(drills: readonly Drill[], history: TrueHistory): Violation | null {
  for (const drill of drills) {
    const fault = faultOf(drill, history);
    if (fault === null) continue;
    return {
      property: drill.outcome.kind === 'found' ? 'backup-restores' : 'backup-refusals',
      explanation: `${JSON.stringify(drill.task)} at ${new Date(drill.dateMs).toISOString()} ${fault}`,
    };
  }
  return judgeDigests(drills, history.entries);
}

/** The keys with a prefix at a revision, as `describeState` gives them. */
export function trueKeys(truth: WatchTruth, prefix: string, revision: number): ReadonlyMap<string, string> {
  const watched = { start: prefix, end: `${prefix}\uffff`, wantsPrevious: false, without: null };
  return truth.statesAt({ name: 'backup', watched, listing: null, sessions: [] }, revision);
}

export function differenceOf(
  found: ReadonlyMap<string, string>,
  wanted: ReadonlyMap<string, string>,
): string | null {
  const key = [...found.keys(), ...wanted.keys()].find((one) => found.get(one) !== wanted.get(one));
  return key === undefined ? null : `gave ${key} as (${found.get(key)}) instead of (${wanted.get(key)})`;
}

function faultOf(drill: Drill, { truth, states }: TrueHistory): string | null {
  const { task, outcome } = drill;
  const target = task.kind === 'verify' ? null : task.target;
  if (outcome.kind === 'found' && outcome.state !== null) {
    const difference = differenceOf(outcome.state.keys, trueKeys(truth, '', outcome.revision));
    if (difference !== null) return difference;
  }
  if (outcome.kind === 'unreachable') return null;
  if (target?.kind === 'time') return breachOfContract(drill, target.wallMs, states);
  switch (outcome.kind) {
    case 'verified':
      return wrongVerdict(drill, outcome.chains);
    case 'refused':
      return isJustified(drill, target, outcome.error) ? null : `was refused: ${outcome.error.message}`;
    case 'found':
      return target === null ? null : wrongChoice(drill, target, outcome.revision);
  }
}

/** The answer must be that of the contract for one of the states that the bucket had during the drill. */
function breachOfContract(
  { outcome, meanwhile }: Drill,
  timeMs: number,
  states: readonly LoggedState[],
): string | null {
  // The entry that starts a term has no timestamp and changes no key, so the chain before it has the same state.
  const isSameState = (one: number, other: number): boolean =>
    states[one]?.wallMs === states[other]?.wallMs && states[one]?.revision === states[other]?.revision;
  let fault = '';
  for (const held of meanwhile()) {
    const crossings = crossingsOf(states, held.spans, timeMs);
    // A chain may begin with the raise, which has no timestamp. That state counts from the time of its snapshot.
    const isUnstamped = outcome.kind === 'found' && states[outcome.index]?.wallMs === null;
    if (crossings === null && isUnstamped && held.spans.some(({ start }) => start.wallMs <= timeMs))
      return null;
    const { passed, skipped } = crossings ?? { passed: [], skipped: [] };
    const only = passed.length === 1 ? passed[0] : undefined;
    if (outcome.kind === 'found' && typeof only === 'number' && isSameState(outcome.index, only)) return null;
    if (outcome.kind === 'refused') {
      const { code, message } = outcome.error;
      const offered = only === undefined ? (passed.length > 0 ? passed : skipped) : [];
      const listsAll = offered.every(
        (index) => index === 'gap' || new RegExp(`--index ${index}\\b`).test(message),
      );
      const isCutOff = held.isEndStranded && held.spans.some(({ end }) => end.index === passed.at(-1));
      if (code === 'ambiguous' && held.hasRivalsAt(timeMs)) return null;
      if (code === 'missing' && isCutOff) return null;
      if (
        held.spans.every(({ end }) => typeof only === 'number' && end.index <= only) &&
        held.explainsRefusal(outcome.error)
      )
        return null;
      if ((code === 'moment' || code === 'missing') && typeof only !== 'number' && listsAll) return null;
    }
    const answer =
      outcome.kind === 'refused'
        ? `was refused (${outcome.error.message})`
        : `gave entry ${outcome.kind === 'found' && outcome.index}`;
    fault ||= `${answer}, but the timestamps say ${JSON.stringify(crossings)}`;
  }
  return fault;
}

function wrongChoice({ before }: Drill, target: Target, revision: number): string | null {
  if (target.kind === 'newest') {
    return revision >= before.newest ? null : `gave revision ${revision} of ${before.newest}`;
  }
  const wanted = target.kind === 'revision' ? target.revision : revision;
  return revision === wanted ? null : `gave revision ${revision}`;
}

function wrongVerdict(
  { before, after }: Drill,
  chains: ReadonlyMap<string, readonly string[]>,
): string | null {
  for (const [chain, problems] of chains) {
    const state = before.stateOf(chain);
    if (state !== after.stateOf(chain)) continue;
    if (problems.length > 0 && state === 'whole') return `found that ${problems.join('; ')}`;
    if (problems.length === 0 && state === 'gap') return `missed a gap in ${chain}`;
  }
  return null;
}

/** All objects are sound and of one timeline. So a state may only be absent, at the start or the end. */
function isJustified(drill: Drill, target: Target | null, error: BackupError): boolean {
  const { code } = error;
  if (code === 'ambiguous') return [drill.before, drill.after].some((held) => held.hasRivalsAt(Infinity));
  if (code !== 'missing' && code !== 'moment') return false;
  return [drill.before, drill.after].some((held) => {
    if (held.spans.length === 0) return true;
    if (target?.kind === 'revision') return !held.has(target.revision, target.revision);
    return target?.kind === 'newest' && (held.isEndStranded || held.explainsRefusal(error));
  });
}

/** The digest also covers the history of the keys, leases, users and client sessions. */
function judgeDigests(drills: readonly Drill[], entries: readonly Entry[]): Violation | null {
  const restored = drills.flatMap(({ outcome }): NonNullable<RestoredState['entry']> | [] =>
    outcome.kind === 'found' ? (outcome.state?.entry ?? []) : [],
  );
  const store = Store.open(new MemoryEngine());
  for (const { index, digest } of restored.toSorted((a, b) => a.index - b.index)) {
    for (const entry of entries.slice(store.appliedIndex, index)) store.apply([toBackupEntry(entry)]);
    if (store.appliedIndex !== index || store.digest() !== digest) {
      return {
        property: 'backup-restores',
        explanation: `the backup has another state after entry ${index}`,
      };
    }
  }
  return null;
}
