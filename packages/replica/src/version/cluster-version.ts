import { type CommandBody, versionOfCommand } from '@quorate/kv';
import type { Input, MonotonicMs } from '@quorate/raft';
import type { DataDirectory } from '@quorate/storage';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import { type Feature, noKeys, type PeerAnswers } from '../driver/feature.ts';
import { leaderFailure } from '../membership/leader-failure.ts';
import { servedVersionMin, type VersionPolicy } from '../options/version-policy.ts';
import { Pauses } from '../pauses.ts';
import { PeerCallError } from '../peers/peer-call.ts';
import { ReplicaError } from '../replica-error.ts';
import { askMemberVersions, type MemberVersion, pingAnswer } from './member-versions.ts';
import { VersionRaiser } from './version-raiser.ts';

/**
 * The version of the cluster (DESIGN.md, "The cluster version"). It keeps commands of a higher version out of the log, has
 * the leader raise the version, and then marks the data directory.
 */
export class ClusterVersion implements Feature {
  readonly answers: PeerAnswers = {
    ping: async () => pingAnswer(this.#driver),
    'raise-version': async ({ onlyIfNew }, _from, call) => {
      await this.#raiser.raise(onlyIfNew ? 'start' : 'request', call);
      return { type: 'raise-version' };
    },
  };
  readonly policy: VersionPolicy;
  readonly #driver: Driver;
  readonly #raiser: VersionRaiser;
  readonly #pauses: Pauses;
  /** The write of a new format to the data directory, while it runs. */
  #marking: Promise<void> | null = null;
  #obstacle: string | null = null;
  #isServed = false;

  constructor(driver: Driver) {
    this.#driver = driver;
    this.policy = driver.options.versionPolicy;
    this.#raiser = new VersionRaiser(driver, this.policy);
    this.#pauses = new Pauses(driver.clock);
  }

  /** The cluster version, as far as this member has applied the log. */
  get current(): number {
    return this.#driver.store.versions.clusterVersion;
  }

  /** Whether this member has applied a version at which it serves clients. A version never falls. */
  get isServed(): boolean {
    return (this.#isServed ||= !this.#raiser.isBelowServed);
  }

  /** Why this member cannot serve, if other members prevent the raise that it needs. Otherwise null. */
  get obstacle(): string | null {
    return this.#obstacle;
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
    if (!this.#raiser.isDone) await this.#askLeader('request', call);
    await this.#driver.linearize(call, noKeys);
    if (this.#raiser.isDone || store.versions.formatVersion > before) return this.current;
    const { leader } = this.#driver.core;
    const name = leader === null ? 'the leader' : this.#driver.nameOf(leader);
    throw new ReplicaError(
      'cannot-raise-version',
      `the cluster version stays: ${name} runs an earlier release, so upgrade it`,
    );
  }

  /**
   * Has the leader raise a version below `servedVersionMin` to that one, or to the highest if the cluster is new, and
   * give a restored or recovered cluster its history id. Resolves when this member may serve. Call it before this
   * member publishes itself, after which the cluster is no longer new. Rejects with a ReplicaError. After
   * `cannot-raise-version`, `obstacle` names the members in the way.
   */
  async raiseBeforeServing(call: Call): Promise<void> {
    const raiser = this.#raiser;
    if (!raiser.isBelowServed && !raiser.lacksHistoryId) return;
    try {
      await this.#askLeader('start', call);
    } catch (error) {
      if (error instanceof ReplicaError && error.code === 'cannot-raise-version') this.#setObstacle(error);
      throw error;
    }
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
    if (this.#obstacle !== null && this.isServed) {
      this.#obstacle = null;
      this.#driver.logger.info({ resolved: 'cluster version' }, 'no longer waits for the cluster version');
    }
    const directory = options.data.directory;
    if (formatVersion <= directory.formatVersion) return;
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
    await this.raiseBeforeServing(call);
    await this.#driver.linearize(call, () => []);
    const needed = versionOfCommand(body, call);
    if (needed <= this.current) return;
    throw new ReplicaError(
      'cluster-version-too-low',
      `this needs the cluster version ${needed}, and the cluster has ${this.current}`,
    );
  }

  #setObstacle({ message }: ReplicaError): void {
    const obstacle = `this member serves only at cluster version ${servedVersionMin} or higher, but ${message}`;
    if (this.isServed || obstacle === this.#obstacle) return;
    this.#obstacle = obstacle;
    this.#driver.logger.warn({ standing: 'cluster version' }, obstacle);
  }

  async #askLeader(reason: 'request' | 'start', call: Call): Promise<void> {
    const { core, memberId, options } = this.#driver;
    for (;;) {
      this.#driver.checkCall(call);
      const { leader } = core;
      try {
        if (leader === memberId) return await this.#raiser.raise(reason, call);
        if (leader !== null) {
          await this.#driver.callPeer(leader, { type: 'raise-version', onlyIfNew: reason === 'start' }, call);
          if (reason === 'start' && this.#raiser.isBelowServed) await this.#driver.catchUp(call);
          return;
        }
      } catch (error) {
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
