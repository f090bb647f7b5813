import type { BackupObject } from './object-name.ts';

/** Says that a restored cluster has taken the place of another. Its name is all that it holds (RESTORES.md). */
export type RestoreRecord = {
  readonly clusterId: bigint;
  /** The revision that the cluster began with, or 0 if that is unknown. */
  readonly startRevision: number;
  readonly wallMs: number;
  /** The state that was restored. The revision is 0 if it is unknown. */
  readonly sourceId: bigint;
  readonly sourceRevision: number;
  readonly replacedId: bigint;
  /** Where the backup of the replaced cluster ended then: see `endOf`. */
  readonly replacedEnd: string;
  /** The replaced cluster has written this copy of the record, to say that it still runs. */
  readonly isDisputed: boolean;
};

export const restoresPrefix = 'restores/';

const state = String.raw`([0-9a-f]{1,16})-r(\d{1,16})`;
const pattern = new RegExp(
  String.raw`^${restoresPrefix}${state}-(\d{1,15})-from-${state}-after-([0-9a-f]{1,16})-([\w-]+)\.(restore|disputed)$`,
);

/** A text that sorts later whenever a cluster uploads. `last` is the last object of its newest chain. */
export function endOf(last: BackupObject | undefined): string {
  return last === undefined ? '0' : `${last.chain}-${String(last.index).padStart(16, '0')}`;
}

export function recordName(record: RestoreRecord): string {
  const own = `${record.clusterId.toString(16)}-r${record.startRevision}-${record.wallMs}`;
  const source = `${record.sourceId.toString(16)}-r${record.sourceRevision}`;
  const replaced = `${record.replacedId.toString(16)}-${record.replacedEnd}`;
  return `${restoresPrefix}${own}-from-${source}-after-${replaced}.${record.isDisputed ? 'disputed' : 'restore'}`;
}

/** Returns null for a name that `recordName` does not make. */
export function parseRecordName(name: string): RestoreRecord | null {
  const match = pattern.exec(name);
  if (match === null) return null;
  const [, cluster, start, wallMs, source, revision, replaced, replacedEnd = '', kind] = match;
  const record = {
    clusterId: BigInt(`0x${cluster}`),
    startRevision: Number(start),
    wallMs: Number(wallMs),
    sourceId: BigInt(`0x${source}`),
    sourceRevision: Number(revision),
    replacedId: BigInt(`0x${replaced}`),
    replacedEnd,
    isDisputed: kind === 'disputed',
  };
  return recordName(record) === name ? record : null;
}

export function undisputed(records: readonly RestoreRecord[]): readonly RestoreRecord[] {
  const pairOf = ({ clusterId, replacedId }: RestoreRecord): string => `${clusterId} ${replacedId}`;
  const disputed = new Set(records.filter(({ isDisputed }) => isDisputed).map(pairOf));
  return records.filter((record) => !disputed.has(pairOf(record)));
}

/** The clusters that records lead to from `ids`, in any number of steps. The nearest come first, beginning with `ids`. */
export function reachable(
  records: readonly RestoreRecord[],
  ids: readonly bigint[],
  direction: 'earlier' | 'later' | 'both',
): ReadonlySet<bigint> {
  const earlier = Map.groupBy(direction === 'later' ? [] : records, ({ clusterId }) => clusterId);
  const later = Map.groupBy(direction === 'earlier' ? [] : records, ({ replacedId }) => replacedId);
  const found = new Set(ids);
  for (const id of found) {
    for (const { replacedId } of earlier.get(id) ?? []) found.add(replacedId);
    for (const { clusterId } of later.get(id) ?? []) found.add(clusterId);
  }
  return found;
}
