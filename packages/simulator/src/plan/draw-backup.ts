import type { RandomStream } from '@quorate/raft/testing';
import type { Fault } from './fault.ts';
import type { BackupPlan, BucketFault, RunPlan } from './plan.ts';

/** Short periods and small limits, so that a run has many segments and snapshots, gives up chains, and removes old objects. */
export function drawBackup(
  random: RandomStream,
  { durationMs, members, workload }: RunPlan,
  hasFaults: boolean,
): BackupPlan {
  const faults = Array.from(
    { length: hasFaults ? random.pick([0, 2, 4, 8]) : 0 },
    (): BucketFault => ({
      kind: random.pick(['down', 'slow', 'hanging', 'full', 'lost-answers', 'lost-answers', 'late-effects']),
      atMs: random.integer(durationMs),
      forMs: random.pick([300, 1000, 4000]),
      host: random.chance(0.7) ? null : random.integer(members),
    }),
  );
  return {
    retentionMs: random.pick([1000, 3000, 3_600_000]),
    limits: {
      segmentEveryMs: random.pick([50, 200]),
      segmentMaxBytes: random.pick([2000, 1_000_000]),
      markEveryMs: 20,
      snapshotAfterSegments: random.pick([3, 10, 1000]),
      snapshotAfterBytes: random.pick([5000, 1_000_000]),
      // Even the small backlog holds the writes between two uploads. Otherwise no chain would reach its first snapshot.
      backlogMaxBytes: random.pick([20_000 + 200 * workload.valueBytes, 100_000_000, 100_000_000]),
      lookEveryMs: 300,
      tidyEveryMs: 400,
      stallMs: 500,
      snapshotStallMs: 500,
      retryMaxMs: 200,
      snapshotRetryMaxMs: 400,
      stopMaxMs: 100,
    },
    latencyMeanUs: random.pick([500, 5000]),
    faults,
  };
}

/** A clock that is wrong for a while, on one host or on all, and is then corrected. */
export function drawWrongClocks(
  random: RandomStream,
  { durationMs, members }: Pick<RunPlan, 'durationMs' | 'members'>,
): Fault[] {
  if (random.chance(0.7)) return [];
  const hosts = random.chance(0.3)
    ? Array.from({ length: members }, (_, host) => host)
    : [random.integer(members)];
  const byMs = random.pick([-86_400_000, -5000, 5000, 86_400_000]);
  const atMs = random.integer(durationMs);
  const untilMs = Math.min(durationMs - 1, atMs + random.pick([300, 3000]));
  return hosts.flatMap((target) => [
    { atMs, kind: 'wall-clock-jump', target, byMs },
    { atMs: untilMs, kind: 'wall-clock-jump', target, byMs: -byMs },
  ]);
}
