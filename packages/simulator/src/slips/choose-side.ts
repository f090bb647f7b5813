import type { CopyJudge } from './copy-judge.ts';
import { areApart, contains, repeatTerm } from './log-position.ts';
import type { Volume } from './volume.ts';
import type { VolumeRecord } from './volume-record.ts';

/** The volumes with which a branch can run, and the acknowledged writes that it must then serve. */
export type BranchChoice = { readonly volumes: readonly Volume[]; readonly writes: readonly string[] };

/**
 * Finds the volumes of the real branch, or of the longest other one. Null if there is no such branch, or if a majority of its members has
 * no usable volume, so that it needs a forced recovery.
 */
export function chooseSide(judge: CopyJudge, keeps: 'real' | 'copies'): BranchChoice | null {
  const usable = [...judge.records]
    .filter(([, { isSetBack }]) => !isSetBack)
    .toSorted(([, one], [, other]) => other.committed.index - one.committed.index);
  const [, newest] =
    usable.find(([, { committed }]) => areApart(committed, judge.realEnd) === (keeps === 'copies')) ?? [];
  if (newest === undefined) return null;
  const { committed, electorates } = newest;
  const chosen = new Map<number, readonly [Volume, VolumeRecord]>();
  const isMajority = (records: readonly VolumeRecord[]): readonly boolean[] =>
    electorates.map(
      (voters) =>
        records.filter(({ memberId }) => voters.some((id) => id === memberId)).length * 2 > voters.length,
    );
  for (const [volume, record] of usable) {
    const records = [...chosen.values()].map(([, each]) => each);
    const isMember = electorates.flat().some((id) => id === record.memberId);
    // A later leader of another branch would win the election, and so would a majority of members that lag.
    const isRival =
      areApart(record.last, committed) && record.last.leadership.term >= committed.leadership.term;
    const lagging = [...records, record].filter(({ durable }) => !contains(durable, committed));
    const isOfSide =
      !areApart(record.committed, committed) && !records.some(({ last }) => repeatTerm(last, record.last));
    if (
      isMember &&
      isOfSide &&
      !isRival &&
      !isMajority(lagging).includes(true) &&
      !chosen.has(volume.initialMember.host)
    )
      chosen.set(volume.initialMember.host, [volume, record]);
  }
  // A leader that volumes of another branch have elected is of that branch. A majority that has never seen its term would
  // elect a second leader of that term.
  for (const [host, [, { last }]] of chosen) {
    const unaware = [...chosen.values()].flatMap(([, each]) =>
      each.term < last.leadership.term ? each : [],
    );
    if (!isMajority(unaware).includes(false)) chosen.delete(host);
  }
  if (isMajority([...chosen.values()].map(([, record]) => record)).includes(false)) return null;
  return {
    volumes: [...chosen.values()].map(([volume]) => volume),
    writes: [...newest.writes].flatMap(([key, index]) =>
      index <= committed.index && judge.timelines.acknowledged.has(key) ? key : [],
    ),
  };
}
