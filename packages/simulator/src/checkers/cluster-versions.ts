import { Command } from '@quorate/protocol';
import {
  type Entry,
  type Input,
  type MemberId,
  membersOf,
  type Message,
  type Output,
  type RaftCore,
} from '@quorate/raft';
import { servedVersionMin } from '@quorate/replica';
import type { Cluster } from '../cluster/cluster.ts';
import type { MemberIdentity, Report, RunObserver } from '../cluster/run-observer.ts';
import type { SimulatedMember } from '../cluster/simulated-member.ts';
import type { VersionPlan } from '../plan/plan.ts';

/** What the releases understand. This repeats the table of `kv`, so that a mistake there cannot hide itself. */
const kindsOfVersion1: ReadonlySet<string | undefined> = new Set([
  'put',
  'deleteRange',
  'txn',
  'compaction',
  'publishMember',
  'leaseGrant',
  'leaseRevoke',
  'leaseCheckpoint',
  'putWithTtl',
  'alarm',
]);
const kindsOfVersion2: ReadonlySet<string | undefined> = new Set([
  'openSession',
  'closeSession',
  'advanceSessionClock',
  'writeBatch',
  'authChange',
  'putMany',
]);
const kindsOfVersion3: ReadonlySet<string | undefined> = new Set(['expireLeases', 'switchNilext']);
/** Commands that only a client of the API causes. */
const kindsOfClients: ReadonlySet<string | undefined> = new Set(['txn', 'leaseGrant', 'openSession']);
/** The version that ends an upgrade, unless the operator holds it back for good. */
export const highestVersion = 8;
/** The format of a directory whose cluster version was never raised. */
const commonFormat = 2;

/** A raise in the log, with the members that had announced the version for it. */
type Raise = { readonly index: number; readonly announcers: ReadonlySet<MemberId> };

/**
 * Checks the rules of the cluster version in a run that starts at an earlier one. An old member is today's code, which
 * does not stop at what its release would not understand, so this checker must notice it.
 *
 * Each instance checks one raise: the first to its version or beyond. Old members may make their own below that.
 *
 * It excuses one race: a member that goes back between its answer to the leader and the raise.
 */
export class ClusterVersions implements RunObserver {
  readonly #report: Report;
  readonly #plan: VersionPlan;
  readonly #cluster: () => Cluster;
  readonly #raised: number;
  /** The highest version that may be in use before the raise. */
  readonly #before: number;
  /** The announcers of each proposed raise, by its term. */
  readonly #announcers = new Map<number, ReadonlySet<MemberId>>();
  /** By term, the time on its leader's clock at which no member was old or held the raise back for the first time. */
  readonly #possibleSinceMs = new Map<number, number>();
  /** The hosts whose directories have the new format. */
  readonly #marked = new Set<bigint>();
  readonly #versions = new WeakMap<Uint8Array, number>();
  #committed: Raise | null = null;

  /** The checkers of the raises that a cluster passes, in their order. */
  static of(report: Report, plan: VersionPlan, cluster: () => Cluster): ClusterVersions[] {
    return [servedVersionMin, highestVersion]
      .filter((raised) => raised > plan.old)
      .map((raised) => new ClusterVersions(report, plan, cluster, raised));
  }

  private constructor(report: Report, plan: VersionPlan, cluster: () => Cluster, raised: number) {
    this.#raised = raised;
    this.#before = raised > servedVersionMin ? Math.max(plan.old, servedVersionMin) : plan.old;
    this.#report = report;
    this.#plan = plan;
    this.#cluster = cluster;
  }

  /** Whether a member knows that a raise is committed. */
  get isRaised(): boolean {
    return this.#committed !== null;
  }

