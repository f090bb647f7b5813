import { AlarmRequest_AlarmAction as AlarmAction, AlarmType } from '@quorate/protocol';
import type { MemberId, Message } from '@quorate/raft';
import type { RandomStream } from '@quorate/raft/testing';
import type { Cluster } from '../cluster/cluster.ts';
import type { SimulatedMember } from '../cluster/simulated-member.ts';
import type { Kernel } from '../kernel/kernel.ts';
import { MembershipDriver } from './membership-driver.ts';
import type { UpgradeDriver } from './upgrade-driver.ts';
import type { Trace } from '../kernel/trace.ts';
import { type CrashPoint, type Fault, faultText, type Target } from '../plan/fault.ts';

/** If a member does not reach the disk operation at which it should crash, it crashes after this time. */
const crashPointPatienceMs = 2000;

/** The faults that were injected into a host, to decide which failures of its member are expected. */
export type InjectedFaults = {
  /** Acknowledged data on its disk may have changed. */
  damaged: boolean;
  misdirectedReads: boolean;
  diskErrors: boolean;
  engineErrors: boolean;
  stateDamage: boolean;
};

/** A situation in which the leader's messages reach no member, and other members want to lead. */
type Waver = {
  readonly fault: Extract<Fault, { kind: 'waver' }>;
  readonly candidates: Set<MemberId>;
  /** Lets messages between a member and the leader pass again. */
  readonly heals: ReadonlyMap<MemberId, () => void>;
};

type Invitation = { readonly lateMs: number; readonly deafMs: number };

/** Injects the faults of a plan at their times, and ends them when their time is over. */
export class FaultInjector {
  readonly #kernel: Kernel;
  readonly #trace: Trace;
  readonly #cluster: Cluster;
  readonly #random: RandomStream;
  readonly #injected = new Map<number, InjectedFaults>();
  readonly #membership: MembershipDriver;
  readonly #upgrades: UpgradeDriver | undefined;
  /** Called when a leader sends the invitation to campaign to its successor. */
  readonly #invitations = new Map<MemberId, Invitation>();
  readonly #coups = new Set<Extract<Fault, { kind: 'coup' }>>();
  readonly #wavers = new Set<Waver>();
  #stopped = false;

  constructor(parts: {
    readonly kernel: Kernel;
    readonly trace: Trace;
    readonly cluster: Cluster;
    readonly random: RandomStream;
    /** Needed if a fault is an upgrade or a raise. */
    readonly upgrades?: UpgradeDriver;
  }) {
    this.#kernel = parts.kernel;
    this.#trace = parts.trace;
    this.#cluster = parts.cluster;
    this.#random = parts.random;
    this.#membership = new MembershipDriver(parts);
    this.#upgrades = parts.upgrades;
  }

