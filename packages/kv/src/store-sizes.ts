/** The number of objects in a store, for metrics. */
export type StoreSizes = {
  /** Keys that exist, or existed at a revision that is not compacted. */
  readonly keys: number;
  /** Keys that exist now. */
  readonly existingKeys: number;
  readonly leases: number;
  readonly watchers: number;
  /** Watchers that have not received all past events yet. */
  readonly watchersBehind: number;
};
