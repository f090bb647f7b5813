import type { RandomStream } from '@quorate/raft/testing';

/** Those of the leader leave the others running. A partition cuts every link, and the others hit every member. */
export const outageKinds = [
  'crash',
  'power-loss',
  'clean-stop',
  'pause',
  'suspension',
  'partition',
  'leader-pause',
  'leader-crash',
] as const;

/** A time in which keys expire while nobody can delete them. */
export type Outage = {
  readonly kind: (typeof outageKinds)[number];
  readonly forMs: number;
  /** By host, how much later than `forMs` its member comes back. */
  readonly lateMs: readonly number[];
  /** By host, the error of its wall clock. A majority has none. */
  readonly clockErrorsMs: readonly number[];
  /** Whether the clocks are wrong before the keys are written. Otherwise they change during the outage. */
  readonly areClocksWrongBefore: boolean;
  /** How long the disks of the followers stall after the outage. Only scenarios set it. */
  readonly followersStallMs?: number;
};

/** The outages of a cluster with keys that have a TTL, one after the other. */
export type DowntimePlan = { readonly outages: readonly Outage[] };

const hourMs = 3_600_000;

export function drawDowntime(random: RandomStream, members: number): DowntimePlan {
  return { outages: Array.from({ length: random.between(1, 2) }, () => drawOutage(random, members)) };
}

function drawOutage(random: RandomStream, members: number): Outage {
  const kind = random.pick(outageKinds);
  const isOfLeader = kind === 'leader-pause' || kind === 'leader-crash';
  const hosts = Array.from({ length: members }, (_, host) => host);
  const gapMs = isOfLeader ? 0 : random.pick([0, 300, 3000]);
  // One of three clocks is ahead or behind. Of five, one is ahead and one is behind.
  const direction = random.pick([-1, 1]);
  const signs = random.chance(0.75) ? [direction, -direction].slice(0, Math.floor(members / 2)) : [];
  const errorsMs = hosts.map((at) => (signs[at] ?? 0) * random.pick([1500, 20_000, hourMs, 8760 * hourMs]));
  return {
    kind,
    // Time is cheap only while no member runs.
    forMs: isOfLeader || kind === 'partition' ? 8000 : random.pick([12_000, 90_000, 8 * hourMs]),
    lateMs: random.shuffled(hosts).map((position) => position * gapMs),
    clockErrorsMs: random.shuffled(errorsMs),
    areClocksWrongBefore: random.chance(0.5),
  };
}
