import type { RandomStream } from '@quorate/raft/testing';
import type { Report } from '../cluster/run-observer.ts';
import type { SnapshotTransfers } from '../cluster/snapshot-transfers.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import type { Network } from '../network/network.ts';
import type { SlipPlan } from '../plan/draw-slips.ts';
import type { RunPlan } from '../plan/plan.ts';

/** What the hosts, the client and the operator share while the operator makes slips. */
export type SlipWorld = {
  readonly plan: RunPlan;
  readonly slips: SlipPlan;
  readonly kernel: Kernel;
  readonly trace: Trace;
  readonly network: Network;
  readonly transfers: SnapshotTransfers;
  readonly random: RandomStream;
  readonly report: Report;
};
