import type { Bucket, Sealer } from '@quorate/backup/internal';
import type { Logger } from '../ports.ts';

/** Continuous backup. Give all members the same: the leader uploads, and the others keep what they need to take over. */
export type BackupOptions = {
  readonly bucket: Bucket;
  readonly sealer: Sealer;
  /** Every moment of this last period can be restored, in milliseconds. The newest state is kept whatever its age. */
  readonly retentionMs: number;
  /** Default: the member's. */
  readonly logger?: Logger;
  /** Default: `defaultBackupLimits`. */
  readonly limits?: Partial<BackupLimits>;
  /** @internal */
  readonly historyObserver?: HistoryObserver;
};

/** Learns that the backup gets a history which it did not have. */
export interface HistoryObserver {
  /** The leader begins the first chain of its history, which is named by `startMs`. Never rejects. */
  beginsHistory(startMs: number): Promise<void>;
}

/** The rhythm of a continuous backup, and the most that it may cost. */
export type BackupLimits = {
  /** The time between two uploads of changes, in milliseconds. A longer one also makes listings and retention rarer. */
  readonly segmentEveryMs: number;
  /** A segment ends at the first mark after so many bytes of entries. */
  readonly segmentMaxBytes: number;
  /** The precision of the times in a segment. */
  readonly markEveryMs: number;
  /** A snapshot follows so many segments, or segments of this stored size if that exceeds the last snapshot's. */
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
  /** The same for a snapshot and for retention, which are in no hurry. */
  readonly snapshotStallMs: number;
  /** The longest pause before a retry. */
  readonly retryMaxMs: number;
  readonly snapshotRetryMaxMs: number;
  /** How long a stopping leader tries to upload its rest. */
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
   * - `standby`: this member does not lead. Its age is 0 until it has missed a write in the bucket for three looks, as when the leader has another URL or none.
   * - `starting`: it looks for a chain to continue, or uploads the first snapshot of a new one.
   * - `shipping`: it uploads the changes, if there are any.
   * - `failing`: its last attempt has failed, and it retries. `error` says why.
   */
  readonly state: 'standby' | 'starting' | 'shipping' | 'failing';
  /** The age of the oldest write that cannot be restored from the bucket yet, in milliseconds. 0 if there is none. What `segmentEveryMs` has above its default is not counted. */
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
