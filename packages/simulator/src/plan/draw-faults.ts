import type { RandomStream } from '@quorate/raft/testing';
import { membershipChanges } from './fault.ts';
import type { CrashPoint, Fault, ScheduledFaultKind, Target } from './fault.ts';

/** The first fault comes after this time, so that the members can start. */
const firstFaultMs = 200;

/** The parameters of a run that faults depend on. */
export type FaultSetting = {
  readonly members: number;
  readonly durationMs: number;
  /** The approximate time of one message and one write to disk. */
  readonly hopMs: number;
  readonly electionTimeoutMs: number;
  readonly reads: 'read-index' | 'lease';
  /** A factor for the number of faults. */
  readonly intensity: number;
};

/**
 * Draws the number and the times of faults of one kind. Their durations are drawn around the times that matter for the
 * protocol: the time of a message, and the time of an election.
 *
 * `random` is used only for this kind, so that leaving out one kind does not change the others.
 */
export function drawFaults(kind: ScheduledFaultKind, setting: FaultSetting, random: RandomStream): Fault[] {
  const testsLease = setting.reads === 'lease' && leaseKinds.has(kind);
  const usualGapMs = random.between(1, 6) * 1000 * rarity[kind] * (testsLease ? 0.4 : 1);
  const meanGapMs = usualGapMs / setting.intensity;
  const faults: Fault[] = [];
  let atMs = firstFaultMs;
  for (;;) {
    atMs += Math.ceil(random.exponential(meanGapMs));
    if (atMs >= setting.durationMs) {
      return faults;
    }
    const fault = new FaultDrawer(atMs, setting, random).draw(kind);
    if (fault !== null) {
      faults.push(fault);
    }
    if (kind === 'bit-flip') {
      return faults; // A member is lost for good by it: one in a run.
    }
  }
}

/** The factor by which some kinds are rarer, because the cluster needs long to recover from them. */
const rarity: Readonly<Record<ScheduledFaultKind, number>> = {
  crash: 1,
  'power-loss': 1,
  'crash-all': 3,
  'rolling-restart': 4,
  pause: 1,
  partition: 1,
  'one-way': 1,
  'broken-link': 1,
  'slow-link': 1,
  reset: 0.5,
  'disk-stall': 1,
  'slow-disk': 2,
  stutter: 2,
  'leader-link': 1,
  'disk-full': 2,
  'sync-failure': 1.5,
  'write-failure': 2,
  'misdirected-read': 1,
  'bit-flip': 2,
  'engine-failure': 2,
  'state-damage': 1.5,
  'clock-leap': 1,
  'wall-clock-jump': 1,
  transfer: 0.7,
  'ping-pong': 1,
  coup: 1,
  fade: 1,
  usurp: 1,
  waver: 1,
  membership: 0.4,
  accusation: 1.5,
};

/** Faults that test read leases: a deposed leader may not know yet that it must not answer reads. */
const leaseKinds: ReadonlySet<ScheduledFaultKind> = new Set(['transfer', 'fade', 'usurp', 'waver']);

/** Draws one fault for a given time. */
class FaultDrawer {
  readonly #atMs: number;
  readonly #setting: FaultSetting;
  readonly #random: RandomStream;

  constructor(atMs: number, setting: FaultSetting, random: RandomStream) {
    this.#atMs = atMs;
    this.#setting = setting;
    this.#random = random;
  }

