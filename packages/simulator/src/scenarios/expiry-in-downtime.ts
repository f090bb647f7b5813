import type { Outage } from '../plan/draw-downtime.ts';
import type { RunPlan } from '../plan/plan.ts';
import { planWith, type Scenario } from './scenario.ts';

const hourMs = 3_600_000;

/** The run after the outage is short and idle. */
function outagePlan(seed: number, outage: Outage): RunPlan {
  const others = { watchersMax: 0, lessorsMax: 0, lockersMax: 0, usersMax: 0, workersMax: 0, clientsMax: 1 };
  const choices = { ...others, members: outage.lateMs.length };
  return planWith(seed, choices, { durationMs: 500, downtime: { outages: [outage] } }, []);
}

/**
 * A power cut lasts for a night, and one host loses its wall-clock time. It forms a majority with the second, and the two cannot tell which
 * clock is right. The night must count as soon as the third is up.
 */
const slowClockAfterDowntime: Scenario = {
  name: 'slow-clock-after-downtime',
  plan: (seed) =>
    outagePlan(seed, {
      kind: 'power-loss',
      forMs: 8 * hourMs,
      lateMs: [0, 0, 3000],
      clockErrorsMs: [-8760 * hourMs, 0, 0],
      areClocksWrongBefore: false,
    }),
  signs: [/n1 +has a clock that is off/, /t3 .* misses t3\/\d/],
};

/** The same with a clock that is ahead, which must end no key early. */
const fastClockAfterDowntime: Scenario = {
  name: 'fast-clock-after-downtime',
  plan: (seed) =>
    outagePlan(seed, {
      kind: 'power-loss',
      forMs: 8 * hourMs,
      lateMs: [0, 0, 3000],
      clockErrorsMs: [8760 * hourMs, 0, 0],
      areClocksWrongBefore: false,
    }),
  signs: [/n1 +has a clock that is off/, /t1 .* finds t1\/4/],
};

/** A program with an embedded member blocks. Its first call afterwards must not see a key that has expired meanwhile. */
const expiryInPause: Scenario = {
  name: 'expiry-in-pause',
  plan: (seed) => {
    const pause = { kind: 'pause', forMs: 12_000, lateMs: [0], clockErrorsMs: [0] } as const;
    const outage = { ...pause, areClocksWrongBefore: false };
    // Each pause has one first call, and some kinds of calls take longer than the deletion.
    return { ...outagePlan(seed, outage), downtime: { outages: [outage, outage, outage, outage] } };
  },
  signs: [/n1 +goes on/, /t1 .* misses t1\/0/],
};

/** After a pause the leader logs the deletions, and no follower can store them. The members hold their reads only for a time. */
const expiryWithoutMajority: Scenario = {
  name: 'expiry-without-majority',
  plan: (seed) =>
    outagePlan(seed, {
      kind: 'pause',
      forMs: 12_000,
      lateMs: [0, 0, 0],
      clockErrorsMs: [0, 0, 0],
      areClocksWrongBefore: false,
      // Longer than five election timeouts, and over before a key that expires after the pause is late.
      followersStallMs: 3000,
    }),
  signs: [/some keys may have expired/, /no majority has taken the deletion/],
};

export const downtimeScenarios: readonly Scenario[] = [
  slowClockAfterDowntime,
  fastClockAfterDowntime,
  expiryInPause,
  expiryWithoutMajority,
];
