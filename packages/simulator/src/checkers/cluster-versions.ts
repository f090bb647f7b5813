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
/** The version that ends an upgrade. "The raise" is the one to this version: an earlier release may make its own. */
export const raisedVersion = 6;
/** The format of a directory whose cluster version was never raised. */
const commonFormat = 2;

/** A raise in the log, with the members that had announced the version for it. */
type Raise = { readonly index: number; readonly announcers: ReadonlySet<MemberId> };

/**
 * Checks the rules of the cluster version in a run that starts on an earlier release. The members that stand in for that
 * release do not stop at what it would not understand, so this checker must notice it.
 *
 * It excuses one race: a member that goes back between its answer to the leader and the raise.
 */
export class ClusterVersions implements RunObserver {
  readonly #report: Report;
  readonly #plan: VersionPlan;
  readonly #cluster: () => Cluster;
  /** The announcers of each proposed raise, by its term. */
  readonly #announcers = new Map<number, ReadonlySet<MemberId>>();
  /** By term, the time on its leader's clock at which no member was old or held the raise back for the first time. */
  readonly #possibleSinceMs = new Map<number, number>();
  /** The hosts whose directories have the new format. */
  readonly #marked = new Set<bigint>();
  readonly #versions = new WeakMap<Uint8Array, number>();
  #committed: Raise | null = null;

  constructor(report: Report, plan: VersionPlan, cluster: () => Cluster) {
    this.#report = report;
    this.#plan = plan;
    this.#cluster = cluster;
  }

  /** Whether a member knows that a raise is committed. */
  get isRaised(): boolean {
    return this.#committed !== null;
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
      if (!this.isRaised && version > this.#plan.old && !this.#isRaise(entry)) {
        this.#violated(
          `entry ${entry.index} of ${member.identity.name} needs version ${version} before the raise`,
        );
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
    if (input.type !== 'propose' || !input.proposals.some(({ data }) => isRaise(data))) return;
    const { justAnnounced = new Map<MemberId, boolean>(), isRequested = false } = leader.talk ?? {};
    const raises = `${leader.identity.name} raises the version`;
    this.#announcers.set(core.term, new Set([leader.identity.id, ...justAnnounced.keys()]));
    for (const { identity, release } of obstacles) {
      if (release === 'old' && !justAnnounced.has(identity.id)) {
        this.#violated(`${raises}, although ${identity.name} is old`);
      } else if (release === 'held' && !isRequested && justAnnounced.get(identity.id) !== false) {
        this.#violated(`${raises} by itself, although ${identity.name} holds it back`);
      }
    }
    const waitedMs = nowMs - (this.#possibleSinceMs.get(core.term) ?? nowMs);
    if (!isRequested && waitedMs < this.#plan.delayMs) {
      this.#violated(`${raises} by itself after ${waitedMs.toFixed(0)} of ${this.#plan.delayMs} ms`);
    }
  }

  #checkUnderstands(member: SimulatedMember, entry: Entry, how: string): void {
    if (!this.#mustStayOld(member)) return;
    const version = this.#versionOf(entry);
    const isExcused = version === raisedVersion && this.#announcers.get(entry.term)?.has(member.identity.id);
    if (version > this.#plan.old && isExcused !== true) {
      this.#violated(`the old ${member.identity.name} ${how} entry ${entry.index} of version ${version}`);
    }
  }

  /** Until the raise every directory must be one that the old release opens. Afterwards no version may fall. */
  #checkFormats(member: SimulatedMember): void {
    const { replica, identity } = member;
    if (replica === null || replica.store.isInstalling) return;
    const { store, directory, clusterVersion } = replica;
    const format = Math.max(directory.formatVersion, store.versions.formatVersion);
    if (format > Math.max(this.#plan.old, commonFormat) && (!this.isRaised || this.#mustStayOld(member))) {
      this.#violated(`${identity.name} has format ${format}, which closes the way back too early`);
    }
    if (
      store.appliedIndex >= (this.#committed?.index ?? Infinity) &&
      clusterVersion.current < raisedVersion
    ) {
      this.#violated(`${identity.name} has version ${clusterVersion.current} after the raise`);
    }
    if (directory.formatVersion >= raisedVersion) this.#marked.add(identity.id);
    else if (this.#marked.has(identity.id)) this.#violated(`the format of ${identity.name} has fallen`);
  }

  /** Whether the member is old, and has not gone back after its announcement for the committed raise. */
  #mustStayOld({ release, identity }: SimulatedMember): boolean {
    return release === 'old' && this.#committed?.announcers.has(identity.id) !== true;
  }

  #isRaise(entry: Entry): boolean {
    return entry.kind === 'command' && this.#versionOf(entry) === raisedVersion && isRaise(entry.data);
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

function isRaise(data: Uint8Array): boolean {
  const { body } = Command.decode(data);
  return body?.$case === 'raiseVersion' && body.raiseVersion.version === raisedVersion;
}

/** The field `by_member` does not count: version 1 skips it, and it means nothing without users. */
function versionOf(data: Uint8Array): number {
  const { body, session, author, dateMs, timestampMs } = Command.decode(data);
  if (timestampMs !== undefined) return 6;
  if (session?.predecessors !== undefined) return 5;
  return Math.max(
    versionOfBody(body),
    dateMs === undefined ? 1 : 4,
    session === undefined && author === undefined ? 1 : 2,
  );
}

/** The workloads nest no transactions. */
function versionOfBody(body: Command['body']): number {
  if (body?.$case === 'leaseGrant' && body.leaseGrant.forKeys !== undefined) return 4;
  if (body?.$case === 'raiseVersion') {
    if (body.raiseVersion.historyStart !== undefined) return Math.max(body.raiseVersion.version, 5);
    return Math.max(body.raiseVersion.version, body.raiseVersion.hasDefaultRetention === undefined ? 3 : 4);
  }
  if (body?.$case === 'putMany' && body.putMany.predecessors !== undefined) return 5;
  if (body?.$case === 'writeBatch') {
    if (body.writeBatch.writes.some(({ session }) => session?.predecessors !== undefined)) return 5;
    return Math.max(2, ...body.writeBatch.writes.map(({ operation }) => versionOfBody(operation)));
  }
  if (body?.$case === 'txn') {
    if (body.txn.turn?.nextId !== undefined) return 6;
    if (body.txn.turn !== undefined || body.txn.compare.some(({ count }) => count !== undefined)) return 5;
    const [first] = body.txn.success;
    if (
      first?.request?.$case === 'requestPutWithTtl' &&
      first.request.requestPutWithTtl.ignoreValue !== undefined
    )
      return 5;
    const kinds = new Set(body.txn.success.map(({ request }) => request?.$case));
    if (kinds.has('requestIncrement') || kinds.has('requestPutWithTtl')) return 3;
  }
  if (body?.$case === 'markTimes') return 4;
  if (kindsOfVersion1.has(body?.$case)) return 1;
  if (kindsOfVersion2.has(body?.$case)) return 2;
  return kindsOfVersion3.has(body?.$case) ? 3 : raisedVersion;
}
