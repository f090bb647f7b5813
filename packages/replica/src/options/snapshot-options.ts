import type { SnapshotDirectory } from '@quorate/storage';

/** When the log is compacted, and how much of it stays. */
export type CompactionPolicy = {
  /** The log is compacted after this many applied entries, or after this many bytes. */
  readonly entries: number;
  readonly bytes: number;
  /**
   * The applied entries to keep, by number and size, so that a follower that was away for a short time needs no
   * snapshot.
   */
  readonly tailEntries: number;
  readonly tailBytes: number;
  /** Whether `bytes` and `tailBytes` shrink with a small state machine, whose snapshot is cheap. Default false. */
  readonly followsState?: boolean;
};

/** The limits of snapshot transfers between members. */
export type TransferLimits = {
  /** The size of the chunk that one call fetches, at most `pieceMaxBytes`, and the number of calls at a time. */
  readonly chunkMaxBytes: number;
  readonly windowChunks: number;
  /** The time limit of one call. A call for a chunk gets this time again for each earlier chunk that is still in flight. */
  readonly callTimeoutMs: number;
  /** The receiver's pause after a failed call, and the time without progress after which it gives up. */
  readonly retryMs: number;
  readonly patienceMs: number;
  /** The time for which a source keeps a file that no member reads. */
  readonly leaseMs: number;
  /** The most open files of a source, and the most members that read one file. */
  readonly filesMax: number;
  readonly receiversMax: number;
  /** The time after which a leader retries an offer that the follower does not use. */
  readonly offerMs: number;
};

/** The snapshot settings of a member. */
export type SnapshotOptions = {
  readonly directory: SnapshotDirectory;
  readonly compaction: CompactionPolicy;
  readonly transfer: TransferLimits;
};

/** The largest chunk of a snapshot in one response. It fits into the transport's limit. */
export const pieceMaxBytes = 512 * 1024;

export const defaultCompactionPolicy: CompactionPolicy = {
  entries: 100_000,
  bytes: 256 * 1024 * 1024,
  tailEntries: 5_000,
  tailBytes: 64 * 1024 * 1024,
};

export const defaultTransferLimits: TransferLimits = {
  chunkMaxBytes: 256 * 1024,
  windowChunks: 4,
  callTimeoutMs: 5_000,
  retryMs: 200,
  patienceMs: 15_000,
  leaseMs: 30_000,
  filesMax: 2,
  receiversMax: 16,
  offerMs: 5_000,
};
