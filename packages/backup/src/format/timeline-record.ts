import { type ChainId, clusterPrefix } from './object-name.ts';

/** Says which timeline a chain holds. Its name is all that it has (FORMAT.md, "Timelines"). */
export type TimelineRecord = ChainId & { readonly historyId: bigint };

const pattern = /^([0-9a-f]{16})\/histories\/(\d{8}T\d{9}Z-[0-9a-f]{8})-([0-9a-f]{16})\.history$/;

export function timelinesPrefix(clusterId: bigint): string {
  return `${clusterPrefix(clusterId)}histories/`;
}

export function timelineRecordName({ clusterId, chain, historyId }: TimelineRecord): string {
  return `${timelinesPrefix(clusterId)}${chain}-${historyId.toString(16).padStart(16, '0')}.history`;
}

/** The record that a leader which compares its cluster with the backup has uploaded to a chain. */
export function checkedRecordName({ clusterId, chain }: ChainId): string {
  return `${timelinesPrefix(clusterId)}${chain}.checked`;
}

export function isCheckedRecord(name: string): boolean {
  return /^[0-9a-f]{16}\/histories\/\d{8}T\d{9}Z-[0-9a-f]{8}\.checked$/.test(name);
}

/** Returns null for a name that `timelineRecordName` does not make. */
export function parseTimelineRecord(name: string): TimelineRecord | null {
  const [, cluster, chain, history] = pattern.exec(name) ?? [];
  if (chain === undefined) return null;
  return { clusterId: BigInt(`0x${cluster}`), chain, historyId: BigInt(`0x${history}`) };
}

/**
 * The timeline of a chain. Undefined without a record, as below cluster version 5, and if records disagree: a cluster and its copy
 * were then raised at the same time, and only the links tell their objects apart.
 */
export function timelineOf(
  records: readonly TimelineRecord[],
  { clusterId, chain }: ChainId,
): bigint | undefined {
  const [only, other] = records.filter((record) => record.clusterId === clusterId && record.chain === chain);
  return other === undefined ? only?.historyId : undefined;
}

/** Whether the ids show that two chains or snapshots are of different timelines. Equal ids prove nothing: a copy has the same. */
export function haveOtherTimelines(
  one: { readonly historyId?: bigint | undefined },
  other: { readonly historyId?: bigint | undefined },
): boolean {
  return one.historyId !== undefined && other.historyId !== undefined && one.historyId !== other.historyId;
}
