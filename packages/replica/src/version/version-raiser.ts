import { encodeCommand, thisMember } from '@quorate/kv';
import { firstRaisedVersion, historyIdVersion, versionOfKind } from '@quorate/kv/internal';
import { type MonotonicMs, type Term, toLogIndex } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import { appliedTimeline } from '../identity/own-timeline.ts';
import type { VersionPolicy } from '../options/version-policy.ts';
import { randomId } from '../random-id.ts';
import { ReplicaError } from '../replica-error.ts';
import { askMemberVersions, type MemberVersion } from './member-versions.ts';

/**
 * Why the leader checks whether to raise the version.
 *
 * - `request`: somebody asks for the raise. That overrides members that hold the version back.
 * - `new-cluster`: a cluster in which no member has published itself has never served, so it needs no way to downgrade.
 *   Initial members that do not answer do not count: if they come later and are too old, they are refused.
 * - `time`: the leader checks periodically, and raises the version if nothing has blocked the raise for `delayMs`.
 */
export type RaiseReason = 'request' | 'new-cluster' | 'time';

/**
 * The alarm STALE. If the alarm needs a higher version, the leader skips the delay, during which the cluster would
 * serve stale data.
 */
export type AwaitedRaise = { readonly awaitsRaise: boolean };

/** The longest time between two checks by a leader whose release understands a higher version, in milliseconds. */
const checkIntervalMaxMs = 10_000;

/** The leader's part: it raises the cluster version when every member understands a higher one, and gives the timeline its id. */
export class VersionRaiser {
  readonly #driver: Driver;
  readonly #policy: VersionPolicy;
  readonly #alarm: AwaitedRaise;
  /** Since when this leader has seen nothing that blocks a raise. */
  #possibleSince: { readonly term: Term; readonly ms: MonotonicMs } | null = null;
  #nextCheckMs: MonotonicMs;
  /** The last raise that this member has appended, so that members which ask together share it. */
  #proposed: { readonly term: Term; readonly version: number } | null = null;
  /** Resolved by the next tick or applied batch, if somebody waits. */
  #progress: PromiseWithResolvers<void> | null = null;

  constructor(driver: Driver, policy: VersionPolicy, alarm: AwaitedRaise) {
    this.#alarm = alarm;
    this.#driver = driver;
    this.#policy = policy;
    this.#nextCheckMs = driver.clock.monotonicMs() + this.#checkIntervalMs;
  }

  /** Whether the cluster has the highest version to which this release can raise it. */
  get isDone(): boolean {
    return this.#next > this.#policy.max;
  }

  /** Whether the cluster has a version with history ids and no id of its own, because it was just restored or recovered. */
  get lacksHistoryId(): boolean {
    const { store, options } = this.#driver;
    return (
      store.versions.formatVersion >= historyIdVersion && appliedTimeline(store, options.clusterId) === null
    );
  }

  /** Whether the log of this leader may have a raise that it has not applied: its own, or that of an earlier leader. */
  get mayBeUnderway(): boolean {
    if (this.isDone) return false;
    const { core, store } = this.#driver;
    if (core.termAt(toLogIndex(store.appliedIndex)) !== core.term) return true;
    return this.#proposed?.term === core.term && store.versions.formatVersion < this.#proposed.version;
  }

