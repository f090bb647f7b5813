import { limits } from '@quorate/text/findings';
import type { ClusterReport, MemberState, Sample } from '../../api/cluster-report.ts';
import { leaderOf } from './quorum.ts';

/** Members take a sample every two seconds, and keep those of ten minutes. */
export const sampleMs = 2_000;
export const samplesMax = 300;

export type MemberHistory = {
  /** Numbers the members from 0. It stays the same, and so does the member's colour. */
  readonly place: number;
  /** Oldest first, with the times of this browser. */
  readonly samples: readonly Sample[];
};

/** An election that one member has won. */
export type LeaderChange = { readonly timeMs: number; readonly leader: string; readonly term: number };

/** How far a member is behind the leader. */
export type Lag = {
  readonly entries: number;
  /** For how long at least it has been behind. */
  readonly spanMs: number;
};

type Commit = { readonly timeMs: number; readonly index: number };

/** Clocks that differ by less are taken as they are: samples arrive up to two seconds late. */
const clockToleranceMs = 5_000;

/**
 * What the members did in the last ten minutes, put together from reports that have only the newest samples. It never
 * changes: `with` returns another one.
 */
export class MetricsHistory {
  static readonly empty = new MetricsHistory(new Map(), [], 0, true);

  readonly members: ReadonlyMap<string, MemberHistory>;
  /** What the leader had committed when it reported, oldest first. */
  readonly #commits: readonly Commit[];
  readonly #updatedMs: number;
  /** Whether a member may have samples that are missing here, because it could not be asked for a while. */
  readonly #isIncomplete: boolean;

  private constructor(
    members: ReadonlyMap<string, MemberHistory>,
    commits: readonly Commit[],
    updatedMs: number,
    isIncomplete: boolean,
  ) {
    this.members = members;
    this.#commits = commits;
    this.#updatedMs = updatedMs;
    this.#isIncomplete = isIncomplete;
  }

  /** How many samples the next report must have. */
  samplesWanted(nowMs: number): number {
    if (this.#isIncomplete) return samplesMax;
    return Math.min(samplesMax, Math.ceil((nowMs - this.#updatedMs) / sampleMs) + 1);
  }

  /** Adds a report that has up to `asked` samples of each member. */
  with(report: ClusterReport, asked: number, nowMs: number): MetricsHistory {
    const members = new Map<string, MemberHistory>();
    const used = new Set([...this.members.values()].map(({ place }) => place));
    let isIncomplete = false;
    for (const { id, state } of report.members) {
      const known = this.members.get(id);
      const place = known?.place ?? firstFree(used);
      used.add(place);
      const received = inBrowserTime(state, nowMs);
      const samples = merge(known?.samples ?? [], received, nowMs);
      members.set(id, { place, samples });
      const isCut = received.length === asked && asked < samplesMax;
      isIncomplete ||= isCut && !isContinued(known?.samples.at(-1), received[0]);
    }
    const index = leaderOf(report)?.state?.commitIndex;
    const commits = index === undefined ? this.#commits : [...this.#commits, { timeMs: nowMs, index }];
    return new MetricsHistory(members, commits.slice(-samplesMax), nowMs, isIncomplete);
  }

  /** Null if the member has applied what the leader had committed before the latest report, and most of the rest. */
  lagOf({ appliedIndex }: MemberState): Lag | null {
    const latest = this.#commits.at(-1);
    if (latest === undefined || appliedIndex >= latest.index) return null;
    const missed = this.#commits.find(({ index }) => index > appliedIndex) ?? latest;
    const spanMs = latest.timeMs - missed.timeMs;
    const entries = latest.index - appliedIndex;
    return spanMs === 0 && entries < limits.appliedBehind.warning ? null : { entries, spanMs };
  }

  /** The elections in this time, oldest first. */
  leaderChanges(): readonly LeaderChange[] {
    const terms = new Map<number, LeaderChange>();
    for (const { samples } of this.members.values()) {
      for (const { endMs: timeMs, leader, term } of samples) {
        const known = terms.get(term);
        if (leader !== null && (known === undefined || timeMs < known.timeMs)) {
          terms.set(term, { timeMs, leader, term });
        }
      }
    }
    // The first leader that was seen may have led for long.
    return [...terms.values()].toSorted((one, other) => one.term - other.term).slice(1);
  }
}

/** The samples with the times of this browser, if the member's clock is far off. */
function inBrowserTime(state: MemberState | null, nowMs: number): readonly Sample[] {
  const samples = state?.samples ?? [];
  const aheadMs = (samples.at(-1)?.endMs ?? nowMs) - nowMs;
  if (Math.abs(aheadMs) < clockToleranceMs) return samples;
  return samples.map((sample) => ({ ...sample, endMs: sample.endMs - aheadMs }));
}

/** Received samples are the latest and have no gaps, so they replace all known ones of their time. */
function merge(known: readonly Sample[], received: readonly Sample[], nowMs: number): readonly Sample[] {
  const [first] = received;
  const startMs = first === undefined ? Number.POSITIVE_INFINITY : first.endMs - first.lengthMs / 2;
  const oldestMs = nowMs - sampleMs * samplesMax;
  return [...known.filter(({ endMs }) => endMs < startMs), ...received].filter(
    ({ endMs }) => endMs > oldestMs,
  );
}

function isContinued(last: Sample | undefined, next: Sample | undefined): boolean {
  if (last === undefined || next === undefined) return next === undefined;
  return next.endMs - next.lengthMs <= last.endMs + sampleMs / 2;
}

function firstFree(used: ReadonlySet<number>): number {
  let place = 0;
  while (used.has(place)) place += 1;
  return place;
}
