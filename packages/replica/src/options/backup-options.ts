import type { Bucket, Sealer } from '@quorate/backup';
import type { Logger } from '../ports.ts';

/**
 * Continuous backup. Give all members the same options: the leader uploads, and the followers keep what they need to
 * take over.
 */
export type BackupOptions = {
  readonly bucket: Bucket;
  readonly sealer: Sealer;
  /** The retention period in milliseconds: every moment in it can be restored. The newest state is always kept. */
  readonly retentionMs: number;
  /** Default: the member's logger. */
  readonly logger?: Logger;
  /** Default: `defaultBackupLimits`. */
  readonly limits?: Partial<BackupLimits>;
};

/** The intervals of a continuous backup, and the limits of its cost. */
export type BackupLimits = {
  /**
   * The time between two uploads of changes, in milliseconds. A longer interval also makes listings and retention
   * rarer.
   */
  readonly segmentEveryMs: number;
  /** A segment ends at the first mark after so many bytes of entries. */
  readonly segmentMaxBytes: number;
  /** The precision of the times in a segment. */
  readonly markEveryMs: number;
  /**
   * A snapshot is due after this many segments, or when their stored size reaches both `snapshotAfterBytes` and the
   * size of the last snapshot.
   */
  readonly snapshotAfterSegments: number;
  readonly snapshotAfterBytes: number;
  /** The most log that a member keeps for the bucket. Beyond it, the chain is given up. */
  readonly backlogMaxBytes: number;
  /** How often a member lists its chain while there are writes. */
  readonly lookEveryMs: number;
  /** How often the leader removes old objects, and checks the chain of an idle cluster. */
  readonly tidyEveryMs: number;
  /** An upload without progress for so long is aborted. Its retries get up to 32 times as long. */
  readonly stallMs: number;
  /** Like `stallMs`, for snapshot uploads and retention, which are not urgent. */
  readonly snapshotStallMs: number;
  /** The longest pause before a retry. */
  readonly retryMaxMs: number;
  readonly snapshotRetryMaxMs: number;
  /** How long a stopping leader tries to upload its remaining entries. */
  readonly stopMaxMs: number;
};

export const defaultBackupLimits: BackupLimits = {
  segmentEveryMs: 7_000,
  segmentMaxBytes: 8 * 1024 * 1024,
  markEveryMs: 100,
  snapshotAfterSegments: 20_000,
  snapshotAfterBytes: 64 * 1024 * 1024,
  backlogMaxBytes: 512 * 1024 * 1024,
  lookEveryMs: 60_000,
  tidyEveryMs: 300_000,
  stallMs: 5_000,
  snapshotStallMs: 60_000,
  retryMaxMs: 4_000,
  snapshotRetryMaxMs: 60_000,
  stopMaxMs: 2_000,
};

/** What a member knows of the continuous backup. The leader knows best. */
export type BackupStatus = {
  /** The URL of the bucket, without secrets. */
  readonly url: string;
  /**
   * - `standby`: this member does not lead. `ageMs` is 0 until the bucket has lacked a write for three times
   *   `lookEveryMs`, as when the leader has another backup URL or none.
   * - `starting`: it looks for a chain to continue, or uploads the first snapshot of a new one.
   * - `shipping`: it uploads the changes, if there are any.
   * - `failing`: its last attempt has failed, and it retries. `error` says why.
   */
  readonly state: 'standby' | 'starting' | 'shipping' | 'failing';
  /**
   * The age of the oldest write that cannot be restored from the bucket yet, in milliseconds. 0 if there is none. If
   * `segmentEveryMs` is above its default, the difference is not counted.
   */
  readonly ageMs: number;
  /** The newest revision that this leader knows to be restorable, or null. */
  readonly revision: number | null;
  /** The first snapshot and the end of the chain that this member knows to be restorable, or null. */
  readonly span: Readonly<
    Record<'from' | 'to', { readonly revision: number; readonly wallMs: number }>
  > | null;
  /** Why uploads or the removal of old objects fail, or null if they work. */
  readonly error: string | null;
  /** Counters since the member's start. */
  readonly segmentsUploaded: number;
  readonly snapshotsUploaded: number;
  readonly uploadedBytes: number;
  readonly failures: number;
  /** How often a chain could not be continued, which leaves a period that cannot be restored. */
  readonly chainsGivenUp: number;
};
