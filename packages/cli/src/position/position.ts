import type { Lineage } from '@quorate/protocol';
import { areOfOtherTimelines, claimOf, type HistoryClaim } from '@quorate/replica';
import { formatTable } from '../format/table.ts';
import { formatId } from '../format/units.ts';

/** What a data directory, or a chain of a backup, has of a cluster's log. */
export type LogCopy = {
  readonly kind: 'directory' | 'backup';
  /** The path of the directory, or the name of the chain. */
  readonly source: string;
  /** Null for a backup. */
  readonly member: string | null;
  readonly clusterId: bigint;
  readonly historyId: bigint | undefined;
  readonly lastTerm: number;
  readonly lastIndex: number;
  /** The last entry that is known to be committed. */
  readonly commitIndex: number;
  readonly lineage: Lineage;
  /** Null for an entry that the copy does not have, or has only in a snapshot. */
  readonly termAt: (index: number) => number | null;
  /** What a person must know beside the position, in whole sentences. */
  readonly notes: readonly string[];
};

export type Comparison = {
  readonly copies: readonly LogCopy[];
  /** The copies with the highest position. Empty if there are conflicts. */
  readonly newest: readonly LogCopy[];
  /** Why the positions cannot be compared. */
  readonly conflicts: readonly string[];
};

/**
 * The term and the index of the last entry as one number, so that the higher one is the more up-to-date log (Raft, section 5.4.1).
 * The zeros make positions sort as text too.
 */
export function positionOf({ lastTerm, lastIndex }: Pick<LogCopy, 'lastTerm' | 'lastIndex'>): string {
  return `${String(lastTerm).padStart(6, '0')}.${String(lastIndex).padStart(12, '0')}`;
}

/** Finds the newest copies, unless there is proof that they lack committed entries of another. */
export function compareCopies(copies: readonly LogCopy[]): Comparison {
  const byAge = (one: LogCopy, other: LogCopy): number =>
    other.lastTerm - one.lastTerm || other.lastIndex - one.lastIndex;
  const [first, ...others] = copies.toSorted(byAge);
  if (first === undefined) return { copies, newest: [], conflicts: [] };
  const conflicts = others.flatMap((other) => conflictOf(first, other) ?? []);
  const newest = conflicts.length > 0 ? [] : copies.filter((copy) => byAge(copy, first) === 0);
  return { copies, newest, conflicts };
}

function conflictOf(highest: LogCopy, other: LogCopy): string | null {
  const both = `${titleOf(highest)} and ${titleOf(other)}`;
  if (highest.clusterId !== other.clusterId) return `${both} belong to different clusters`;
  if (differ(highest.historyId ?? null, other.historyId ?? null))
    return `${both} have two different histories`;
  const { commitIndex } = other;
  const claim = ({ lineage }: LogCopy): HistoryClaim => ({
    ...claimOf(null),
    durableCommit: commitIndex,
    lineage,
  });
  const areBranches =
    highest.lastIndex < commitIndex ||
    differ(highest.termAt(commitIndex), other.termAt(commitIndex)) ||
    areOfOtherTimelines(claim(highest), claim(other));
  return areBranches ? `${both} have two branches of one history, as after a start on old copies` : null;
}

/** Whether both values are known, and differ. */
function differ<Value>(one: Value | null, other: Value | null): boolean {
  return one !== null && other !== null && one !== other;
}

function titleOf({ kind, source }: LogCopy): string {
  return kind === 'backup' ? `the backup's chain ${source}` : source;
}

/** A table of the copies, and what follows from it. */
export function describeComparison(comparison: Comparison): string {
  const { copies } = comparison;
  const rows = copies.map((copy) => [
    positionOf(copy),
    copy.member ?? '-',
    formatId(copy.clusterId),
    copy.historyId === undefined ? '-' : formatId(copy.historyId),
    String(copy.commitIndex),
    titleOf(copy),
  ]);
  const table = formatTable(['POSITION', 'MEMBER', 'CLUSTER', 'HISTORY', 'COMMITTED', 'SOURCE'], rows);
  return `${table}${[...verdictOf(comparison), ...copies.flatMap(({ notes }) => notes)].join('\n')}\n`;
}

function verdictOf({ copies, newest, conflicts }: Comparison): readonly string[] {
  if (conflicts.length > 0) {
    return [
      'These positions cannot be compared:',
      ...conflicts.map((conflict) => `- ${conflict}`),
      'Each side may have writes that the other lacks. Delete nothing before you have chosen one: see docs/operating/troubleshooting.md#two-histories.',
    ];
  }
  if (copies.length === 1) return ['Within one history, the highest position has the newest data.'];
  const titles = newest.map(titleOf).join(' and ');
  return [newest.length === 1 ? `The newest is ${titles}.` : `The newest are ${titles}, which are equal.`];
}

/** The result of `--json`. */
export function comparisonToJson({ copies, newest, conflicts }: Comparison) {
  return {
    sources: copies.map((copy) => ({
      position: positionOf(copy),
      kind: copy.kind,
      source: copy.source,
      member: copy.member,
      clusterId: formatId(copy.clusterId),
      historyId: copy.historyId === undefined ? null : formatId(copy.historyId),
      lastTerm: copy.lastTerm,
      lastIndex: copy.lastIndex,
      commitIndex: copy.commitIndex,
      notes: copy.notes,
    })),
    newest: newest.map(({ source }) => source),
    conflicts,
  };
}
