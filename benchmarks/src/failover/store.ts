import type { Cluster, System } from '@quorate/bench';

/**
 * A replicated store as a client sees it: through the plainest protocol that it has, without a client library whose
 * pauses between attempts would count.
 */
export type Store = {
  readonly system: System;
  /** Prepares an empty cluster that has just been started. May reject while nobody leads. */
  readonly prepare: (cluster: Cluster) => Promise<void>;
  /** The position of the member that leads. May reject while nobody does. */
  readonly leader: (cluster: Cluster) => Promise<number>;
  /** Writes a key once, through one member. Resolves when the store has acknowledged it. */
  readonly put: (cluster: Cluster, member: number, key: string) => Promise<void>;
  /** All keys that begin with `prefix`, from the member that leads. */
  readonly keys: (cluster: Cluster, member: number, prefix: string) => Promise<readonly string[]>;
  /** Starts what else the store needs, such as sentinels, and returns what ends it. */
  readonly attend?: (cluster: Cluster, directory: string) => Promise<AsyncDisposable>;
};
