import type { Cluster, Trace } from '@quorate/simulator/cluster';
import type { SimulatedTime } from './simulated-time.ts';

/** What all processes of a test cluster share. */
export type World = {
  readonly seed: number;
  readonly time: SimulatedTime;
  readonly trace: Trace;
  readonly cluster: Cluster;
};
