import type { MemberId } from '@quorate/raft';
import type { SliceChecksum, StoreCounters } from '../peers/peer-call.ts';
import { describeCounters, fallsShort } from './store-counters.ts';

/** The checksum of a member's slice. Null if the member cannot be compared now. */
export type Finding = {
  readonly id: MemberId;
  readonly checksum: SliceChecksum | null;
  readonly counters?: StoreCounters | undefined;
};

/**
 * Groups the members that have the same data, as far as a slice and the counters show. `own` is the finding of the member
 * that has asked.
 *
 * A majority makes another member replace its data. So members whose counters contradict those of `own` form a group
 * only if their counters and their checksums are equal. Two members that both have less than `own` need not have the
 * same data.
 */
export function groupFindings(own: Finding, others: readonly Finding[]): readonly (readonly MemberId[])[] {
  const hasMore = ({ counters }: Finding): boolean => fallsShort(own.counters, counters);
  const differs = (other: Finding): boolean => hasMore(other) || fallsShort(other.counters, own.counters);
  // The slice does not cover a peer's extra records. Only equal counters show that a third member lacks them too.
  const isWitness = ({ counters }: Finding): boolean =>
    !others.some(hasMore) || (counters !== undefined && fitsExactly(counters, own.counters));
  const dissenters = Map.groupBy(others.filter(differs), ({ id, checksum, counters }) =>
    checksum === null || counters === undefined ? id : describeCounters(counters),
  );
  return [
    ...groupByChecksum([own, ...others.filter((other) => !differs(other) && isWitness(other))]),
    ...[...dissenters].flatMap(([key, alike]) =>
      typeof key === 'string' ? groupByChecksum(alike) : [[key]],
    ),
  ];
}

function fitsExactly(counters: StoreCounters, own: StoreCounters | undefined): boolean {
  if (own === undefined || counters.appliedIndex < own.appliedIndex) return false;
  return describeCounters(counters) === describeCounters(own);
}

/** Groups the members that have the same records. Those that cannot be compared are in no group. */
export function groupByChecksum(findings: readonly Finding[]): readonly (readonly MemberId[])[] {
  const groups = new Map<string, readonly MemberId[]>();
  for (const { id, checksum } of findings) {
    if (checksum === null) continue;
    const key = `${checksum.records} ${checksum.crc}`;
    groups.set(key, [...(groups.get(key) ?? []), id]);
  }
  return [...groups.values()];
}
