import { advice } from '@quorate/text';
import {
  formatMemberId,
  type LoggedConfiguration,
  type LogIndex,
  type MemberId,
  membersOf,
  type Message,
  type MonotonicMs,
  noIndex,
  type RaftEvent,
  toMemberId,
} from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import type { Feature, PeerAnswers } from '../driver/feature.ts';
import { Pauses } from '../pauses.ts';
import {
  defaultMembershipLimits,
  type MembershipChange,
  type MembershipOutcome,
} from '../peers/membership-change.ts';
import { PeerCallError } from '../peers/peer-call.ts';
import type { Peer } from '../peers/peer-transport.ts';
import { ReplicaError } from '../replica-error.ts';
import { leaderFailure } from './leader-failure.ts';
import { MembershipChanges, type MembershipView } from './membership-changes.ts';
import { chooseSuccessor } from './successor.ts';
import { removedError } from './removed-error.ts';

/**
 * A learner is promoted only if it lags behind the leader's commit index by at most this many entries. Replicating that
 * many entries takes much less time than an election.
 */
const promotionLagMaxEntries = 1000;

/**
 * A member believes reports of its own removal only if they come from a majority of its peers (see `turnedAway`). Once
 * this much time has passed since the first report, the majority is computed without the unreachable peers.
 */
const silenceMs = 5_000;

/** The membership of the cluster: changes it, and notices when this member was removed. */
export class Membership implements Feature {
  readonly answers: PeerAnswers = {
    'change-membership': async ({ changes }, _from, call) => ({
      type: 'change-membership',
      outcome: await this.#changeHere(changes, call),
    }),
  };
  readonly #driver: Driver;
  /** The log index of the configuration with which this member joined its cluster. 0 if it is an initial member. */
  readonly #joinedAt: LogIndex;
  /** The other members in the configuration at `#joinedAt`. Empty if they are not known. */
  readonly #joinedPeers: readonly Peer[];
  readonly #changes: MembershipChanges;
  /** The time of the last message from each peer. */
  readonly #heardMs = new Map<MemberId, MonotonicMs>();
  readonly #pauses: Pauses;
  /**
   * The peers that have reported that their committed configuration lacks this member. Each value is the log index of
   * that configuration.
   */
  readonly #dismissals = new Map<MemberId, LogIndex>();
  #dismissedSinceMs: MonotonicMs | null = null;
  /** The last committed configuration that was passed to the transport. */
  #settled: LoggedConfiguration | null = null;

  constructor(driver: Driver) {
    const { joinedAt, joinedPeers } = driver.options;
    this.#driver = driver;
    this.#joinedAt = joinedAt ?? noIndex;
    this.#joinedPeers = joinedPeers ?? [];
    this.#changes = new MembershipChanges(driver.nextProposalId(), driver.options.tickMs);
    this.#pauses = new Pauses(driver.clock);
  }

  /**
   * Changes the membership through the leader. Resolves when the new configuration is committed and in force. Rejects
   * with a ReplicaError, whose code says why.
   */
  async change(changes: readonly MembershipChange[], call: Call): Promise<MembershipOutcome> {
    for (;;) {
      const { leader } = this.#driver.core;
      const outcome = leader === null ? null : await this.#attempt(leader, changes, call);
      if (outcome !== null) {
        return outcome;
      }
      await this.#pauses.pause(this.#driver.options.tickMs, call);
    }
  }

