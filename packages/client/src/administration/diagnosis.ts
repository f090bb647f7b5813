import type { BackupState, diagnostics } from '@quorate/protocol';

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
  /** Absent if the member has no `--backup-url`. */
  readonly backup?: BackupDiagnosis;
  /** The newest backup chain that the member sees. Empty if there is none, absent if unknown. */
  readonly backupChain?: string;
  /**
   * The options that all members should share. `effect` is what to compare, and `argument` the value for a new member; either
   * is empty where it does not apply. Absent for releases before 0.3.0.
   */
  readonly settings?: readonly {
    readonly name: string;
    readonly effect: string;
    readonly argument: string;
  }[];
  /** What the member itself finds wrong. Absent for releases before 0.3.0. */
  readonly concerns?: readonly {
    readonly check: string;
    readonly isFailure: boolean;
    readonly text: string;
    readonly advice: string;
  }[];
  /** Absent for releases before 0.3.0. */
  readonly history?: {
    /** The puts and deletions since the compacted revision. */
    readonly changes: number;
    /**
     * `periodic`, `revision` or `all`, if the options say so. Otherwise `default`, or `unset` for an upgraded or restored store.
     * With these two, the other fields have the default retention.
     */
    readonly rule: string;
    readonly retentionMs: number;
    /** The number of revisions to keep, or with the default retention the least number of replaced versions. */
    readonly count: number;
  };
};

/** The continuous backup, as one member sees it. The writer knows best: the others look every minute. */
export type BackupDiagnosis = {
  readonly url: string;
  /** Tells keys apart, and does not reveal them. Null if the backup is not encrypted. */
  readonly keyId: string | null;
  readonly retentionMs: number;
  /** Whether the member leads, and so writes the backup. */
  readonly isWriter: boolean;
  /** For how long the oldest change that the backup lacks has waited. 0 if it lacks none. */
  readonly ageMs: number;
  /** The first moment of the current chain, with its time since 1970. Null while there is none. */
  readonly oldest: { readonly revision: number; readonly timeMs: number } | null;
  /** The last moment that can be restored. Null while there is none. */
  readonly newest: { readonly revision: number; readonly timeMs: number } | null;
  /** Why the last attempt failed; null if it succeeded. */
  readonly problem: string | null;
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
  const { memberId, version, disk, peers, plaintextUrls, leaderPriority = 0, backup, history } = response;
  const { backupChain, settings, concerns } = response;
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
    ...(backup !== undefined && { backup: toBackupDiagnosis(backup) }),
    ...(history !== undefined && { history }),
    ...(backupChain !== undefined && { backupChain }),
    ...(settings !== undefined && { settings: settings.options }),
    ...(concerns !== undefined && { concerns: concerns.found }),
  };
}

function toBackupDiagnosis({ keyId, oldest, newest, problem, ...rest }: BackupState): BackupDiagnosis {
  return {
    ...rest,
    keyId: keyId === '' ? null : keyId,
    oldest: oldest ?? null,
    newest: newest ?? null,
    problem: problem === '' ? null : problem,
  };
}
