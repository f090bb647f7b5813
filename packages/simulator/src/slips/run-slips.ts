import { seededRandom } from '@quorate/raft/testing';
import type { Violation } from '../cluster/run-observer.ts';
import { SnapshotTransfers } from '../cluster/snapshot-transfers.ts';
import { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import { Network } from '../network/network.ts';
import type { SlipPlan } from '../plan/draw-slips.ts';
import type { RunPlan } from '../plan/plan.ts';
import { CopyJudge } from './copy-judge.ts';
import { CopyOperator } from './copy-operator.ts';
import { Operator, type OperatorParts } from './operator.ts';
import { SlipBackup } from './slip-backup.ts';
import { SlipClient } from './slip-client.ts';
import { SlipHost } from './slip-host.ts';
import { type JudgedFigures, SlipJudge } from './slip-judge.ts';
import { Troublemaker } from './troublemaker.ts';

export type SlipFigures = JudgedFigures & {
  /** The partitions and the faults of disks, and the states that were restored from the backup. */
  readonly faults: number;
  readonly restores: number;
};

export type SlipResult = {
  readonly violation: Violation | null;
  readonly figures: SlipFigures;
  readonly hadSlowTransfer: boolean;
};

/**
 * Lets the operator make a slip with a cluster that has the settings, the disks and the constant network faults of the plan.
 * `slips` may add partitions, faults of disks and a backup.
 * Its members start at the highest version, and have no quota. A test may pass its own `operate`, to take the operator's steps in a fixed order.
 */
export async function runSlips(
  drawn: RunPlan,
  slips: SlipPlan,
  lines: Trace,
  operate = runOperator,
): Promise<SlipResult> {
  const plan = { ...drawn, versions: undefined, quotaBytes: undefined, memberLimits: undefined };
  const kernel = new Kernel();
  const trace = lines.on(kernel);
  const random = seededRandom(plan.seed, 'slips');
  const newNetwork = (): Network =>
    new Network({ kernel, random, profile: plan.network, hostCount: plan.members, trace });
  const outcome: { violation: Violation | null; isDone: boolean } = { violation: null, isDone: false };
  const report = (violation: Violation): void => {
    outcome.violation ??= violation;
  };
  const broken = (error: unknown): void => {
    const explanation = error instanceof Error ? (error.stack ?? error.message) : String(error);
    report({ property: 'broken-run', explanation });
  };
  const transfers = new SnapshotTransfers(plan, kernel, trace);
  const world = { plan, slips, kernel, trace, network: newNetwork(), transfers, random, report };
  const hosts: SlipHost[] = [];
  const judge = slips.kind === 'old-copies' ? new CopyJudge(world, hosts) : new SlipJudge(report, hosts);
  const isShared = slips.kind === 'shared-backup-url';
  const backup = slips.hasBackup === true || isShared ? new SlipBackup(world, judge.timelines) : null;
  while (hosts.length < plan.members) hosts.push(new SlipHost(world, hosts, judge, backup));
  // Staging has the same addresses in a network of its own.
  const stagingHosts: SlipHost[] = [];
  const stagingWorld = { ...world, network: newNetwork() };
  while (stagingHosts.length < (isShared ? plan.members : 0))
    stagingHosts.push(new SlipHost(stagingWorld, stagingHosts, judge, backup));
  const troublemaker = new Troublemaker(world, hosts);
  const client = new SlipClient(world, [...hosts, ...stagingHosts], judge);
  kernel.schedule(0, () => {
    client.start();
    const parts = { world, hosts, stagingHosts, judge, client, troublemaker, backup };
    operate(parts).then(() => (outcome.isDone = true), broken);
  });
  await kernel.run(Number.MAX_SAFE_INTEGER, () => outcome.isDone || outcome.violation !== null).catch(broken);
  trace.story('operator', 'ends the slips');
  const figures = { ...judge.figures, faults: troublemaker.faults, restores: backup?.restores ?? 0 };
  return { violation: outcome.violation, figures, hadSlowTransfer: transfers.wasSlow };
}

async function runOperator({ judge, ...parts }: OperatorParts<CopyJudge | SlipJudge>): Promise<void> {
  const operator =
    judge instanceof CopyJudge ? new CopyOperator({ ...parts, judge }) : new Operator({ ...parts, judge });
  return operator.run();
}
