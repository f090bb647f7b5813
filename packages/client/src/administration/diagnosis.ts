import type { BackupState, diagnostics } from '@quorate/protocol';

/** A member's report about its disk and its peers. Times are in milliseconds. */
export type MemberDiagnosis = {
  readonly memberId: bigint;
  /** The release of Quorate that the member runs. */
  readonly version: string;
  readonly disk: {
    readonly dataDirectory: string;
    readonly freeBytes: number;
    /** 0 if the file system reports no size. `freeBytes` is 0 then too. */
    readonly totalBytes: number;
    /** How long it took to write and flush a small file, for each of several measurements. */
    readonly flushMs: readonly number[];
    /** The error of the disk check; null if there was none. */
    readonly problem: string | null;
  };
  readonly peers: readonly PeerDiagnosis[];
  /** The URLs at which other hosts reach the member without TLS. */
  readonly plaintextUrls: readonly string[];
  /** The member's `--leader-priority`. Absent if that is 0. */
  readonly leaderPriority?: number;
  /** Absent if the member has no `--backup-url`. */
  readonly backup?: BackupDiagnosis;
  /**
   * The name of the newest chain that the member sees in the continuous backup. A chain is a snapshot and the changes
   * after it. The name is empty if the backup has no chain. The field is absent if the newest chain is unknown.
   */
  readonly backupChain?: string;
  /** The options that should be equal on all members. */
  readonly settings?: readonly {
    readonly name: string;
    /**
     * The text that should be equal on all members. It is the option's value or, if the value is a file path, a
     * description of that file. Empty if this option is not compared between members.
     */
    readonly effect: string;
    /** The value to give this option on a new member. Empty if a new member needs no value. */
    readonly argument: string;
  }[];
  /** The problems that the member has detected in itself. */
  readonly concerns?: readonly {
    readonly check: string;
    readonly isFailure: boolean;
    readonly text: string;
    readonly advice: string;
  }[];
  /** The size of the store's history, and how much history is kept. */
  readonly history?: {
    /** The puts and deletions since the compacted revision. */
    readonly changes: number;
    /**
     * The rule for how much history is kept:
     * - `periodic`, `revision` or `all`: the operator has configured this rule.
     * - `default`: no rule is configured, and the default retention applies.
     * - `unset`: no rule is configured, and the default retention does not apply, because the store was upgraded or
     *   restored.
     *
     * With `default` and `unset`, `retentionMs` and `count` describe the default retention.
     */
    readonly rule: string;
    readonly retentionMs: number;
    /**
     * The meaning depends on `rule`:
     * - `revision`: the number of revisions to keep.
     * - `default` or `unset`: the minimum number of old key versions that the default retention keeps. A version is old
     *   once a later write has replaced it.
     * - Any other rule: always 0.
     */
    readonly count: number;
    /** How far back the kept history reaches now, in milliseconds. Absent if the member does not know. */
    readonly reachMs?: number | undefined;
  };
};

/**
 * The continuous backup, as one member sees it. The leader writes the backup, so its report is current. The other
 * members check the backup only once a minute.
 */
export type BackupDiagnosis = {
  readonly url: string;
  /** Identifies the encryption key without revealing it. Null if the backup is not encrypted. */
  readonly keyId: string | null;
  readonly retentionMs: number;
  /** Whether the member is the leader. Only the leader writes the backup. */
  readonly isWriter: boolean;
  /** The backup's lag: the age of the oldest change that is not backed up yet. 0 if the backup is up to date. */
  readonly ageMs: number;
  /** Unless this is true, `ageMs` is a lower bound, because a member counts at most from its own start. */
  readonly isAgeExact?: boolean | undefined;
  /**
   * The earliest restore point of the current backup chain, with its time in milliseconds since 1970. Null while there is
   * none.
   */
  readonly oldest: { readonly revision: number; readonly timeMs: number } | null;
  /** The latest restore point. Null while there is none. */
  readonly newest: { readonly revision: number; readonly timeMs: number } | null;
  /** Why the last attempt to upload to the backup, or to remove old objects from it, failed. Null if it succeeded. */
  readonly problem: string | null;
};

export type PeerDiagnosis = {
  readonly memberId: bigint;
  /** The reason why the peer did not answer; null if it answered. */
  readonly problem: string | null;
  readonly roundTripMs: number;
  /** How far the peer's clock is ahead of the member's clock, with an error of up to half a round trip. */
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
