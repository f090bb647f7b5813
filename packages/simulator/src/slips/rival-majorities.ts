import type { MemberId } from '@quorate/raft';
import type { VolumeRecord } from './volume-record.ts';

type Membership = Pick<VolumeRecord, 'memberId' | 'electorates' | 'removedIds'>;

/**
 * Whether old volumes of removed members give each of two members a majority of its own. The volumes that know of the removal are a
 * majority of the new voters. The others are a majority of the old voters, but only with the removed members. The two majorities share
 * no member, so neither needs an answer from the other (docs/reference/reliability.md, "Assumptions").
 */
export function haveRivalMajorities(
  one: Membership,
  other: Membership,
  mounted: readonly Membership[],
): boolean {
  return outlivesRemoval(one, other, mounted) || outlivesRemoval(other, one, mounted);
}

function outlivesRemoval(earlier: Membership, later: Membership, mounted: readonly Membership[]): boolean {
  const removed = votersOf(earlier).filter((id) => later.removedIds.has(id));
  const knows = ({ removedIds }: Membership): boolean => removed.some((id) => removedIds.has(id));
  const unaware = mounted.filter((volume) => !knows(volume));
  const remaining = unaware.filter(({ memberId }) => !removed.some((id) => id === memberId));
  return (
    isMajority(mounted.filter(knows), later) &&
    isMajority(unaware, earlier) &&
    !isMajority(remaining, earlier)
  );
}

function isMajority(volumes: readonly Membership[], of: Membership): boolean {
  const voters = votersOf(of);
  return voters.filter((id) => volumes.some(({ memberId }) => memberId === id)).length * 2 > voters.length;
}

function votersOf({ electorates }: Membership): readonly MemberId[] {
  return electorates.at(-1) ?? [];
}
