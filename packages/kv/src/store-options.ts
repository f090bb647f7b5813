import { type CheckpointOptions, defaultCheckpointOptions } from './index-checkpoint/index-checkpointer.ts';
import { countStepKeys } from './mvcc/quota-table.ts';
import { defaultSliceKeys } from './mvcc/versioned-map.ts';
import type { WatchOptions } from './watch/watch-hub.ts';

export type StoreOptions = {
  /** The most comparisons of a transaction, and operations in each of its lists. Default 128. */
  readonly transactionMaxOperations?: number;
  /**
   * Applied entries are committed to the engine in batches: when there are this many entries or changed leases, or when
   * their records have this many bytes. Before that they are only in memory, and a restart applies them again. Default
   * 1,024 and 1 MiB. The limits double while the engine finishes its background work (see `EngineUpkeep`).
   */
  readonly commitMaxEntries?: number;
  readonly commitMaxBytes?: number;
  /** The most keys that one call of `applySlice` visits to delete them. Default 2,048. */
  readonly deletionSliceKeys?: number;
  /**
   * The live keys that one command adds to the first count of a quota. Default 512, which is frozen with the cluster
   * version. Only tests change it, for all stores that apply the same log.
   */
  readonly countStepKeys?: number;
  /** The memory for the answers of running reads. The largest answer may take four fifths of it. Default 320 MiB. */
  readonly readsMaxBytes?: number;
  /** The memory for the cache of records that long range reads have returned. Default 64 MiB. */
  readonly listCacheMaxBytes?: number;
  readonly checkpoint?: CheckpointOptions;
  readonly watch?: WatchOptions;
};

export const defaultStoreOptions: Required<StoreOptions> = {
  transactionMaxOperations: 128,
  commitMaxEntries: 1024,
  commitMaxBytes: 1024 * 1024,
  deletionSliceKeys: defaultSliceKeys,
  countStepKeys,
  readsMaxBytes: 320 * 1024 * 1024,
  listCacheMaxBytes: 64 * 1024 * 1024,
  checkpoint: defaultCheckpointOptions,
  watch: {},
};

/** The most slices of a large entry whose records stay uncommitted while the engine finishes its background work. */
export const waitingSlicesMax = 8;
/** The factor by which batches may be larger while the engine finishes its background work. */
export const upkeepFactor = 2;