  /** Whether members need the raise to serve. Neither a hold nor the delay applies then. */
  get #isForced(): boolean {
    return this.#raised === servedVersionMin;
  }

  memberStarted({ id }: MemberIdentity): void {
    const member = this.#cluster().memberOf(id);
    if (member !== null) this.#checkFormats(member);
  }

  messageSent(message: Message): void {
    if (message.type !== 'append-request') return;
    const member = this.#cluster().memberOf(message.to);
    // The transport sends nothing to a peer that it refuses.
    const { talk = null } = this.#cluster().memberOf(message.from) ?? {};
    if (member === null || member.talk === null || talk?.refuses(member.talk) === true) return;
    for (const entry of message.entries) this.#checkUnderstands(member, entry, 'is sent');
  }

  coreStepped({ id }: MemberIdentity, core: RaftCore, input: Input, output: Output): void {
    const member = this.#cluster().memberOf(id);
    if (member === null) return;
    if (core.role === 'leader' && !this.isRaised) this.#observeLeader(member, core, input);
    for (const entry of output.persist?.entries ?? []) {
      const version = this.#versionOf(entry);
      if (!this.isRaised && version > this.#before && !this.#isRaise(entry)) {
        this.#violated(
          `entry ${entry.index} of ${member.identity.name} needs version ${version} before the raise`,
        );
      }
      if (!this.isRaised && this.#isForced && kindsOfClients.has(kindOf(entry))) {
        this.#violated(`entry ${entry.index} shows that a member has served a client before the raise`);
      }
      this.#checkUnderstands(member, entry, 'writes');
    }
    const raise = output.entriesToApply.find((entry) => this.#isRaise(entry));
    if (raise !== undefined) {
      this.#committed ??= { index: raise.index, announcers: this.#announcers.get(raise.term) ?? new Set() };
    }
    if (input.type === 'snapshot-installed' && input.snapshot.index >= (this.#committed?.index ?? Infinity)) {
      if (this.#mustStayOld(member)) this.#violated(`the old ${member.identity.name} gets a newer snapshot`);
    }
    if (input.type === 'applied' || input.type === 'tick') this.#checkFormats(member);
  }

  #observeLeader(leader: SimulatedMember, core: RaftCore, input: Input): void {
    const ids = core.configurations.flatMap(({ configuration }) => membersOf(configuration));
    const members = this.#cluster().members.filter(({ identity }) => ids.includes(identity.id));
    const obstacles = members.filter(({ release }) => release !== 'new');
    const nowMs = leader.clock?.monotonicMs() ?? 0;
    if (obstacles.length === 0 && !this.#possibleSinceMs.has(core.term)) {
      this.#possibleSinceMs.set(core.term, nowMs);
    }
    if (input.type !== 'propose' || !input.proposals.some(({ data }) => isRaise(data, this.#raised))) return;
    const { justAnnounced = new Map<MemberId, boolean>(), isRequested = false } = leader.talk ?? {};
    const mayBeAtOnce = isRequested || this.#isForced;
    const raises = `${leader.identity.name} raises the version`;
    this.#announcers.set(core.term, new Set([leader.identity.id, ...justAnnounced.keys()]));
    if (this.#plan.isHeld === true && !this.#isForced)
      this.#violated(`${raises}, although all members hold it back`);
    for (const { identity, release } of obstacles) {
      if (release === 'old' && !justAnnounced.has(identity.id)) {
        this.#violated(`${raises}, although ${identity.name} is old`);
      } else if (release === 'held' && !mayBeAtOnce && justAnnounced.get(identity.id) !== false) {
        this.#violated(`${raises} by itself, although ${identity.name} holds it back`);
      }
    }
    const waitedMs = nowMs - (this.#possibleSinceMs.get(core.term) ?? nowMs);
    if (!mayBeAtOnce && waitedMs < this.#plan.delayMs) {
      this.#violated(`${raises} by itself after ${waitedMs.toFixed(0)} of ${this.#plan.delayMs} ms`);
    }
  }

  #checkUnderstands(member: SimulatedMember, entry: Entry, how: string): void {
    if (!this.#mustStayOld(member)) return;
    const version = this.#versionOf(entry);
    const isExcused = version >= this.#raised && this.#announcers.get(entry.term)?.has(member.identity.id);
    if (version > this.#before && isExcused !== true) {
      this.#violated(`the old ${member.identity.name} ${how} entry ${entry.index} of version ${version}`);
    }
  }

  /** Until the raise every directory must be one that the old release opens. Afterwards no version may fall. */
  #checkFormats(member: SimulatedMember): void {
    const { replica, identity } = member;
    if (replica === null || replica.store.isInstalling) return;
    const { store, directory, clusterVersion } = replica;
    const format = Math.max(directory.formatVersion, store.versions.formatVersion);
    if (format > Math.max(this.#before, commonFormat) && (!this.isRaised || this.#mustStayOld(member))) {
      this.#violated(`${identity.name} has format ${format}, which closes the way back too early`);
    }
    if (store.appliedIndex >= (this.#committed?.index ?? Infinity) && clusterVersion.current < this.#raised) {
      this.#violated(`${identity.name} has version ${clusterVersion.current} after the raise`);
    }
    if (directory.formatVersion >= this.#raised) this.#marked.add(identity.id);
    else if (this.#marked.has(identity.id)) this.#violated(`the format of ${identity.name} has fallen`);
  }

  /** Whether the member is old, and has not gone back after its announcement for the committed raise. */
  #mustStayOld({ release, identity }: SimulatedMember): boolean {
    return release === 'old' && this.#committed?.announcers.has(identity.id) !== true;
  }

  #isRaise(entry: Entry): boolean {
    return (
      entry.kind === 'command' && this.#versionOf(entry) >= this.#raised && isRaise(entry.data, this.#raised)
    );
  }

  #versionOf(entry: Entry): number {
    if (entry.kind !== 'command') return 1;
    const version = this.#versions.get(entry.data) ?? versionOf(entry.data);
    this.#versions.set(entry.data, version);
    return version;
  }

  #violated(explanation: string): void {
    this.#report({ property: 'cluster-version', explanation });
  }
}

function kindOf(entry: Entry): string | undefined {
  return entry.kind === 'command' ? Command.decode(entry.data).body?.$case : undefined;
}

function isRaise(data: Uint8Array, version: number): boolean {
  const { body } = Command.decode(data);
  return body?.$case === 'raiseVersion' && body.raiseVersion.version >= version;
}

/** The field `by_member` does not count: version 1 skips it, and it means nothing without users. */
function versionOf(data: Uint8Array): number {
  const { body, session, author, dateMs, timestampMs } = Command.decode(data);
  return Math.max(
    versionOfBody(body),
    timestampMs === undefined ? 1 : 6,
    dateMs === undefined ? 1 : 4,
    session === undefined && author === undefined ? 1 : 2,
  );
}

/** Tells all of version 7, to which version 8 adds no command. Of earlier versions, it knows only what members and the operator propose below version 6, where no client writes. */
function versionOfBody(body: Command['body']): number {
  if (body?.$case === 'raiseVersion') {
    if (body.raiseVersion.historyStart !== undefined) return Math.max(body.raiseVersion.version, 5);
    return Math.max(body.raiseVersion.version, body.raiseVersion.hasDefaultRetention === undefined ? 3 : 4);
  }
  if (body?.$case === 'quotaChange' || usesReserve(body)) return 7;
  if (kindsOfVersion1.has(body?.$case)) return 1;
  if (kindsOfVersion2.has(body?.$case)) return 2;
  return kindsOfVersion3.has(body?.$case) ? 3 : 6;
}

function usesReserve(body: Command['body']): boolean {
  if (body?.$case === 'txn') return body.txn.reserveLevel !== undefined;
  return (
    body?.$case === 'writeBatch' && body.writeBatch.writes.some(({ operation }) => usesReserve(operation))
  );
}
