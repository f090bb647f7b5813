import { crc32 } from '@quorate/storage';

/** One timeline of one cluster. */
export type ChainId = {
  readonly clusterId: bigint;
  /** See `newChainName`. */
  readonly chain: string;
};

/** Timestamps that are out of order by no more than this are not taken for a wrong clock. */
export const clockToleranceMs = 1_500;

/** By `wallMs`, the entries through `index` were applied, and the store had `revision`. */
export type LogTimeMark = { readonly index: number; readonly revision: number; readonly wallMs: number };

/**
 * The end of an object. `link` is a checksum of all entries of the chain through `index`: see `linkAfter`. The first snapshot
 * of a chain may have any.
 */
export type ChainPoint = LogTimeMark & { readonly link: number };

/** A snapshot file of the state after the entry `index`. */
export type SnapshotObject = ChainId &
  ChainPoint & {
    readonly kind: 'snapshot';
    /** The size of the object, if it is from a catalog. */
    readonly sizeBytes?: number;
  };

/** The log entries from `firstIndex` through `index`. `previousLink` is the link before them. */
export type SegmentObject = ChainId &
  ChainPoint & {
    readonly kind: 'segment';
    readonly firstIndex: number;
    readonly previousLink: number;
    /** Only if its timestamps go back. */
    readonly range?: TimeRange;
  };

/** The lowest and the highest of some timestamps. */
export type TimeRange = { readonly lowMs: number; readonly highMs: number };

/** What the name of an object says (FORMAT.md, "Names"). */
export type BackupObject = SnapshotObject | SegmentObject;

const time = String.raw`\d{8}T\d{9}Z`;
const chainPattern = String.raw`([0-9a-f]{16})/(${time}-[0-9a-f]{8})/`;
const pointPattern = String.raw`(\d{16})-r(\d{1,16})-(${time})-([0-9a-f]{8})`;
const snapshotPattern = new RegExp(String.raw`^${chainPattern}snapshots/${pointPattern}\.snapshot$`);
const segmentPattern = new RegExp(
  String.raw`^${chainPattern}segments/${pointPattern}-(\d{1,16})-([0-9a-f]{8})(?:-(${time})-(${time}))?\.segment$`,
);

/** Names a chain by its start, so that chains sort by age, and by a random integer below 2^32. */
export function newChainName(wallMs: number, random: number): string {
  return `${formatTime(wallMs)}-${hex(random, 8)}`;
}

/** When a chain began. NaN if it is not the name of a chain. */
export function chainStartMs(chain: string): number {
  const snapshot = `${'0'.repeat(16)}-r1-${chain}.snapshot`;
  return parseObjectName(chainPrefix({ clusterId: 0n, chain }, 'snapshot') + snapshot)?.wallMs ?? Number.NaN;
}

/** The last 24 bits in the name of a chain that replaces another of the same timeline. */
export function replacementCheck(replaced: string, startMs: number): number {
  return crc32(`${replaced} ${startMs}`) % 2 ** 24;
}

/** Whether `chain` was named as the replacement of `older`. */
export function replaces(chain: string, older: string): boolean {
  return (
    older < chain && Number.parseInt(chain.slice(-6), 16) === replacementCheck(older, chainStartMs(chain))
  );
}

export function clusterPrefix(clusterId: bigint): string {
  return `${hex(clusterId, 16)}/`;
}

/** What the names of a chain's objects begin with, or of those of one kind. These sort by their last index. */
export function chainPrefix({ clusterId, chain }: ChainId, kind?: BackupObject['kind']): string {
  return `${clusterPrefix(clusterId)}${chain}/${kind === undefined ? '' : `${kind}s/`}`;
}

export function objectName(object: BackupObject): string {
  const { kind, index, revision, wallMs, link } = object;
  const end = `${String(index).padStart(16, '0')}-r${revision}-${formatTime(wallMs)}-${hex(link, 8)}`;
  const start = kind === 'segment' ? `-${object.firstIndex}-${hex(object.previousLink, 8)}` : '';
  const range = kind === 'segment' ? object.range : undefined;
  const times = range === undefined ? '' : `-${formatTime(range.lowMs)}-${formatTime(range.highMs)}`;
  return `${chainPrefix(object, kind)}${end}${start}${times}.${kind}`;
}

/** Returns null for a name that `objectName` does not make. */
export function parseObjectName(name: string): BackupObject | null {
  const match = segmentPattern.exec(name) ?? snapshotPattern.exec(name);
  if (match === null) return null;
  const [, cluster, chain = '', index, revision, at = '', link, firstIndex, previousLink, low, high = ''] =
    match;
  const end = {
    clusterId: BigInt(`0x${cluster}`),
    chain,
    index: Number(index),
    revision: Number(revision),
    wallMs: parseTime(at),
    link: Number(`0x${link}`),
  };
  if (end.wallMs < 0 || !Number.isSafeInteger(end.index)) return null;
  const object: BackupObject =
    firstIndex === undefined
      ? { kind: 'snapshot', ...end }
      : {
          kind: 'segment',
          ...end,
          firstIndex: Number(firstIndex),
          previousLink: Number(`0x${previousLink}`),
          ...(low !== undefined && { range: { lowMs: parseTime(low), highMs: parseTime(high) } }),
        };
  if (object.kind === 'segment' && object.firstIndex > object.index) return null;
  return objectName(object) === name ? object : null;
}

const dayMs = 86_400_000;

/** The days from 1970 to the first of a month, in the Gregorian calendar. Month 13 is the next January. */
function daysBefore(year: number, month: number): number {
  // Years that begin in March have the leap day at their end.
  const [years, months] = month > 2 ? [year, month - 3] : [year - 1, month + 9];
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  return years * 365 + leapDays + Math.floor((153 * months + 2) / 5) - 719_468;
}

/** Such as `20261226T130500000Z`. This package uses no `Date`, which could read the clock. */
function formatTime(wallMs: number): string {
  const days = Math.floor(wallMs / dayMs);
  let [year, month] = [1970 + Math.floor(days / 366), 1];
  while (daysBefore(year + 1, 1) <= days) year += 1;
  while (daysBefore(year, month + 1) <= days) month += 1;
  const ms = wallMs - days * dayMs;
  const two = (value: number): string => String(Math.floor(value)).padStart(2, '0');
  const date = `${year}${two(month)}${two(days - daysBefore(year, month) + 1)}`;
  const seconds = String(Math.floor(ms % 60_000)).padStart(5, '0');
  return `${date}T${two(ms / 3_600_000)}${two((ms / 60_000) % 60)}${seconds}Z`;
}

function parseTime(text: string): number {
  const at = (start: number, end: number): number => Number(text.slice(start, end));
  const days = daysBefore(at(0, 4), at(4, 6)) + at(6, 8) - 1;
  return days * dayMs + at(9, 11) * 3_600_000 + at(11, 13) * 60_000 + at(13, 18);
}

function hex(value: number | bigint, digits: number): string {
  return value.toString(16).padStart(digits, '0');
}
