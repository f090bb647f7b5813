import { encodeCommand, firstRaisedVersion, historyIdVersion, thisMember, versionOfKind } from '@quorate/kv';
import { type MonotonicMs, type Term, toLogIndex } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import { appliedTimeline } from '../identity/own-timeline.ts';
import { servedVersionMin, type VersionPolicy } from '../options/version-policy.ts';
import { randomId } from '../random-id.ts';
import { ReplicaError } from '../replica-error.ts';
import { askMemberVersions, type MemberVersion } from './member-versions.ts';

/**
 * Why the leader checks whether to raise the version.
 *
 * - `request`: somebody asks for the raise. That overrides members that hold the version back.
 * - `start`: a member is about to serve. A cluster below `servedVersionMin` is raised to exactly that version, even if
 *   it is held. A cluster in which no member has published itself has never served, so it needs no way to downgrade,
 *   and gets the highest version unless it is held. Initial members that do not answer do not count then: if they come
 *   later and are too old, they are refused. A cluster that is restored or recovered from another Quorate cluster is
 *   raised no further than its source would be, so that it can roll back in the same way.
 * - `time`: the leader checks periodically, and raises the version if nothing has blocked the raise for `delayMs`.
 */
export type RaiseReason = 'request' | 'start' | 'time';

/** The longest time between two checks by a leader whose release understands a higher version, in milliseconds. */
const checkIntervalMaxMs = 10_000;

/** The leader's part: it raises the cluster version when every member understands a higher one, and gives the timeline its id. */
export class VersionRaiser {
  readonly #driver: Driver;
  readonly #policy: VersionPolicy;
  /** Since when this leader has seen nothing that blocks a raise. */
  #possibleSince: { readonly term: Term; readonly ms: MonotonicMs } | null = null;
  #nextCheckMs: MonotonicMs;
  /** The last raise that this member has appended, so that members which ask together share it. */
  #proposed: { readonly term: Term; readonly version: number } | null = null;
  /** Resolved by the next tick or applied batch, if somebody waits. */
  #progress: PromiseWithResolvers<void> | null = null;

  constructor(driver: Driver, policy: VersionPolicy) {
    this.#driver = driver;
    this.#policy = policy;
    this.#nextCheckMs = driver.clock.monotonicMs() + this.#checkIntervalMs;
  }

  /** Whether the cluster has the highest version to which this release can raise it. */
  get isDone(): boolean {
    return this.#next > this.#policy.max;
  }

  /** Whether the cluster's version, as far as this member has applied the log, is too low to serve clients. */
  get isBelowServed(): boolean {
    return this.#driver.store.versions.formatVersion < this.#served;
  }

  /** Whether no member has published itself, as far as this member has applied the log. */
  get isNew(): boolean {
    return this.#driver.store.memberAttributes().size === 0;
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
   * which the next leader may be asked, or with another ReplicaError. Rejects with `cannot-raise-version` if a member
   * prevents a raise that was requested, or that the members need to serve.
   */
  async raise(reason: RaiseReason, call: Call): Promise<void> {
    const { core, store } = this.#driver;
    const { term } = core;
    this.#checkLeads(term);
    await (reason === 'request' ? this.#driver.linearize(call, () => []) : this.#driver.catchUp(call));
    if (this.lacksHistoryId) {
      this.#checkLeads(term);
      await this.#append(store.versions.formatVersion, term, false, call);
    }
    if (!this.#isWanted(reason)) return;
    const configuration = core.configurations.at(-1);
    const asked = await askMemberVersions(this.#driver, call);
    this.#driver.checkCall(call);
    this.#checkLeads(term);
    if (!this.#isWanted(reason)) return;
    if (core.configurations.at(-1) !== configuration) {
      throw new ReplicaError(
        'change-running',
        'the members changed while they were asked for their versions',
      );
    }
    const isNew = reason === 'start' && this.isNew;
    const isForced = reason === 'start';
    const members = isNew ? asked.filter(({ announced }) => announced !== null) : asked;
    const isHeld = reason !== 'request' && members.some(({ announced }) => announced?.isHolding === true);
    const obstacles = members.flatMap((member) => this.#obstacle(member) ?? []);
    if (obstacles.length > 0 && (reason === 'request' || isForced))
      throw new ReplicaError('cannot-raise-version', `the cluster version stays: ${obstacles.join('; ')}`);
    if (obstacles.length > 0 || (isHeld && !isForced)) {
      this.#possibleSince = null;
      return;
    }
    const highest = Math.min(...members.map(({ announced }) => announced?.versionMax ?? 1));
    const hasSource = this.#driver.options.data.directory.identity.origin !== undefined;
    const version = isForced && (isHeld || !isNew || hasSource) ? this.#served : highest;
    if (reason === 'time' && !this.#hasWaited(term, version)) return;
    // A restored or migrated cluster is new too, but it has a history that its operator may rely on, so it gets no
    // default retention.
    const isBootstrapped = isNew && store.revision === 1 && version >= versionOfKind.markTimes;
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
    return Math.max(this.#driver.store.versions.formatVersion + 1, firstRaisedVersion, this.#served);
  }

  get #served(): number {
    return Math.min(servedVersionMin, this.#policy.max);
  }

  #isWanted(reason: RaiseReason): boolean {
    return !this.isDone && (reason !== 'start' || this.isBelowServed);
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

  #obstacle({ id, announced }: MemberVersion): string | null {
    const name = this.#driver.nameOf(id);
    if (announced === null) return `${name} does not answer, so start or remove it`;
    return announced.versionMax < this.#next
      ? `${name} runs release ${announced.release}, so upgrade it`
      : null;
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
        isNilext: options.nilext,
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
