import { balancerScenarios } from './behind-balancer.ts';
import { backupScenarios } from './continuous-backup.ts';
import { crashDuringApply } from './crash-during-apply.ts';
import { damagedSegment } from './damaged-segment.ts';
import { damagedSnapshot } from './damaged-snapshot.ts';
import { damagedState } from './damaged-state.ts';
import { downtimeScenarios } from './expiry-in-downtime.ts';
import { followerAfterCompaction } from './follower-after-compaction.ts';
import { fullQuota } from './full-quota.ts';
import { halfWrittenSnapshot } from './half-written-snapshot.ts';
import { unhealthyLeaderScenarios } from './unhealthy-leader.ts';
import { interruptedInstall } from './interrupted-install.ts';
import { laggingFollower } from './lagging-follower.ts';
import { largeState } from './large-state.ts';
import { unhealthyFavourite, leaderPriority } from './leader-priority.ts';
import { leaderChangeDuringTransfer } from './leader-change-during-transfer.ts';
import { misdirectedRepair } from './misdirected-repair.ts';
import { outdatedDraft } from './outdated-draft.ts';
import { overloadScenarios } from './overload.ts';
import { overwrittenConfiguration } from './overwritten-configuration.ts';
import { pausedLeader } from './paused-leader.ts';
import { pipelinedLogins } from './pipelined-logins.ts';
import { pipelinedWrites } from './pipelined-writes.ts';
import { powerLossAfterRename } from './power-loss-after-rename.ts';
import { revisionAfterPowerLoss } from './revision-after-power-loss.ts';
import type { Scenario } from './scenario.ts';
import { silentClock } from './silent-clock.ts';
import { steadyLeaderScenarios } from './steady-leader.ts';
import { tombstoneCompaction } from './tombstone-compaction.ts';
import { tornTail } from './torn-tail.ts';
import { watchedTombstone } from './watched-tombstone.ts';
import { watchBacklog } from './watch-backlog.ts';
import { watchFutureStart } from './watch-future-start.ts';
import { watchProgressOvertakes } from './watch-progress-overtakes.ts';
import { writeProposedTwice } from './write-proposed-twice.ts';

/** The first thirteen are bugs of other stores. The others come from this project. */
export const scenarios: readonly Scenario[] = [
  pausedLeader,
  tombstoneCompaction,
  revisionAfterPowerLoss,
  crashDuringApply,
  tornTail,
  watchProgressOvertakes,
  watchFutureStart,
  watchedTombstone,
  followerAfterCompaction,
  interruptedInstall,
  leaderChangeDuringTransfer,
  powerLossAfterRename,
  damagedSnapshot,
  damagedState,
  damagedSegment,
  misdirectedRepair,
  laggingFollower,
  halfWrittenSnapshot,
  largeState,
  fullQuota,
  overwrittenConfiguration,
  watchBacklog,
  writeProposedTwice,
  pipelinedWrites,
  pipelinedLogins,
  ...unhealthyLeaderScenarios,
  ...steadyLeaderScenarios,
  leaderPriority,
  unhealthyFavourite,
  ...balancerScenarios,
  ...backupScenarios,
  ...downtimeScenarios,
  ...overloadScenarios,
  silentClock,
  outdatedDraft,
];

/** Throws a RangeError for an unknown name. */
export function findScenario(name: string): Scenario {
  const found = scenarios.find((scenario) => scenario.name === name);
  if (found === undefined) {
    throw new RangeError(`there is no scenario "${name}"`);
  }
  return found;
}
