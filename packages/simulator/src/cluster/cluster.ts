import { isDeepStrictEqual } from 'node:util';
import {
  type Configuration,
  isVoter,
  type LoggedConfiguration,
  type MemberId,
  membersOf,
  toMemberId,
} from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import type { Joined } from '@quorate/replica';
import { SimulatedDisk } from '../disk/simulated-disk.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import { urlOfHost } from '../network/host-url.ts';
import { Network } from '../network/network.ts';
import type { Release } from '../plan/fault.ts';
import type { ClusterPlan } from '../plan/plan.ts';
import { Balancer } from './balancer.ts';
import type { EngineHost } from './engine-host.ts';
import type { Audience, MemberIdentity } from './run-observer.ts';
import { type MemberParts, type Origin, type ProcessEnd, SimulatedMember } from './simulated-member.ts';
import { SnapshotTransfers } from './snapshot-transfers.ts';

/** The pause before a process that ended itself starts again, as with a service manager. */
const restartDelayMs = 500;

export type ClusterParts = {
  readonly plan: ClusterPlan;
  readonly kernel: Kernel;
  readonly trace: Trace;
  readonly audience: Audience;
  readonly engineHostOf: (host: number) => EngineHost;
  /** The release with which an added member starts. Default: this one. */
  readonly releaseOf?: (host: number) => Release;
  readonly backupOf?: MemberParts['backupOf'];
  /**
   * Called when a process ended itself. Returns whether the member starts again, or is lost for good because its disk
   * is damaged.
   */
  readonly judgeEnd: (member: SimulatedMember, end: ProcessEnd) => 'restart' | 'lost';
};

/** The members of a run, and the network between them. */
export class Cluster {
  readonly kernel: Kernel;
  readonly network: Network;
  readonly transfers: SnapshotTransfers;
  /** All current and former members. */
  readonly members: SimulatedMember[];
  /** The names of the hosts that have lost their data, and are no members again yet. */
  readonly returning: Set<string> = new Set();
  readonly balancer: Balancer | undefined;
  readonly #parts: ClusterParts;
  /** How many faults keep a member from starting its process. */
  readonly #holds = new Map<SimulatedMember, number>();
  readonly #lost = new Set<SimulatedMember>();
  readonly #addedAsLearners = new Set<MemberId>();
  #nextHost: number;
  #latest: LoggedConfiguration | null = null;

  constructor(parts: ClusterParts) {
    this.#parts = parts;
    const { plan, kernel, trace, audience } = parts;
    this.kernel = kernel;
    this.network = new Network({
      kernel,
      random: seededRandom(plan.seed, 'network'),
      profile: plan.network,
      hostCount: plan.members + plan.spares,
      trace,
    });
    this.network.watchMessages((message) => audience.messageSent(message));
    this.transfers = new SnapshotTransfers(plan, kernel, trace);
    this.#nextHost = plan.members;
    const identities = Array.from({ length: plan.members }, (_, host) => identityOf(host));
    const initialConfiguration = bootstrapConfiguration(identities);
    this.members = identities.map((identity) =>
      this.#createMember(identity, { initialConfiguration, joinedAt: null, joinedPeers: [] }),
    );
    const random = seededRandom(plan.seed, 'balancer');
    this.balancer =
      plan.balancer && new Balancer(plan.balancer, { kernel, trace, random, members: this.members });
  }

  get plan(): ClusterPlan {
    return this.#parts.plan;
  }

  /** The leader of the latest term, or null. */
  get leader(): SimulatedMember | null {
    let leader: SimulatedMember | null = null;
    let latestTerm = 0;
    for (const member of this.members) {
      const status = member.replica?.status();
      if (status?.role === 'leader' && status.term > latestTerm) {
        latestTerm = status.term;
        leader = member;
      }
    }
    return leader;
  }

  /** The members of the cluster that are not lost for good. */
  get usable(): readonly SimulatedMember[] {
    const current = this.#current;
    const ids = current === null ? null : membersOf(current);
    return this.members.filter(
      (member) => !this.#lost.has(member) && ids?.includes(member.identity.id) !== false,
    );
  }

  /** The usable members that vote, and those that the operator has bootstrapped or added as voters, whatever their role is now. */
  get meantToVote(): readonly SimulatedMember[] {
    const current = this.#current;
    return this.usable.filter(
      ({ identity: { id } }) => !this.#addedAsLearners.has(id) || (current !== null && isVoter(current, id)),
    );
  }

  /** The clock rates of all current and former members, because any of them may have led. */
  get clockRates(): readonly number[] {
    return this.members.map(({ skew }) => skew.rate);
  }

  /** Whether all members run, and know the same members and no unfinished change of them. */
  get isSettled(): boolean {
    const cores = this.usable.map(({ core }) => core);
    return cores.every(
      (core) =>
        core !== null &&
        core.configurations.length <= 1 &&
        isDeepStrictEqual(core.configuration, cores[0]?.configuration),
    );
  }

  /** Whether the members in this list that are not lost are a majority of `count`. */
  isQuorum(ids: readonly MemberId[], count: number): boolean {
    const sound = ids.filter((id) => {
      const member = this.memberOf(id);
      return member !== null && !this.isLost(member);
    });
    return sound.length > count / 2;
  }

  /** Whether this member is in the latest committed configuration that any member knows. */
  isMember(id: MemberId): boolean {
    return this.#current === null || membersOf(this.#current).includes(id);
  }

  at(host: number): SimulatedMember | undefined {
    return this.members.findLast((member) => member.identity.host === host);
  }

  memberOf(id: MemberId | null): SimulatedMember | null {
    return this.members.find((member) => member.identity.id === id) ?? null;
  }

