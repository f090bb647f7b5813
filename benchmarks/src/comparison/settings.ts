import type { Engine, ReplicationMode } from '../options.ts';

/** What is measured, and for how long. It is the same for all systems. */
export type Settings = {
  /** The names of the rows. */
  readonly only: readonly string[];
  /** Of the large store. */
  readonly keys: number;
  readonly smallKeys: number;
  /** Over how many keys the watchers are spread, with a row for each number. */
  readonly watchedKeys: readonly number[];
  readonly watchers: number;
  /** The connections of the watchers. */
  readonly streams: number;
  /** Puts of watched keys that are under way at a time, at most one for each key. */
  readonly watchInFlight: number;
  /** Puts a second in the rows with a steady rate. */
  readonly rate: number;
  /** Of the large store's members. */
  readonly snapshotCount: number;
  readonly valueSizeBytes: number;
  readonly plaintext: boolean;
  readonly connections: number;
  /** Requests under way at a time, on all connections together. */
  readonly inFlight: number;
  readonly durationSeconds: number;
  readonly warmUpSeconds: number;
  readonly rounds: number;
  /** The rounds of the rows that usually have a single one. */
  readonly singleRounds: number;
  readonly members: number;
  readonly replication: ReplicationMode;
  readonly engine: Engine;
  /** The directory for CPU profiles of the first system. */
  readonly profile?: string;
};
