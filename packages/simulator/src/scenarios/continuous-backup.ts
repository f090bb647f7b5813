import { type RandomStream, seededRandom } from '@quorate/raft/testing';
import type { Fault } from '../plan/fault.ts';
import type { BackupPlan, BucketFault, RunPlan } from '../plan/plan.ts';
import { planWith, type Scenario } from './scenario.ts';

function backupWith(faults: readonly BucketFault[]): BackupPlan {
  return {
    retentionMs: 3_600_000,
    limits: {
      segmentEveryMs: 200,
      segmentMaxBytes: 3000,
      markEveryMs: 20,
      snapshotAfterSegments: 1000,
      snapshotAfterBytes: 1_000_000,
      backlogMaxBytes: 100_000_000,
      lookEveryMs: 300,
      tidyEveryMs: 400,
      stallMs: 500,
      snapshotStallMs: 500,
      retryMaxMs: 200,
      snapshotRetryMaxMs: 400,
      stopMaxMs: 100,
    },
    latencyMeanUs: 500,
    faults,
  };
}

/** Nine seconds of steady writes with a backup. Logs are kept, and members that catch up take two entries at a time. */
function backedUpPlan(
  seed: number,
  members: number,
  changes: Partial<Omit<RunPlan, 'seed' | 'faults'>>,
  faults: readonly Fault[],
): RunPlan {
  const others = { watchersMax: 0, lessorsMax: 0, lockersMax: 0, usersMax: 0, workersMax: 0 };
  const choices = {
    members,
    workload: 'registers',
    mode: 'pipelined',
    reads: 'read-index',
    ...others,
  } as const;
  const { workload, limits } = planWith(seed, choices, {}, []);
  return planWith(
    seed,
    choices,
    {
      durationMs: 9000,
      health: { silenceMinMs: null, leaderPriorities: [] },
      disk: { accessMeanUs: 30, syncMeanUs: 1000 },
      limits: { ...limits, appendMaxEntries: 2, inflightMaxMessages: 1 },
      compaction: { entries: 10_000, bytes: 10_000_000, tailEntries: 5000, tailBytes: 10_000_000 },
      workload: { ...workload, clients: 3, thinkMeanMs: 40, operationsMax: 1000, valueBytes: 0 },
      backup: backupWith([]),
      ...changes,
    },
    faults,
  );
}

/**
 * The clock of a lone member jumps ahead while it restarts. Its backup then looks like that of a member that was stopped for so
 * long, and the wall-clock times in between give the state at the jump.
 */
const timeSkippedInRestart: Scenario = {
  name: 'date-skipped-in-restart',
  plan: (seed) =>
    backedUpPlan(seed, 1, {}, [
      { atMs: 2000, kind: 'rolling-restart', downMs: 500, gapMs: 0 },
      { atMs: 2400, kind: 'wall-clock-jump', target: 0, byMs: 5000 },
    ]),
  signs: [/n1 +starts again/, /n1 +creates \S+\/segments\/\d+-r\d+-20260101T00001[23]/],
};

/**
 * A lone member is stopped, and its clock is set back by as long as that lasts, so no object contradicts it. The clock is corrected
 * during the next restart. The backup then shows the long stop after the writes in between, and not before them.
 */
const clockCorrectedInRestart: Scenario = {
  name: 'date-corrected-in-restart',
  plan: (seed) =>
    backedUpPlan(seed, 1, {}, [
      { atMs: 1500, kind: 'rolling-restart', downMs: 5000, gapMs: 0 },
      { atMs: 3000, kind: 'wall-clock-jump', target: 0, byMs: -5000 },
      { atMs: 7500, kind: 'rolling-restart', downMs: 500, gapMs: 0 },
      { atMs: 7900, kind: 'wall-clock-jump', target: 0, byMs: 5000 },
    ]),
  signs: [/^ +7\.\d+ s +n1 +creates \S+\/segments\/\d+-r\d+-20260101T000002/],
};

/** A member that runs through a jump has seen both wall-clock times, so a restore must refuse those in between. */
const timeSkippedInService: Scenario = {
  name: 'date-skipped-in-service',
  plan: (seed) => backedUpPlan(seed, 1, {}, [{ atMs: 2400, kind: 'wall-clock-jump', target: 0, byMs: 5000 }]),
  signs: [/n1 +creates \S+\/segments\/\d+-r\d+-20260101T00001[23]/],
};

/**
 * Clocks go wrong and are corrected, on one host or on all, while members stop, are cut off and miss the bucket. Few ordinary
 * seeds have all of that at once, and they cost several times as much.
 */
const wrongClocksInBackup: Scenario = {
  name: 'wrong-dates-in-backup',
  plan(seed) {
    const random = seededRandom(seed, 'plan.wrong-dates');
    const members = random.pick([1, 3, 3, 3]);
    const hosts = Array.from({ length: members }, (_, host) => host);
    const [atMs, byMs] = [random.integer(6000), random.pick([-86_400_000, -4000, 4000, 86_400_000])];
    const untilMs = atMs + random.pick([300, 2000, 5000]);
    const jumps = (random.chance(0.4) ? hosts : [random.pick(hosts)]).flatMap((target): Fault[] => [
      { atMs, kind: 'wall-clock-jump', target, byMs },
      { atMs: untilMs, kind: 'wall-clock-jump', target, byMs: -byMs },
    ]);
    const stops = [atMs, untilMs, random.integer(9000)].map((nearMs) =>
      drawStop(random, Math.max(0, nearMs + random.between(-1000, 500)), members),
    );
    const down = { kind: 'down', atMs: Math.max(0, atMs - 500), forMs: 2000, host: null } as const;
    const backup = backupWith(random.chance(0.4) ? [down] : []);
    const changes = { tickMs: 50, backup };
    const plan = backedUpPlan(seed, members, changes, [...jumps, ...stops]);
    return {
      ...plan,
      engine: 'durable-memory',
      limits: { ...plan.limits, appendMaxEntries: null, inflightMaxMessages: null },
      workload: { ...plan.workload, clients: 1, thinkMeanMs: 100 },
    };
  },
  signs: [/wall-clock-jump/, /creates \S+\/segments/],
};

function drawStop(random: RandomStream, atMs: number, members: number): Fault {
  const [forMs, host] = [random.pick([300, 1500]), random.integer(members)];
  return random.pick<Fault>([
    { atMs, kind: 'crash-all', power: false, downMs: forMs },
    { atMs, kind: 'crash', target: 'leader', point: 'now', downMs: forMs },
    { atMs, kind: 'crash', target: host, point: 'now', downMs: 2 * forMs },
    { atMs, kind: 'partition', group: [host], forMs: 2 * forMs },
    { atMs, kind: 'transfer', to: host, lateMs: 0, deafMs: 0 },
  ]);
}

export const backupScenarios: readonly Scenario[] = [
  timeSkippedInRestart,
  clockCorrectedInRestart,
  timeSkippedInService,
  wrongClocksInBackup,
];
