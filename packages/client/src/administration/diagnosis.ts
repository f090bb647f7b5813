import type { diagnostics } from '@quorate/protocol';

/** A member's report about its disk and its peers. Times are in milliseconds. */
export type MemberDiagnosis = {
  readonly memberId: bigint;
  /** The release of Quorate that the member runs. */
  readonly version: string;
  readonly disk: {
    readonly dataDirectory: string;
    readonly freeBytes: number;
    readonly totalBytes: number;
    /** The times of several attempts to write and flush a small file. */
    readonly flushMs: readonly number[];
    /** The error of the disk check; null if there was none. */
    readonly problem: string | null;
  };
  readonly peers: readonly PeerDiagnosis[];
  /** The URLs at which other hosts reach the member without TLS. */
  readonly plaintextUrls: readonly string[];
  /** Its `--leader-priority`. Absent if that is 0. */
  readonly leaderPriority?: number;
};

export type PeerDiagnosis = {
  readonly memberId: bigint;
  /** The reason why the peer did not answer; null if it answered. */
  readonly problem: string | null;
  readonly roundTripMs: number;
  /** How far its clock is ahead of the member's clock, with an error of up to half a round trip. */
  readonly clockOffsetMs: number;
  readonly version: string;
};

export function toMemberDiagnosis(response: diagnostics.DiagnoseResponse): MemberDiagnosis {
  const { memberId, version, disk, peers, plaintextUrls, leaderPriority = 0 } = response;
  return {
    memberId,
    version,
    disk: {
      dataDirectory: disk?.dataDirectory ?? '',
      freeBytes: disk?.freeBytes ?? 0,
      totalBytes: disk?.totalBytes ?? 0,
      flushMs: (disk?.flushUs ?? []).map((us) => us / 1000),
      problem: disk?.problem === '' ? null : (disk?.problem ?? 'the member does not say'),
    },
    peers: peers.map((peer) => ({
      memberId: peer.memberId,
      problem: peer.problem === '' ? null : peer.problem,
      roundTripMs: peer.roundTripUs / 1000,
      clockOffsetMs: peer.clockOffsetUs / 1000,
      version: peer.version,
    })),
    plaintextUrls,
    ...(leaderPriority !== 0 && { leaderPriority }),
  };
}
