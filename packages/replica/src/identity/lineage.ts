import type { Lineage, TermStart } from '@quorate/protocol';

/*
 * Raft's log matching (section 5.3) assumes one leader for each term, and leaders that have all committed entries (section 5.4).
 * Neither holds once members have run on old copies of their directories. But a leader begins its term with a random id, so two
 * logs whose entries at an index follow the same id are equal up to there. See DESIGN.md, "Branches".
 */

/** The id of the term that has the entry at `index`. 0n before the first term with an id, and null if the lineage does not say. */
export function termIdAt({ starts, isPartial }: Lineage, index: number): bigint | null {
  return starts.findLast((start) => start.index <= index)?.id ?? (isPartial ? null : 0n);
}

/** Whether two logs provably have different entries at `index`, if both reach so far. */
export function differAt(one: Lineage, other: Lineage, index: number): boolean {
  if (endAlike(one, other)) return false;
  const [oneId, otherId] = [termIdAt(one, index), termIdAt(other, index)];
  return oneId !== null && otherId !== null && oneId !== otherId;
}

/** Whether two logs have entries of two leaders of one term, which Raft would take for the same entries. */
export function repeatTerm(one: Lineage, other: Lineage): boolean {
  if (endAlike(one, other)) return false;
  const ids = new Map(one.starts.map(({ term, id }) => [term, id]));
  return other.starts.some(({ term, id }) => (ids.get(term) ?? id) !== id);
}

/** The first term start that only one of two logs has. The logs are equal before it. */
export function branchPoint(one: Lineage, other: Lineage): TermStart | undefined {
  const onlyIn = (own: Lineage, theirs: Lineage): TermStart[] =>
    own.starts.filter(({ index, id }) => (termIdAt(theirs, index) ?? id) !== id);
  return [...onlyIn(one, other), ...onlyIn(other, one)].toSorted(
    (left, right) => left.index - right.index,
  )[0];
}

function endAlike(one: Lineage, other: Lineage): boolean {
  return one.starts.at(-1)?.id === other.starts.at(-1)?.id;
}