  /** Makes the changes as the leader. Rejects with `not-leader` if this member does not lead. */
  async #changeHere(changes: readonly MembershipChange[], call: Call): Promise<MembershipOutcome> {
    const done = this.#changes.begin(changes, call);
    this.#driver.wake();
    return done;
  }

  /**
   * The voter to which this leader should transfer leadership. Null if this member is not the leader, or if no voter is
   * suitable.
   */
  successor(): MemberId | null {
    const status = this.#driver.core.status();
    if (status.role !== 'leader') {
      return null;
    }
    // Consider only peers in the state `replicate`. Any other peer is being probed or is being sent a snapshot, and
    // may be down.
    const following = new Set(status.peers.filter(({ state }) => state === 'replicate').map(({ id }) => id));
    return chooseSuccessor(
      status,
      status.configuration.voters,
      (id) => following.has(id) && this.#isActive(id),
    );
  }

  /**
   * Tells the transport which peers to connect to: the members of the last committed configuration and of all later
   * ones. The latest configuration alone is not enough, because an uncommitted change may be lost.
   */
  updatePeers(): void {
    const { core, memberId } = this.#driver;
    // A member that has just joined may not have its peers in its log yet, so start with the peers that it was told of
    // when it joined. Otherwise it would have to wait for the leader to connect to it. If the member has been removed
    // since it joined, the leader never connects, and the member would never learn of its removal.
    const peers = new Map(this.#isBehind ? this.#joinedPeers.map((peer) => [peer.id, peer]) : []);
    // If a member's address differs between configurations, use the committed address. This matters when the leader
    // changes its own address: it needs its followers' responses at the old address until the change is committed.
    for (const { configuration } of core.configurations) {
      for (const { id, peerUrls } of configuration.addresses) {
        if (id !== memberId && !peers.has(id)) {
          peers.set(id, { id, urls: peerUrls });
        }
      }
    }
    for (const id of this.#heardMs.keys()) if (!peers.has(id)) this.#heardMs.delete(id);
    this.#driver.setPeers([...peers.values()]);
  }

  /**
   * Returns an error if the log shows that this member was removed, and otherwise null. The log shows a removal if
   * the last committed configuration is newer than `#knownAt`, and neither that configuration nor a later one lists
   * this member. Removal is final, because member ids are never reused.
   */
  removal(): ReplicaError | null {
    const { core } = this.#driver;
    const isOut =
      (core.committedConfiguration?.index ?? 0) > this.#knownAt && !core.configurations.some(this.#namesSelf);
    return isOut ? removedError(this.#driver.memberId) : null;
  }

  /**
   * Called when the peer `by` reports that this member was removed: the peer's committed configuration, which has the
   * log index `asOf`, does not list this member.
   *
   * A single peer may be wrong or an attacker. So this member stops only when the removal is reported by a majority of
   * either of these groups:
   *
   * - The other members in this member's last committed configuration.
   * - The voters of the newest configuration in this member's log, if this member is not one of them.
   *
   * The first group alone is not enough: most of its members may have been removed together with this member, and may
   * never have learned of the removal.
   *
   * Once `silenceMs` has passed since the first report, silent peers are left out of both groups, because they may be
   * gone for good. A peer is silent if it has not reported the removal, and has sent no message within an election
   * timeout.
   */
  turnedAway(by: MemberId, asOf: LogIndex): void {
    const nowMs = this.#driver.clock.monotonicMs();
    this.#dismissals.set(by, asOf);
    const electorates = [this.#others(), this.#remaining()];
    const hasDismissed = (id: MemberId): boolean => (this.#dismissals.get(id) ?? noIndex) > this.#knownAt;
    if (!electorates.flat().some(hasDismissed)) return;
    this.#dismissedSinceMs ??= nowMs;
    const isLate = nowMs - this.#dismissedSinceMs >= silenceMs;
    const isBelieved = electorates.some((members) => {
      const judges = members.filter((id) => !isLate || hasDismissed(id) || this.#isActive(id));
      return judges.filter(hasDismissed).length * 2 > judges.length;
    });
    if (isBelieved) this.#leave(removedError(this.#driver.memberId));
  }

  /**
   * Stops this member. Called when a peer knows that this member has run before, under the same id but with another
   * data directory. Without that directory, the member has forgotten its votes and the entries that it acknowledged, so
   * it must not run.
   */
  knownBefore(): void {
    const id = formatMemberId(this.#driver.memberId);
    this.#leave(
      new ReplicaError(
        'data-lost',
        advice`member ${id} has run before, and its data is not in this data directory: ${{ kind: 'find-data-or-rejoin', id }}`,
      ),
    );
  }

  /**
   * Called with a message that failed validation. Stops this member if the message shows that the member has lost data.
   * The message shows data loss if both of these conditions hold:
   *
   * - The data directory is new: the member has not yet announced its start to the cluster (`unpublished`).
   * - The message is a heartbeat whose commit index is beyond the end of this member's log.
   *
   * The commit index in a heartbeat never exceeds the last entry that the receiver has acknowledged. So this member
   * once acknowledged entries that it no longer has. It must have run before with another directory, even if the
   * cluster never recorded that start. The votes that it stored in that directory are lost as well.
   */
  refused(message: Message): void {
    const { core, options } = this.#driver;
    const isNew = options.data.directory.identity.unpublished === true;
    const isMissed = message.type === 'heartbeat-request' && message.commit > core.status().lastIndex;
    if (isNew && isMissed) this.knownBefore();
  }

  received({ from }: Message): void {
    this.#heardMs.set(from, this.#driver.clock.monotonicMs());
  }

  observed(event: RaftEvent): void {
    if (event.type === 'configuration-changed') this.updatePeers();
  }

  turn(): void {
    const { core, clock } = this.#driver;
    if (this.#changes.hasWork) this.#changes.turn(this.#view(), this.#driver);
    if (this.#settled !== core.committedConfiguration) {
      this.#settled = core.committedConfiguration;
      // `#settle` stops this member if it was removed. Defer the call by one iteration of the event loop, so that the
      // client that requested the removal gets its response first.
      clock.defer(() => this.#settle());
    }
  }

  ticked(nowMs: MonotonicMs): void {
    this.#changes.tick(nowMs, this.#driver.core.configuration);
  }

  /** The name of the member `id`, for log and error messages. */
  nameOf(id: MemberId): string {
    return this.#driver.nameOf(id);
  }

  stop(): void {
    this.#changes.stop();
    this.#pauses.stop();
  }

  /** Called when a configuration is committed. */
  #settle(): void {
    if (this.#driver.isStopped) return;
    this.updatePeers();
    this.#leave(this.removal());
  }

  #leave(reason: ReplicaError | null): void {
    if (reason !== null && !this.#driver.isStopped) this.#driver.fail(reason);
  }

  /**
   * Asks `leader` once to make the changes. Returns null if the attempt failed with `not-leader`: nothing has changed
   * then, and the caller may retry.
   */
  async #attempt(
    leader: MemberId,
    changes: readonly MembershipChange[],
    call: Call,
  ): Promise<MembershipOutcome | null> {
    const { memberId } = this.#driver;
    try {
      if (leader === memberId) {
        return await this.#changeHere(changes, call);
      }
      return (await this.#driver.callPeer(leader, { type: 'change-membership', changes }, call)).outcome;
    } catch (error) {
      const translated = error instanceof PeerCallError ? leaderFailure(error) : error;
      if (translated instanceof ReplicaError && translated.code === 'not-leader') {
        return null;
      }
      throw translated;
    }
  }

  /**
   * Whether the member answers a ping within an election timeout. Every release supports pings. A member that is
   * stopping does not answer.
   */
  async #answersNow(id: MemberId): Promise<boolean> {
    const { clock, electionTimeoutMs, logger, stopping } = this.#driver;
    const call = { deadlineMs: clock.monotonicMs() + electionTimeoutMs, signal: stopping };
    try {
      await this.#driver.callPeer(id, { type: 'ping' }, call);
      return true;
    } catch (error) {
      logger.debug({ err: error }, `member ${formatMemberId(id)} did not answer before a change of members`);
      return false;
    }
  }

  #view(): MembershipView {
    const { core, store, random } = this.#driver;
    const status = core.status();
    return {
      status,
      configurations: core.configurations,
      termAt: (index) => core.termAt(index),
      ask: async (id) => this.#answersNow(id),
      limits: defaultMembershipLimits,
      isActive: (id) => this.#isActive(id),
      isStarted: (id) => this.#isActive(id) || store.memberAttributes().has(id),
      isInSync: (id) => {
        const peer = status.peers.find((candidate) => candidate.id === id);
        return (
          peer?.state === 'replicate' &&
          peer.match + promotionLagMaxEntries >= status.commit &&
          this.#isActive(id)
        );
      },
      newId: () =>
        toMemberId((BigInt(random.integer(2 ** 31)) << 32n) + BigInt(random.integer(2 ** 32)) + 1n),
    };
  }

  /**
   * A log index at which this member is known to have belonged to the cluster. It is the higher of `#joinedAt` and the
   * index of the first configuration in the log that lists this member. Ids are never reused, so a committed
   * configuration that comes after this index and lacks the member proves a removal.
   *
   * Using the *last* configuration that lists the member would be wrong. Suppose that this member's log has such a
   * configuration at index 12, which was never committed, and that the cluster has committed the member's removal at
   * index 10. A report of the removal at index 10 would then be ignored as older than index 12.
   */
  get #knownAt(): number {
    const { configurations } = this.#driver.core.state;
    return Math.max(configurations.find(this.#namesSelf)?.index ?? 0, this.#joinedAt);
  }

  readonly #namesSelf = ({ configuration }: LoggedConfiguration): boolean =>
    membersOf(configuration).includes(this.#driver.memberId);

  /** Whether this member has not yet seen the commit of the configuration with which it joined the cluster. */
  get #isBehind(): boolean {
    return (this.#driver.core.committedConfiguration?.index ?? noIndex) < this.#joinedAt;
  }

  /**
   * The other members in the last committed configuration. While `#isBehind` is true, returns the ids of `#joinedPeers`
   * instead.
   */
  #others(): readonly MemberId[] {
    const { core, memberId } = this.#driver;
    const settled =
      core.committedConfiguration === null ? [] : membersOf(core.committedConfiguration.configuration);
    const members = this.#isBehind ? this.#joinedPeers.map(({ id }) => id) : settled;
    return members.filter((id) => id !== memberId);
  }

  /** The voters of the newest configuration in the log. Empty if this member is one of them. */
  #remaining(): readonly MemberId[] {
    const voters = this.#driver.core.configurations.at(-1)?.configuration.voters ?? [];
    return voters.includes(this.#driver.memberId) ? [] : voters;
  }

  /** Whether this member has received a message from `id` within an election timeout. */
  #isActive(id: MemberId): boolean {
    const { memberId, clock, electionTimeoutMs } = this.#driver;
    const heardMs = this.#heardMs.get(id) ?? Number.NEGATIVE_INFINITY;
    return id === memberId || heardMs >= clock.monotonicMs() - electionTimeoutMs;
  }
}
