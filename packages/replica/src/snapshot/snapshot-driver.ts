import type { RaftCore } from '@quorate/raft';
import type { Applier } from '../driver/applier.ts';
import type { Driver } from '../driver/driver.ts';
import type { ReplicaOptions } from '../options/replica-options.ts';

/** What snapshots need of their member. */
export type SnapshotDriver = Pick<
  Driver,
  | 'store'
  | 'log'
  | 'persister'
  | 'clock'
  | 'electionTimeoutMs'
  | 'logger'
  | 'callPeer'
  | 'nameOf'
  | 'enqueue'
  | 'step'
  | 'stepNow'
  | 'corruptionGate'
  | 'fail'
> & {
  readonly options: Pick<ReplicaOptions, 'clusterId' | 'random' | 'snapshots'>;
  readonly core: Pick<RaftCore, 'commit' | 'snapshotIndex' | 'describeSnapshot' | 'needsSnapshot' | 'status'>;
  readonly applier: Pick<Applier, 'drop' | 'replaced'>;
};