  /** Null if the cluster is too small for the fault. */
  draw(kind: ScheduledFaultKind): Fault | null {
    const atMs = this.#atMs;
    const random = this.#random;
    const { members } = this.#setting;
    switch (kind) {
      case 'crash':
      case 'power-loss':
        return { atMs, kind, target: this.#target(), point: this.#crashPoint(), downMs: this.#lengthMs() };
      case 'crash-all':
        return { atMs, kind, power: random.chance(0.5), downMs: this.#lengthMs() };
      case 'rolling-restart':
        return { atMs, kind, downMs: this.#lengthMs(), gapMs: random.between(100, 1500) };
      case 'disk-full':
      case 'pause':
      case 'disk-stall':
        return { atMs, kind, target: this.#target(), forMs: this.#lengthMs() };
      case 'slow-disk':
        return { atMs, kind, target: this.#target(), syncMs: this.#hitchMs(), forMs: this.#impairmentMs() };
      case 'stutter': {
        const stopMs = this.#hitchMs();
        const everyMs = Math.ceil(stopMs * random.pick([1.25, 2, 4]));
        return { atMs, kind, target: this.#target(), stopMs, everyMs, forMs: this.#impairmentMs() };
      }
      case 'leader-link':
        return members < 2 ? null : { atMs, kind, forMs: this.#lengthMs() };
      case 'reset':
      case 'sync-failure':
      case 'write-failure':
      case 'misdirected-read':
      case 'engine-failure':
        return { atMs, kind, target: this.#target() };
      case 'state-damage':
      case 'bit-flip':
        return members < 3 ? null : { atMs, kind, target: random.integer(members) };
      case 'clock-leap':
        return { atMs, kind, target: this.#target(), byMs: random.pick([10, 100, 1000, 10_000]) };
      case 'wall-clock-jump':
        return {
          atMs,
          kind,
          target: this.#target(),
          byMs: random.pick([-3_600_000, -1000, 1000, 86_400_000]),
        };
      case 'accusation': {
        const hosts = Array.from({ length: members }, (_, host) => host);
        return { atMs, kind, accused: random.shuffled(hosts).slice(0, random.integer(members + 1)) };
      }
      case 'membership':
        return { atMs, kind, change: random.pick(membershipChanges) };
      case 'partition':
      case 'one-way':
      case 'broken-link':
      case 'slow-link':
        return members < 2 ? null : this.#drawNetworkFault(kind);
      case 'transfer':
      case 'ping-pong':
      case 'coup':
      case 'fade':
      case 'usurp':
      case 'waver':
        return members < 2 ? null : this.#drawUpheaval(kind);
    }
  }

  #drawNetworkFault(kind: 'partition' | 'one-way' | 'broken-link' | 'slow-link'): Fault {
    const atMs = this.#atMs;
    const random = this.#random;
    const { members, electionTimeoutMs } = this.#setting;
    const hosts = random.shuffled(Array.from({ length: members }, (_, host) => host));
    const [first = 0, second = 1] = hosts;
    const forMs = this.#lengthMs();
    switch (kind) {
      case 'partition':
        return { atMs, kind, group: hosts.slice(0, random.between(1, members - 1)), forMs };
      case 'one-way':
        return { atMs, kind, target: this.#target(), direction: random.pick(['in', 'out']), forMs };
      case 'broken-link':
        return { atMs, kind, hosts: [first, second], forMs };
      case 'slow-link': {
        const direction = random.pick(['in', 'out', 'out-to-one'] as const);
        const delayMs = Math.ceil(electionTimeoutMs * random.pick([0.1, 0.3, 0.6, 1, 2]));
        return { atMs, kind, target: this.#target(), direction, delayMs, forMs };
      }
    }
  }

  #drawUpheaval(kind: 'transfer' | 'ping-pong' | 'coup' | 'fade' | 'usurp' | 'waver'): Fault {
    const atMs = this.#atMs;
    const random = this.#random;
    const { members, electionTimeoutMs } = this.#setting;
    switch (kind) {
      case 'transfer': {
        const lateMs = Math.ceil(electionTimeoutMs * random.pick([0, 0, 1.2, 2]));
        const deafMs = random.chance(0.5) ? this.#lengthMs() : 0;
        return { atMs, kind, to: random.integer(members), lateMs, deafMs };
      }
      case 'ping-pong':
        return { atMs, kind, rounds: random.between(2, 8), gapMs: this.#momentMs() + random.between(1, 200) };
      case 'coup': {
        const forMs = electionTimeoutMs * random.pick([random.between(3, 12), 40]);
        const strike = random.pick(['crash', 'power-loss', 'pause', 'isolate', 'mute', 'deafen'] as const);
        return { atMs, kind, forMs, strike, afterMs: this.#momentMs(), lastsMs: this.#lengthMs() };
      }
      case 'fade': {
        const delayMs = Math.ceil(electionTimeoutMs * random.pick([0.3, 0.6, 1, 2]));
        const muteMs = Math.ceil(electionTimeoutMs * random.between(2, 5));
        return { atMs, kind, delayMs, muteAfterMs: delayMs + this.#lengthMs(), muteMs };
      }
      case 'usurp': {
        const afterMs = Math.ceil(electionTimeoutMs * (1 + 2 * random.fraction()));
        const forMs = Math.ceil(electionTimeoutMs * (0.5 + 1.5 * random.fraction()));
        return { atMs, kind, afterMs, downMs: random.between(1, 20), forMs };
      }
      case 'waver': {
        const afterMs = random.pick([0, 0, this.#momentMs()]);
        const stallMs = Math.ceil(electionTimeoutMs * random.fraction());
        return { atMs, kind, afterMs, stallMs, forMs: electionTimeoutMs * 3 };
      }
    }
  }

  #target(): Target {
    return this.#random.chance(0.5) ? 'leader' : this.#random.integer(this.#setting.members);
  }

  #crashPoint(): CrashPoint {
    return this.#random.pick(['now', 'now', 'write', 'sync', 'sync', 'create', 'rename', 'sync-directory']);
  }

  /** A time in which a few messages are sent and written, to interrupt the protocol between its steps. */
  #momentMs(): number {
    const { hopMs } = this.#setting;
    return Math.ceil(this.#random.exponential(hopMs * this.#random.pick([0.3, 1, 3, 10])) * 1000) / 1000;
  }

  /** A delay that is too short for an election timeout. */
  #hitchMs(): number {
    return Math.ceil(this.#setting.electionTimeoutMs * this.#random.pick([0.1, 0.3, 0.4, 0.8]));
  }

  /** Long enough for a leader to notice that it is slow. */
  #impairmentMs(): number {
    return this.#setting.electionTimeoutMs * this.#random.between(2, 10);
  }

  /** A time between less than the duration of an election and much more. */
  #lengthMs(): number {
    const random = this.#random;
    const { electionTimeoutMs } = this.#setting;
    return random.pick([
      random.between(1, 100),
      Math.ceil(electionTimeoutMs * (0.3 + random.fraction())),
      Math.ceil(electionTimeoutMs * (1 + 3 * random.fraction())),
      random.between(1500, 5000),
    ]);
  }
}