  /**
   * Raises the version if the reason suffices, and resolves when that is applied here. Rejects with `not-leader`, after
   * which the next leader may be asked, or with another ReplicaError. A `request` rejects with `cannot-raise-version`.
   */
  async raise(reason: RaiseReason, call: Call): Promise<void> {
    const { core, store } = this.#driver;
    const { term } = core;
    this.#checkLeads(term);
    await (reason === 'time' ? this.#driver.catchUp(call) : this.#driver.linearize(call, () => []));
    if (this.lacksHistoryId) {
      this.#checkLeads(term);
      await this.#append(store.versions.formatVersion, term, false, call);
    }
    if (this.isDone || (reason === 'new-cluster' && store.memberAttributes().size > 0)) return;
    const configuration = core.configurations.at(-1);
    const asked = await askMemberVersions(this.#driver, call);
    this.#driver.checkCall(call);
    this.#checkLeads(term);
    if (this.isDone) return;
    if (core.configurations.at(-1) !== configuration) {
      throw new ReplicaError(
        'change-running',
        'the members changed while they were asked for their versions',
      );
    }
    const members = reason === 'new-cluster' ? asked.filter(({ announced }) => announced !== null) : asked;
    const obstacles = members.flatMap((member) => this.#obstacle(member, reason) ?? []);
    if (obstacles.length > 0) {
      this.#possibleSince = null;
      if (reason !== 'request') return;
      throw new ReplicaError('cannot-raise-version', `the cluster version stays: ${obstacles.join('; ')}`);
    }
    const version = Math.min(...members.map(({ announced }) => announced?.versionMax ?? 1));
    if (reason === 'time' && !this.#alarm.awaitsRaise && !this.#hasWaited(term, version)) return;
    // A restored or migrated cluster is new too, but it has a history that its operator may rely on, so it gets no
    // default retention.
    const isBootstrapped =
      reason === 'new-cluster' && store.revision === 1 && version >= versionOfKind.markTimes;
    await this.#append(version, term, isBootstrapped, call);
  }

  ticked(nowMs: MonotonicMs): void {
    this.progressed();
    if (this.#driver.core.role !== 'leader' || this.#nextCheckMs === Infinity) return;
    const isDue = !this.isDone && !this.#policy.isHeld && nowMs >= this.#nextCheckMs;
    if (isDue || this.lacksHistoryId) void this.#raiseIfPossible(nowMs);
  }

  /** Called when entries were applied, and when the member stops. */
  progressed(): void {
    this.#progress?.resolve();
    this.#progress = null;
  }

  /** The lowest version to which the cluster can be raised. */
  get #next(): number {
    return Math.max(this.#driver.store.versions.formatVersion + 1, firstRaisedVersion);
  }

  get #checkIntervalMs(): number {
    return Math.min(this.#policy.delayMs, checkIntervalMaxMs);
  }

  async #raiseIfPossible(nowMs: MonotonicMs): Promise<void> {
    this.#nextCheckMs = Infinity;
    try {
      await this.raise('time', { deadlineMs: nowMs + 5 * this.#driver.electionTimeoutMs });
    } catch (error) {
      if (!(error instanceof ReplicaError)) this.#driver.fail(error);
      this.#driver.logger.debug({ err: error }, 'could not raise the cluster version yet');
    }
    this.#nextCheckMs = nowMs + this.#checkIntervalMs;
  }

  #obstacle({ id, announced }: MemberVersion, reason: RaiseReason): string | null {
    const name = this.#driver.nameOf(id);
    if (announced === null) return `${name} does not answer, so start or remove it`;
    if (announced.versionMax < this.#next) return `${name} runs release ${announced.release}, so upgrade it`;
    return announced.isHolding && reason !== 'request' ? `${name} holds it back` : null;
  }

  #hasWaited(term: Term, version: number): boolean {
    const { delayMs } = this.#policy;
    const nowMs = this.#driver.clock.monotonicMs();
    if (this.#possibleSince?.term !== term) {
      this.#possibleSince = { term, ms: nowMs };
      this.#driver.logger.info(
        { version, delayMs },
        `all members understand the cluster version ${version}: it is raised in ${Math.ceil(delayMs / 1000)} s, and earlier releases cannot run afterwards`,
      );
    }
    return nowMs - this.#possibleSince.ms >= delayMs;
  }

  async #append(version: number, term: Term, isBootstrapped: boolean, call: Call): Promise<void> {
    if (this.#proposed?.term !== term || this.#proposed.version < version)
      this.#propose(version, term, isBootstrapped);
    await this.#awaitApplied(version, term, call);
  }

  /** Appends the command at once. `Driver.propose` might forward it to a later leader, whose members nobody has asked. */
  #propose(version: number, term: Term, isBootstrapped: boolean): void {
    const { core, options, store, random } = this.#driver;
    const { clusterId } = options;
    const { lastIndex } = core.status();
    const startsTimeline = version >= historyIdVersion && appliedTimeline(store, clusterId) === null;
    const body = {
      $case: 'raiseVersion',
      raiseVersion: {
        version,
        isNilext: options.nilext === true,
        ...(isBootstrapped && { hasDefaultRetention: true }),
        ...(startsTimeline && { historyStart: { id: randomId(random), clusterId, index: lastIndex + 1 } }),
      },
    } as const;
    const data = encodeCommand({ requestId: undefined, body, author: thisMember });
    this.#driver.stepNow({ type: 'propose', proposals: [{ id: this.#driver.nextProposalId(), data }] });
    if (core.status().lastIndex === lastIndex)
      throw new ReplicaError('not-leader', 'the log takes no entry now');
    this.#proposed = { term, version };
  }

  async #awaitApplied(version: number, term: Term, call: Call): Promise<void> {
    const { store, clock } = this.#driver;
    while (store.versions.formatVersion < version || this.lacksHistoryId) {
      this.#driver.checkCall(call);
      this.#checkLeads(term);
      if (clock.monotonicMs() >= call.deadlineMs) {
        throw new ReplicaError(
          'unknown-outcome',
          'the raise of the cluster version was not committed in time',
        );
      }
      await (this.#progress ??= Promise.withResolvers()).promise;
    }
  }

  #checkLeads(term: Term): void {
    const { core } = this.#driver;
    if (core.role !== 'leader' || core.term !== term)
      throw new ReplicaError('not-leader', 'this member does not lead');
  }
}
