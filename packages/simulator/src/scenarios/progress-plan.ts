import { defaultTransferLimits } from '@quorate/replica';
import type { Fault } from '../plan/fault.ts';
import type { ProgressPlan, RunPlan } from '../plan/plan.ts';
import { modeOf, planWith } from './scenario.ts';

/** When the faults begin. By then the members know how quick their network and their disks are. */
export const onsetMs = 8000;
/** Long enough to lose a lease, and for the first pause between handovers to end. */
export const lastsMs = 12_000;

export type Demands = Omit<ProgressPlan, 'fromMs' | 'putEveryMs'> & Partial<ProgressPlan>;
export type PlanChanges = Partial<Omit<RunPlan, 'seed' | 'faults'>>;

/**
 * A plan that demands progress: three members with the timing of a server, in one data centre. Any three seeds in a row
 * have all modes of replication.
 */
export function progressPlan(
  seed: number,
  faults: readonly Fault[],
  demands: Demands,
  changes: PlanChanges = {},
): RunPlan {
  const choices = {
    members: 3,
    mode: modeOf(seed),
    reads: 'read-index',
    // These clients are for the checks of safety. `vanilla` on slow disks has no room for them.
    clientsMax: demands.putEveryMs === undefined ? 2 : 0,
    watchersMax: 0,
    lessorsMax: 0,
    usersMax: 0,
    workersMax: 0,
  } as const;
  const { network, workload, watch } = planWith(seed, choices, {}, []);
  return planWith(
    seed,
    choices,
    {
      durationMs: onsetMs + lastsMs,
      tickMs: 100,
      heartbeatTicks: 1,
      preVote: true,
      checkQuorum: true,
      health: { silenceMinMs: 300, leaderPriorities: [] },
      network: { ...network, delayMeanUs: 300 },
      disk: { accessMeanUs: 30, syncMeanUs: 1000 },
      limits: {
        appendMaxEntries: null,
        inflightMaxMessages: null,
        inflightMaxBytes: null,
        applyMaxEntries: 1024,
        uncommittedMaxBytes: 1_048_576,
        pendingReadsMax: 1024,
        pendingProposalsMax: 1024,
      },
      compaction: { entries: 10_000, bytes: 10_000_000, tailEntries: 5000, tailBytes: 10_000_000 },
      transfer: defaultTransferLimits,
      segmentMaxBytes: 1_048_576,
      logCacheMaxBytes: 1_048_576,
      corruptionCheckIntervalMs: 60_000,
      workload: { ...workload, thinkMeanMs: 200, valueBytes: 0 },
      watch: { ...watch, compactMeanMs: null },
      progress: { fromMs: onsetMs, putEveryMs: 20, ...demands },
      ...changes,
    },
    faults,
  );
}