  schedule(faults: readonly Fault[]): void {
    for (const fault of faults) {
      this.#kernel.schedule(fault.atMs * 1000, () => {
        if (!this.#stopped) {
          this.#trace.story('fault', faultText(fault));
          this.#inject(fault);
        }
      });
    }
  }

  /** Handles a message that a member has sent. */
  messageSent(message: Message): void {
    if (message.type === 'pre-vote-request') {
      this.#noteCandidate(message.from);
    }
    const invitation = message.type === 'timeout-now' ? this.#invitations.get(message.from) : undefined;
    const member = this.#cluster.members.find(({ identity }) => identity.id === message.from);
    if (invitation === undefined || member === undefined) {
      return;
    }
    this.#invitations.delete(message.from);
    if (invitation.lateMs > 0) {
      const to = this.#cluster.memberOf(message.to)?.identity.host;
      if (to !== undefined) {
        this.#slowDown([[member.identity.host, to]], invitation.lateMs, 0);
      }
    }
    if (invitation.deafMs > 0) {
      this.#after(invitation.lateMs, () => this.#block(this.#directions(member, 'in'), invitation.deafMs));
    }
  }

  /** Handles the election of a member. */
  leaderElected(member: SimulatedMember): void {
    const { life } = member;
    for (const coup of this.#coups) {
      this.#after(this.#random.exponential(coup.afterMs), () => {
        if (member.life === life) {
          this.#strikeDown(member, coup);
        }
      });
    }
  }

  injectedInto(member: SimulatedMember): InjectedFaults {
    const { host } = member.identity;
    const known = this.#injected.get(host);
    if (known !== undefined) {
      return known;
    }
    const none = {
      damaged: false,
      misdirectedReads: false,
      diskErrors: false,
      engineErrors: false,
      stateDamage: false,
    };
    this.#injected.set(host, none);
    return none;
  }

  /**
   * Ends all faults: networks and disks work again, and members that are down or paused continue. Damaged data stays.
   */
  stop(): void {
    this.#trace.story('fault', 'all faults end');
    this.#stopped = true;
    this.#coups.clear();
    this.#invitations.clear();
    this.#wavers.clear();
    this.#cluster.network.heal();
    for (const member of this.#cluster.members) {
      const { trouble } = member.disk;
      trouble.stalledUntilUs = 0;
      trouble.syncExtraUs = 0;
      member.disk.capacityBytes = Infinity;
      trouble.failingSyncs = 0;
      trouble.failingWrites = 0;
      trouble.misdirectsNextRead = false;
      member.engines.failingCommits = 0;
      member.resume();
    }
    this.#cluster.releaseAll();
  }

  #inject(fault: Fault): void {
    switch (fault.kind) {
      case 'crash':
      case 'power-loss':
        return this.#crash(
          this.#memberOf(fault.target),
          fault.point,
          fault.kind === 'power-loss',
          fault.downMs,
        );
      case 'crash-all':
        for (const member of this.#cluster.members) {
          this.#crash(member, 'now', fault.power, fault.downMs);
        }
        return;
      case 'rolling-restart':
        return this.#restart(0, fault.downMs, fault.gapMs);
      case 'pause':
        return this.#pause(this.#memberOf(fault.target), fault.forMs);
      case 'stutter':
        return this.#stutter(this.#memberOf(fault.target), fault, fault.forMs);
      case 'leader-link':
        return this.#cutLeaderLink(fault.forMs);
      case 'partition':
      case 'one-way':
      case 'broken-link':
      case 'slow-link':
      case 'reset':
        return this.#disturbNetwork(fault);
      case 'disk-stall':
      case 'slow-disk':
      case 'disk-full':
      case 'sync-failure':
      case 'write-failure':
      case 'misdirected-read':
      case 'bit-flip':
      case 'engine-failure':
      case 'state-damage':
        return this.#disturbDisk(fault);
      case 'clock-leap':
        this.#memberOf(fault.target).skew.leapMs += fault.byMs;
        return;
      case 'wall-clock-jump':
        this.#memberOf(fault.target).skew.wallOffsetMs += fault.byMs;
        return;
      case 'transfer':
        return this.#transfer(fault.to, fault);
      case 'accusation':
        return this.#accuse(fault.accused);
      case 'membership':
        return this.#membership.change(fault);
      case 'release':
      case 'raise':
        return this.#upgrades?.inject(fault);
      case 'mode':
        return this.#changeMode(fault);
      case 'fade':
        return this.#fade(fault);
      case 'usurp':
        return this.#usurp(fault);
      case 'waver':
        return this.#waver(fault);
      case 'ping-pong':
        return this.#pingPong(fault.rounds, fault.gapMs);
      case 'coup':
        this.#coups.add(fault);
        return this.#after(fault.forMs, () => this.#coups.delete(fault));
    }
  }

  #crash(member: SimulatedMember, point: CrashPoint, power: boolean, downMs: number): void {
    let done = false;
    const crash = (): void => {
      if (done || this.#stopped) {
        return;
      }
      done = true;
      this.#cluster.hold(member);
      member.kill(power);
      this.#after(downMs, () => this.#cluster.release(member));
    };
    if (point === 'now' || !member.crashAt(point, crash)) {
      crash();
    } else {
      this.#after(crashPointPatienceMs, crash);
    }
  }

  #changeMode({ target, isNilext, downMs }: Extract<Fault, { kind: 'mode' }>): void {
    const member = this.#memberOf(target);
    if (member.changeMode(isNilext)) this.#crash(member, 'now', false, downMs);
  }

  /** Stops and starts all members one after the other, from `host` on. */
  #restart(host: number, downMs: number, gapMs: number): void {
    const member = this.#cluster.at(host);
    if (member === undefined || this.#stopped) {
      return;
    }
    this.#cluster.hold(member);
    const stopped = (): void => {
      if (this.#stopped) {
        this.#cluster.release(member); // The faults ended while it was stopping.
      }
      this.#after(downMs, () => {
        this.#cluster.release(member);
        this.#after(gapMs, () => this.#restart(host + 1, downMs, gapMs));
      });
    };
    // The process also ends if the stop fails, for example because the disk is full.
    member.stop().then(stopped, () => {
      member.kill(false);
      stopped();
    });
  }

  #pause(member: SimulatedMember, forMs: number): void {
    const { life } = member;
    member.pause();
    this.#after(forMs, () => {
      if (member.life === life) {
        member.resume();
      }
    });
  }

  #stutter(member: SimulatedMember, fault: Extract<Fault, { kind: 'stutter' }>, leftMs: number): void {
    if (leftMs <= 0) return;
    this.#pause(member, fault.stopMs);
    this.#after(fault.everyMs, () => this.#stutter(member, fault, leftMs - fault.everyMs));
  }

  #cutLeaderLink(forMs: number): void {
    const [one, other] = this.#random.pick(this.#directions(this.#memberOf('leader'), 'out'));
    this.#block([...pairs([one], [other]), ...pairs([other], [one])], forMs);
  }

  #disturbNetwork(
    fault: Extract<Fault, { kind: 'partition' | 'one-way' | 'broken-link' | 'slow-link' | 'reset' }>,
  ): void {
    const hosts = this.#cluster.members.map((member) => member.identity.host);
    switch (fault.kind) {
      case 'partition': {
        const others = hosts.filter((host) => !fault.group.includes(host));
        return this.#block([...pairs(fault.group, others), ...pairs(others, fault.group)], fault.forMs);
      }
      case 'one-way':
        return this.#block(this.#directions(this.#memberOf(fault.target), fault.direction), fault.forMs);
      case 'broken-link': {
        const [one, other] = fault.hosts;
        return this.#block([...pairs([one], [other]), ...pairs([other], [one])], fault.forMs);
      }
      case 'slow-link':
        return this.#slowLink(fault, hosts);
      case 'reset': {
        const member = this.#memberOf(fault.target);
        const { host } = member.identity;
        member.api?.breakConnections();
        for (const other of hosts) {
          this.#cluster.network.reset(host, other);
          this.#cluster.network.reset(other, host);
        }
        return;
      }
    }
  }

  #slowLink(fault: Extract<Fault, { kind: 'slow-link' }>, hosts: readonly number[]): void {
    const member = this.#memberOf(fault.target);
    const { host } = member.identity;
    const others = hosts.filter((other) => other !== host);
    const slowed =
      fault.direction === 'out-to-one'
        ? pairs([host], [this.#random.pick(others)])
        : this.#directions(member, fault.direction);
    this.#slowDown(slowed, fault.delayMs, fault.forMs);
  }

  #slowDown(directions: readonly (readonly [number, number])[], delayMs: number, forMs: number): void {
    const { paths } = this.#cluster.network;
    for (const [from, to] of directions) {
      paths.slowDown(from, to, delayMs * 1000);
    }
    this.#after(forMs, () => {
      for (const [from, to] of directions) {
        paths.slowDown(from, to, 0);
      }
    });
  }

  /** The paths from a member to all others, or from all others to it. */
  #directions(member: SimulatedMember, which: 'in' | 'out' | 'both'): (readonly [number, number])[] {
    const { host } = member.identity;
    const others = this.#cluster.members
      .map((other) => other.identity.host)
      .filter((other) => other !== host);
    return [
      ...(which === 'in' ? [] : pairs([host], others)),
      ...(which === 'out' ? [] : pairs(others, [host])),
    ];
  }

  #block(directions: readonly (readonly [number, number])[], forMs: number): void {
    this.#after(forMs, this.#cut(directions));
  }

  /** Blocks these paths. Returns a function that opens them again, once. */
  #cut(directions: readonly (readonly [number, number])[]): () => void {
    const { network } = this.#cluster;
    let blocked = directions;
    for (const [from, to] of blocked) {
      network.paths.block(from, to);
    }
    return () => {
      for (const [from, to] of blocked) {
        network.paths.unblock(from, to);
      }
      blocked = [];
      network.flush();
    };
  }

  #disturbDisk(
    fault: Extract<
      Fault,
      {
        kind:
          | 'disk-stall'
          | 'slow-disk'
          | 'disk-full'
          | 'sync-failure'
          | 'write-failure'
          | 'misdirected-read'
          | 'bit-flip'
          | 'engine-failure'
          | 'state-damage';
      }
    >,
  ): void {
    const member = this.#memberOf(fault.target);
    const { trouble } = member.disk;
    const injected = this.injectedInto(member);
    switch (fault.kind) {
      case 'disk-stall':
        trouble.stalledUntilUs = this.#kernel.nowUs + fault.forMs * 1000;
        return;
      case 'slow-disk':
        trouble.syncExtraUs += fault.syncMs * 1000;
        return this.#after(fault.forMs, () => {
          trouble.syncExtraUs -= fault.syncMs * 1000;
        });
      case 'disk-full':
        member.disk.capacityBytes = 0;
        injected.diskErrors = true;
        return this.#after(fault.forMs, () => {
          member.disk.capacityBytes = Infinity;
        });
      case 'sync-failure':
        trouble.failingSyncs += 1;
        injected.diskErrors = true;
        return;
      case 'write-failure':
        trouble.failingWrites += 1;
        injected.diskErrors = true;
        return;
      case 'misdirected-read':
        trouble.misdirectsNextRead = true;
        injected.misdirectedReads = true;
        return;
      case 'bit-flip': {
        const inSnapshot = fault.inSnapshot === true;
        const where = member.disk.flipBit(inSnapshot, this.#canRepair(member));
        const isInState = where?.includes('/state/') === true;
        injected.stateDamage ||= isInState;
        injected.damaged ||= where !== null && !inSnapshot && !isInState;
        return this.#trace.story(
          member.identity.name,
          where === null ? 'has nothing to damage' : `a bit flips in ${where}`,
        );
      }
      case 'engine-failure':
        member.engines.failingCommits = 1;
        injected.engineErrors = true;
        return;
      case 'state-damage':
        injected.stateDamage ||= this.#canRepair(member) && member.engines.damage();
        return;
    }
  }

  /** Whether all other members have a state machine that this member could copy. */
  #canRepair(member: SimulatedMember): boolean {
    const others = this.#cluster.members.filter((other) => other !== member);
    return (
      others.length > 0 && others.every(({ replica, engines }) => replica !== null && !engines.isDamaged)
    );
  }

  /** Raises the alarm at any running member, as a client may do. */
  #accuse(hosts: readonly number[]): void {
    const through = this.#cluster.members.find(({ replica }) => replica !== null);
    const { replica = null, clock = null } = through ?? {};
    if (replica === null || clock === null) {
      return;
    }
    const accused = hosts.flatMap((host) => this.#cluster.at(host)?.identity.id ?? []);
    for (const memberID of hosts.length === 0 ? [0n] : accused) {
      const alarm = { action: AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT, memberID };
      replica.propose({ $case: 'alarm', alarm }, { deadlineMs: clock.monotonicMs() + 1000 }).then(
        () => this.#trace.story('fault', `${memberID === 0n ? 'everybody' : `n${memberID}`} is accused`),
        (error: unknown) => this.#trace.story('fault', `nobody is accused: ${String(error)}`),
      );
    }
  }

  /** Requests a transfer of leadership. */
  #transfer(to: number, invitation: Invitation): void {
    const { leader } = this.#cluster;
    const target = this.#cluster.at(to);
    const replica = leader?.replica ?? null;
    const clock = leader?.clock ?? null;
    if (leader === null || replica === null || clock === null || target === undefined || leader.isPaused) {
      return;
    }
    this.#invitations.set(leader.identity.id, invitation);
    const call = { deadlineMs: clock.monotonicMs() + 1000 };
    replica.transferLeadership(target.identity.id, call).then(
      () => this.#trace.story(leader.identity.name, `handed leadership to ${target.identity.name}`),
      (error: unknown) =>
        this.#trace.story(leader.identity.name, `could not hand over leadership: ${String(error)}`),
    );
  }

  #pingPong(rounds: number, gapMs: number): void {
    const { leader, members } = this.#cluster;
    const others = members.filter((member) => member !== leader && member.replica !== null);
    if (rounds > 0) {
      if (others.length > 0) {
        this.#transfer(this.#random.pick(others).identity.host, { lateMs: 0, deafMs: 0 });
      }
      this.#after(gapMs, () => this.#pingPong(rounds - 1, gapMs));
    }
  }

  #fade(fault: Extract<Fault, { kind: 'fade' }>): void {
    const member = this.#memberOf('leader');
    const forMs = fault.muteAfterMs + fault.muteMs;
    this.#slowDown(this.#directions(member, 'in'), fault.delayMs, forMs);
    this.#after(fault.muteAfterMs, () => this.#block(this.#directions(member, 'out'), fault.muteMs));
  }

  #usurp(fault: Extract<Fault, { kind: 'usurp' }>): void {
    const { leader } = this.#cluster;
    const others = this.#random.shuffled(this.#cluster.members.filter((member) => member !== leader));
    const [usurper, ...voters] = others;
    if (leader === null || usurper === undefined) {
      return;
    }
    const apart = (one: SimulatedMember, other: SimulatedMember): (readonly [number, number])[] => [
      [one.identity.host, other.identity.host],
      [other.identity.host, one.identity.host],
    ];
    this.#block(apart(leader, usurper), fault.afterMs + fault.forMs);
    for (const voter of voters) {
      voter.disk.trouble.stalledUntilUs = this.#kernel.nowUs + fault.afterMs * 1000;
    }
    this.#after(fault.afterMs, () => {
      for (const voter of voters) {
        this.#block(apart(leader, voter), fault.forMs);
        this.#crash(voter, 'now', false, fault.downMs);
      }
    });
  }

  #waver(fault: Extract<Fault, { kind: 'waver' }>): void {
    const leader = this.#memberOf('leader');
    const heals = new Map<MemberId, () => void>();
    for (const { identity } of this.#cluster.members) {
      if (identity !== leader.identity) {
        const [one, other] = [[leader.identity.host], [identity.host]];
        heals.set(identity.id, this.#cut([...pairs(one, other), ...pairs(other, one)]));
      }
    }
    const waver = { fault, candidates: new Set<MemberId>(), heals };
    this.#wavers.add(waver);
    this.#after(fault.forMs, () => {
      this.#wavers.delete(waver);
      for (const heal of heals.values()) {
        heal();
      }
    });
  }

  #noteCandidate(id: MemberId): void {
    for (const { fault, candidates, heals } of this.#wavers) {
      if (candidates.has(id) || !heals.has(id)) {
        continue;
      }
      candidates.add(id);
      if (candidates.size === 1) {
        for (const { disk } of this.#cluster.members) {
          disk.trouble.stalledUntilUs = this.#kernel.nowUs + fault.stallMs * 1000;
        }
      } else if (candidates.size === 2) {
        this.#after(fault.afterMs, () => heals.get(id)?.());
      }
    }
  }

  #strikeDown(member: SimulatedMember, coup: Extract<Fault, { kind: 'coup' }>): void {
    const { strike, lastsMs } = coup;
    this.#trace.story('fault', `coup: ${strike} ${member.identity.name}`);
    switch (strike) {
      case 'crash':
      case 'power-loss':
        return this.#crash(member, 'now', strike === 'power-loss', lastsMs);
      case 'pause':
        return this.#pause(member, lastsMs);
      case 'isolate':
        return this.#block(this.#directions(member, 'both'), lastsMs);
      case 'mute':
        return this.#block(this.#directions(member, 'out'), lastsMs);
      case 'deafen':
        return this.#block(this.#directions(member, 'in'), lastsMs);
    }
  }

  #memberOf(target: Target): SimulatedMember {
    const { members, leader } = this.#cluster;
    const member = target === 'leader' ? (leader ?? this.#random.pick(members)) : members[target];
    if (member === undefined) {
      throw new RangeError(`there is no host ${target}`);
    }
    return member;
  }

  #after(delayMs: number, act: () => void): void {
    this.#kernel.schedule(delayMs * 1000, () => {
      if (!this.#stopped) {
        act();
      }
    });
  }
}

function pairs(from: readonly number[], to: readonly number[]): (readonly [number, number])[] {
  return from.flatMap((one) => to.map((other) => [one, other] as const));
}
