import { type CommandBody, StoreError } from '@quorate/kv';
import { versionOfCommand, versionOfKind } from '@quorate/kv/internal';
import type { Input, MonotonicMs } from '@quorate/raft';
import type { DataDirectory } from '@quorate/storage';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import type { Feature, PeerAnswers } from '../driver/feature.ts';
import { leaderFailure } from '../membership/leader-failure.ts';
import { defaultVersionPolicy, type VersionPolicy } from '../options/version-policy.ts';
import { Pauses } from '../pauses.ts';
import { PeerCallError } from '../peers/peer-call.ts';
import { ReplicaError } from '../replica-error.ts';
import { askMemberVersions, type MemberVersion, pingAnswer } from './member-versions.ts';
import { type AwaitedRaise, VersionRaiser } from './version-raiser.ts';

/**
 * The version of the cluster (DESIGN.md, "The cluster version"). It keeps commands of a higher version out of the log, has
 * the leader raise the version, and then marks the data directory.
 */
export class ClusterVersion implements Feature {
  readonly answers: PeerAnswers = {
    ping: async () => pingAnswer(this.#driver),
    'raise-version': async ({ onlyIfNew }, _from, call) => {
      await this.#raiser.raise(onlyIfNew ? 'new-cluster' : 'request', call);
      return { type: 'raise-version' };
    },
  };
  readonly policy: VersionPolicy;
  readonly #driver: Driver;
  readonly #raiser: VersionRaiser;
  readonly #pauses: Pauses;
  readonly #lowest: number;
  /** The write of a new format to the data directory, while it runs. */
  #marking: Promise<void> | null = null;

  /** `hasNilextWrites`: whether the durability log has writes, which only a cluster of version 2 or higher takes. */
  constructor(driver: Driver, hasNilextWrites: boolean, alarm: AwaitedRaise) {
    this.#driver = driver;
    this.policy = driver.options.versionPolicy ?? defaultVersionPolicy;
    this.#raiser = new VersionRaiser(driver, this.policy, alarm);
    this.#pauses = new Pauses(driver.clock);
    this.#lowest = this.policy.max === 2 || hasNilextWrites ? 2 : 1;
  }

  /** The cluster version, as far as this member has applied the log. */
  get current(): number {
    return Math.max(this.#driver.store.versions.clusterVersion, this.#lowest);
  }

  /** Whether this member knows that commands of this kind may be proposed. */
  allows(kind: CommandBody['$case']): boolean {
    return versionOfKind[kind] <= this.current;
  }

  /** See `askMemberVersions`. */
  async members(call: Call): Promise<readonly MemberVersion[]> {
    return askMemberVersions(this.#driver, call);
  }

  /**
   * Has the leader raise the version to the highest that all members understand, even if some members hold it back.
   * Resolves with the version when this member has applied the raise. Can be retried. Rejects with
   * `cannot-raise-version`, whose message names the members in the way, or with another ReplicaError.
   */
  async raise(call: Call): Promise<number> {
    const { store } = this.#driver;
    const before = store.versions.formatVersion;
    if (!this.#raiser.isDone) await this.#askLeader(false, call);
    await this.#driver.linearize(call, () => []);
    if (this.#raiser.isDone || store.versions.formatVersion > before) return this.current;
    const { leader } = this.#driver.core;
    const name = leader === null ? 'the leader' : this.#driver.nameOf(leader);
    throw new ReplicaError(
      'cannot-raise-version',
      `the cluster version stays: ${name} runs an earlier release, so upgrade it`,
    );
  }

  /**
   * Has the leader raise the version if the cluster is new, and give a restored or recovered cluster its history id.
   * Call it before this member publishes itself, after which the cluster is no longer new. Rejects with a ReplicaError.
   */
  async raiseIfNew(call: Call): Promise<void> {
    const mayBeNew = !this.#raiser.isDone && this.#driver.store.memberAttributes().size === 0;
    if (mayBeNew || this.#raiser.lacksHistoryId) await this.#askLeader(true, call);
  }

  prepares(body: CommandBody, call: Call): Promise<void> | null {
    return versionOfCommand(body, call) <= this.current ? null : this.#catchUp(body, call);
  }

  /**
   * Delays membership changes while a raise may be under way. A member added behind the raise was not asked for its
   * version, and a release that is too old is refused only once the raise is applied.
   */
  delays(input: Input): boolean {
    return input.type === 'propose-configuration' && this.#raiser.mayBeUnderway;
  }

  turn(): void {
    const { store, options } = this.#driver;
    const { formatVersion } = store.versions;
    const directory = options.data?.directory;
    if (directory === undefined || formatVersion <= directory.formatVersion) return;
    this.#marking ??= this.#mark(directory, formatVersion);
  }

  applied(): void {
    this.#raiser.progressed();
  }

  ticked(nowMs: MonotonicMs): void {
    this.#raiser.ticked(nowMs);
  }

  stop(): void {
    this.#raiser.progressed();
    this.#pauses.stop();
  }

  async close(): Promise<void> {
    await this.#marking;
  }

  /** This member may not have applied the raise yet. So it catches up before it refuses a command. */
  async #catchUp(body: CommandBody, call: Call): Promise<void> {
    await this.raiseIfNew(call);
    await this.#driver.linearize(call, () => []);
    const needed = versionOfCommand(body, call);
    if (needed <= this.current) return;
    // A cluster of version 1 has no client sessions, so the caller's session does not exist.
    if (call.session !== undefined && this.current === 1) throw new StoreError('session-expired');
    throw new ReplicaError(
      'cluster-version-too-low',
      `this needs the cluster version ${needed}, and the cluster has ${this.current}`,
    );
  }

  async #askLeader(onlyIfNew: boolean, call: Call): Promise<void> {
    const { core, memberId, options } = this.#driver;
    for (;;) {
      this.#driver.checkCall(call);
      const { leader } = core;
      try {
        if (leader === memberId) return await this.#raiser.raise(onlyIfNew ? 'new-cluster' : 'request', call);
        if (leader !== null) {
          await this.#driver.callPeer(leader, { type: 'raise-version', onlyIfNew }, call);
          return;
        }
      } catch (error) {
        // A leader of an earlier release raises nothing.
        if (error instanceof PeerCallError && error.refusal?.code === 'unsupported-request') return;
        const failure = error instanceof PeerCallError ? leaderFailure(error) : error;
        // A second raise does no harm.
        if (!(failure instanceof ReplicaError && retriedCodes.has(failure.code))) throw failure;
      }
      await this.#pauses.pause(options.tickMs, call);
    }
  }

  /**
   * Nothing has to wait for this. Until it is durable, an earlier release still meets the raise in the log, or the new
   * format in the state machine or its snapshot, and stops there.
   */
  async #mark(directory: DataDirectory, formatVersion: number): Promise<void> {
    const { logger } = this.#driver;
    try {
      await directory.raiseFormat(formatVersion);
      logger.info({ version: formatVersion }, `the cluster has version ${formatVersion}`);
      this.#marking = null;
    } catch (error) {
      this.#driver.fail(error);
    }
  }
}

const retriedCodes: ReadonlySet<string> = new Set(['not-leader', 'change-running', 'unknown-outcome']);