  /** Reserves a host that was never used. Null if there is none left. */
  reserveHost(): number | null {
    const { members, spares } = this.#parts.plan;
    if (this.#nextHost >= members + spares) {
      return null;
    }
    this.#nextHost += 1;
    return this.#nextHost - 1;
  }

  /** Starts a new member on its reserved host, if a running member knows the configuration that added it. */
  join(host: number, id: MemberId, isLearner = false): void {
    if (isLearner) this.#addedAsLearners.add(id);
    const known = this.members
      .flatMap(({ core }) => core?.committedConfiguration ?? [])
      .find(({ configuration }) => membersOf(configuration).includes(id));
    if (known === undefined) {
      return;
    }
    // All members may be down at the next look, and this one would then count as removed.
    this.#learn(known);
    const joinedPeers = known.configuration.addresses
      .filter((address) => address.id !== id)
      .map((address) => ({ id: address.id, urls: address.peerUrls }));
    const identity = { host, id, name: `n${host + 1}` };
    const member = this.#createMember(identity, {
      initialConfiguration: null,
      joinedAt: known.index,
      joinedPeers,
    });
    this.members.push(member);
    member.start();
  }

  /** Starts a new member on the host of a lost one, with the empty disk and engine of a reserved host. */
  rejoin(host: number, { memberId: id, joinedAt, joinedPeers }: Joined, spare: number): void {
    for (const { core } of this.members) this.#learn(core?.committedConfiguration ?? null);
    const member = this.#createMember(
      { ...identityOf(host), id },
      { initialConfiguration: null, joinedAt, joinedPeers },
      spare,
    );
    this.members.push(member);
    member.start();
  }

  /** Removes a member for good. */
  lose(member: SimulatedMember): void {
    this.#lost.add(member);
    member.kill(true);
    this.#parts.trace.story(member.identity.name, 'is lost for good');
  }

  /**
   * Stops removed members that may never learn of their removal: half of their former peers are gone, or they do not
   * run, so that their peers are not known.
   */
  retireUnknownMembers(): void {
    const { usable } = this;
    const canLearn = ({ acquaintances }: SimulatedMember): boolean =>
      usable.filter(({ identity }) => acquaintances.includes(identity.id)).length * 2 > acquaintances.length;
    for (const member of this.members) {
      if (!usable.includes(member) && !this.isLost(member) && !canLearn(member)) {
        this.#lost.add(member);
        member.kill(false);
      }
    }
  }

  afterMs(delayMs: number, work: () => void): void {
    this.#parts.kernel.schedule(delayMs * 1000, work);
  }

  isLost(member: SimulatedMember): boolean {
    return this.#lost.has(member);
  }

  startAll(): void {
    for (const member of this.members) {
      member.start();
    }
  }

  /** Keeps the member of a host down until the hold is released. */
  hold(member: SimulatedMember): void {
    this.#holds.set(member, (this.#holds.get(member) ?? 0) + 1);
  }

  /** Releases one hold. The member starts if it was the last one. */
  release(member: SimulatedMember): void {
    const left = Math.max(0, (this.#holds.get(member) ?? 0) - 1);
    this.#holds.set(member, left);
    this.#startIfFree(member);
  }

  /** Releases all holds, and starts all members that are down. */
  releaseAll(): void {
    this.#holds.clear();
    for (const member of this.members) {
      this.#startIfFree(member);
    }
  }

  /** The latest committed configuration that a member knows or knew. */
  get #current(): Configuration | null {
    for (const { core } of this.members) this.#learn(core?.committedConfiguration ?? null);
    return this.#latest?.configuration ?? null;
  }

  #learn(committed: LoggedConfiguration | null): void {
    if (committed !== null && committed.index > (this.#latest?.index ?? 0)) this.#latest = committed;
  }

  #startIfFree(member: SimulatedMember): void {
    if ((this.#holds.get(member) ?? 0) === 0 && !this.#lost.has(member)) {
      member.start();
    }
  }

  #createMember(identity: MemberIdentity, origin: Origin, engineHost = identity.host): SimulatedMember {
    const { plan, kernel, trace, audience, engineHostOf, releaseOf, judgeEnd } = this.#parts;
    const bootstrapped = plan.versions === undefined ? 'new' : 'old';
    return new SimulatedMember({
      identity,
      plan,
      kernel,
      trace,
      network: this.network,
      transfers: this.transfers,
      disk: new SimulatedDisk(plan.disk, seededRandom(plan.seed, `disk.${engineHost}`)),
      skew: { rate: plan.clockRates[identity.host] ?? 1, leapMs: 0, wallOffsetMs: 0 },
      engines: engineHostOf(engineHost),
      random: seededRandom(plan.seed, `member.${engineHost}`),
      origin,
      release: origin.initialConfiguration === null ? (releaseOf?.(identity.host) ?? 'new') : bootstrapped,
      audience,
      backupOf: this.#parts.backupOf,
      ended: (member, end) => {
        this.#learn(end.committed ?? null);
        if (judgeEnd(member, end) === 'lost') {
          trace.story(identity.name, 'is lost for good');
          this.#lost.add(member);
        } else {
          kernel.schedule(restartDelayMs * 1000, () => this.#startIfFree(member));
        }
      },
    });
  }
}

function identityOf(host: number): MemberIdentity {
  return { host, id: toMemberId(BigInt(host + 1)), name: `n${host + 1}` };
}

export function bootstrapConfiguration(identities: readonly MemberIdentity[]): Configuration {
  return {
    voters: identities.map((identity) => identity.id),
    outgoingVoters: [],
    learners: [],
    learnersNext: [],
    addresses: identities.map(({ id, name, host }) => ({ id, name, peerUrls: [urlOfHost(host)] })),
  };
}
