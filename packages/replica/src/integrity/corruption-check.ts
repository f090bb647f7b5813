import { EngineError, thisMember } from '@quorate/kv';
import { messageOf } from '@quorate/protocol/realms';
import { AlarmRequest_AlarmAction as AlarmAction, AlarmType } from '@quorate/protocol';
import { type Configuration, isQuorum, type MemberId, type MonotonicMs, votersOf } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import type { Feature, PeerAnswers } from '../driver/feature.ts';
import { Pauses } from '../pauses.ts';
import { PeerCallError, type PeerRequest, type ResponseTo, type SliceChecksum } from '../peers/peer-call.ts';
import { type Finding, groupFindings } from './checksum-groups.ts';
import { digestInSlices, digestRecords } from './digest-records.ts';
import { MissedComparisons } from './missed-comparisons.ts';
import type { StateRepair } from './state-repair.ts';
import { countersOf, describeCounters, fallsShort } from './store-counters.ts';

type DigestRequest = Extract<PeerRequest, { readonly type: 'digest' }>;

/** What a peer has answered. `obstacle` says why it has given no checksum, and is null if the peer is down. */
type Answer = Finding & { readonly obstacle: string | null };

/** A range of records, and the compacted revision at which they can be compared. */
type Slice = {
  readonly firstPosition: number;
  readonly lastPosition: number;
  readonly compactedRevision: number;
};

/** The number of records in a slice. A slice takes each member a few milliseconds, in steps of about 1 ms. */
export const sliceMaxRecords = 1024;
/** A slice of large values ends earlier, so that an idle member does not read its whole store every second. */
const sliceMaxBytes = 4 * 1024 * 1024;
/** The time limit for comparing one slice, in milliseconds. */
const roundMs = 5_000;
/** The most ticks that a member waits for entries that the caller has applied. Under load it always lags a little. */
const catchUpTicksMax = 3;

/** The result of comparing one slice. */
type Comparison = {
  readonly slice: Slice;
  /** The members that could be compared, grouped by checksum. */
  readonly groups: readonly (readonly MemberId[])[];
  /** The group with a majority of the voters. Undefined if there is none, or if too few members could be compared. */
  readonly majority: readonly MemberId[] | undefined;
  readonly hasAllVoters: boolean;
  /** For messages: the counters of the members if some of them contradict each other, or else empty. */
  readonly detail: string;
};

/**
 * Compares the records of all members continuously, one slice at a time. The leader computes the checksum of a slice,
 * asks the other members for theirs, and raises the alarm CORRUPT for each member that differs from a majority. If all
 * voters have answered and there is no majority, it is unknown which data is right, and the alarm concerns the whole
 * cluster.
 *
 * The majority is a quorum of the voters, as for log entries. Such a quorum can always be compared, because it has the
 * log. Other members may be waiting for a snapshot, which an accused member does not serve.
 *
 * A slice is a range of positions at a compacted revision. Its records are the same on all members, however far each
 * has applied the log (see `RecordDigest`). They are read from the engine, so the check also finds changes on the disk.
 * Members also compare their `StoreCounters`, which show a member that lacks records at the end.
 *
 * An alarm is only an accusation. The accused member compares all its records without pauses. If the whole cluster is
 * accused, the leader does that. If a majority has the same records, the alarm is cleared. If a majority has other
 * records, the member's state machine must be replaced.
 */
export class CorruptionCheck implements Feature {
  readonly answers: PeerAnswers = {
    digest: async (request, _from, call) => this.#answer(request, call),
  };
  readonly #driver: Driver;
  readonly #repair: StateRepair;
  readonly #missed: MissedComparisons;
  readonly #pauses: Pauses;
  #round: Promise<void> | null = null;
  #nextRoundMs: MonotonicMs = 0;
  #nextPosition = 1;
  /** The member in the alarm that this member examines: itself, or 0 for all. Null if there is none. */
  #accused: bigint | null = null;
  /** Whether a majority has had the same records as this member in all slices of this pass. */
  #hasMajority = true;
  /** Whether any member has had other records since the accusation. */
  #isOpposed = false;

  constructor(driver: Driver, repair: StateRepair) {
    this.#driver = driver;
    this.#repair = repair;
    this.#missed = new MissedComparisons(driver);
    this.#pauses = new Pauses(driver.clock);
  }

  /** Compares the next slice if it is due. Called at each tick, on every member. */
  ticked(nowMs: MonotonicMs): void {
    const { core, clock, memberId, stopping, corruptionGate, options } = this.#driver;
    const { corruptionCheckIntervalMs: intervalMs } = options;
    const { role, configuration } = core;
    const isLeader = role === 'leader';
    if (intervalMs === 0 || this.#round !== null || stopping.aborted) return;
    const accused = this.#accusation(isLeader);
    if (accused !== this.#accused) {
      this.#accused = accused;
      this.#isOpposed = false;
      corruptionGate.isUnopposed = false;
      this.#nextPosition = 1;
      this.#nextRoundMs = nowMs;
    }
    const peers = configuration.addresses.map(({ id }) => id).filter((id) => id !== memberId);
    const hasWork = accused !== null || (isLeader && peers.length > 0);
    if (!isLeader || !hasWork) this.#missed.note(new Map());
    if (!hasWork || nowMs < this.#nextRoundMs) return;
    this.#round = this.#checkSlice(configuration, peers, isLeader).then((isSettled) => {
      this.#nextRoundMs = clock.monotonicMs() + (isSettled && accused !== null ? 0 : intervalMs);
      this.#round = null;
    });
  }

  stop(): void {
    this.#pauses.stop();
  }

  #accusation(isLeader: boolean): bigint | null {
    if (isLeader && this.#isAccused(0n)) return 0n;
    const { memberId } = this.#driver;
    return this.#isAccused(memberId) ? memberId : null;
  }

  /** Compares the next slice. Returns whether the next one may follow. Never rejects. */
  async #checkSlice(
    configuration: Configuration,
    peers: readonly MemberId[],
    isLeader: boolean,
  ): Promise<boolean> {
    const { clock, logger, memberId, stopping } = this.#driver;
    const call = { deadlineMs: clock.monotonicMs() + roundMs, signal: stopping };
    const missed = new Map(peers.map((id) => [id, 'the leader cannot read its own records in time']));
    try {
      const counters = countersOf(this.#driver.store);
      const { slice, checksum, isLast } = await this.#digestNext(call);
      const request = {
        type: 'digest',
        ...slice,
        appliedIndex: counters?.appliedIndex,
      } as const;
      const answers = await Promise.all(peers.map((peer) => this.#ask(peer, request, call)));
      const comparison = this.#compare(configuration, slice, { id: memberId, checksum, counters }, answers);
      missed.clear();
      for (const { id, obstacle } of answers) {
        if (obstacle !== null && !comparison.groups.flat().includes(id)) missed.set(id, obstacle);
      }
      if (isLeader) await this.#accuse(comparison, call);
      const { majority, groups } = comparison;
      const hasMajority = (this.#hasMajority || slice.firstPosition === 1) && majority !== undefined;
      if (majority?.includes(memberId) === false) {
        this.#opposed();
        // This member may have the only copy of records that the majority lacks. So repair it only after a majority has
        // agreed in every slice of a pass.
        const hasMore = answers.some(
          (other) => majority.includes(other.id) && fallsShort(other.counters, counters),
        );
        if (hasMore && !(isLast && hasMajority && this.#accused !== null)) {
          this.#advance(slice, isLast, hasMajority);
          return !isLast;
        }
        await this.#repair.attempt(majority);
        return false;
      }
      if (majority === undefined && groups.length > 1) {
        this.#opposed();
        return false;
      }
      this.#advance(slice, isLast, hasMajority);
      if (!isLast || this.#accused === null) return true;
      this.#driver.corruptionGate.isUnopposed = !this.#isOpposed;
      // An accused member needs a majority with the same records.
      if (this.#hasMajority) await this.#acquit(this.#accused, call);
      return this.#hasMajority;
    } catch (error) {
      // A failed engine stops the member anyway. Everything else is retried.
      if (!(error instanceof EngineError)) logger.debug({ err: error }, 'could not compare records yet');
      return false;
    } finally {
      if (isLeader && !stopping.aborted) this.#missed.note(missed);
    }
  }

  #compare(configuration: Configuration, slice: Slice, own: Finding, others: readonly Finding[]): Comparison {
    const groups = groupFindings(own, others);
    const isContradicted = others.some(
      ({ counters }) => fallsShort(counters, own.counters) || fallsShort(own.counters, counters),
    );
    const states = [own, ...others].flatMap(({ id, counters }) =>
      counters === undefined || !isContradicted
        ? []
        : `${this.#driver.nameOf(id)} at index ${counters.appliedIndex}: ${describeCounters(counters)}`,
    );
    return {
      slice,
      groups,
      majority: groups.find((group) => isQuorum(configuration, (id) => group.includes(id))),
      hasAllVoters: votersOf(configuration).every((voter) => groups.some((group) => group.includes(voter))),
      detail: isContradicted ? ` (${states.join('; ')})` : '',
    };
  }

  /** A pass that cannot clear the alarm restarts after its last slice, or it would chase new writes for ever. */
  #advance({ lastPosition }: Slice, isLast: boolean, hasMajority: boolean): void {
    this.#hasMajority = hasMajority;
    this.#nextPosition = isLast && !hasMajority && this.#accused !== null ? 1 : lastPosition + 1;
  }

  #opposed(): void {
    this.#isOpposed = true;
    this.#driver.corruptionGate.isUnopposed = false;
  }

  async #digestNext(call: Call): Promise<{ slice: Slice; checksum: SliceChecksum; isLast: boolean }> {
    const { store } = this.#driver;
    const end = store.nextPosition;
    if (this.#nextPosition >= end) this.#nextPosition = 1;
    const firstPosition = this.#nextPosition;
    const range = { firstPosition, lastPosition: end - 1, throughRevision: Infinity };
    const digest = await this.#driver.readTurns.run(
      digestInSlices(store, range, sliceMaxRecords, sliceMaxBytes),
      call,
    );
    const { crc, records, compactedRevision } = digest;
    const isLast =
      (records < sliceMaxRecords && digest.readBytes < sliceMaxBytes) || digest.nextPosition >= end;
    // The last slice reaches to the end, so that it includes records that only other members have.
    const lastPosition = isLast ? end - 1 : digest.nextPosition - 1;
    return {
      slice: { firstPosition, lastPosition, compactedRevision },
      checksum: { crc, records },
      isLast,
    };
  }

  async #ask(id: MemberId, request: DigestRequest, call: Call): Promise<Answer> {
    try {
      const { digest, counters } = await this.#driver.callPeer(id, request, call);
      const state =
        counters === undefined ? '' : ` (index ${counters.appliedIndex}, ${describeCounters(counters)})`;
      return {
        id,
        checksum: digest,
        counters,
        obstacle: `it lacks the records or is at another compaction${state}`,
      };
    } catch (error) {
      // A member that is down is reported as such.
      const isDown = error instanceof PeerCallError && error.code === 'not-connected';
      return { id, checksum: null, obstacle: isDown ? null : messageOf(error) };
    }
  }

  async #answer(request: DigestRequest, call: Call): Promise<ResponseTo<DigestRequest>> {
    const { store, options } = this.#driver;
    const { appliedIndex = Infinity, lastPosition, compactedRevision } = request;
    const lacksSlice = (): boolean =>
      lastPosition >= store.nextPosition || store.compactedRevision < compactedRevision;
    const waitTicks = request.appliedIndex === undefined ? 0 : catchUpTicksMax;
    for (let ticks = 0; ticks < waitTicks; ticks += 1) {
      if (store.appliedIndex >= appliedIndex || store.isInstalling || !lacksSlice()) break;
      await this.#pauses.pause(options.tickMs, call);
    }
    const counters = countersOf(store);
    // Once this member has applied as much as the caller, missing records will never arrive. It then sends the checksum
    // of what it has, which shows which members have the same records.
    const isFinal = counters !== undefined && counters.appliedIndex >= appliedIndex;
    const digest = lacksSlice() && !isFinal ? null : await this.#digestFor(request, call);
    return { type: 'digest', digest, counters };
  }

  /** This member's checksum of what it has of a slice. Null if its compacted revision differs from the slice's. */
  async #digestFor({ firstPosition, lastPosition: wanted, compactedRevision }: Slice, call: Call) {
    const { store, stopping } = this.#driver;
    if (store.compactedRevision !== compactedRevision) return null;
    const lastPosition = Math.min(wanted, store.nextPosition - 1);
    const range = { firstPosition, lastPosition, throughRevision: Infinity };
    const digest = await digestRecords(this.#driver, range, Infinity, { ...call, signal: stopping });
    const { crc, records } = digest;
    return digest.compactedRevision === compactedRevision ? { crc, records } : null;
  }

  /** Raises the alarm for members with wrong records. */
  async #accuse(comparison: Comparison, call: Call): Promise<void> {
    const { slice, groups, majority, hasAllVoters, detail } = comparison;
    const { logger } = this.#driver;
    const nameOf = (id: MemberId): string => this.#driver.nameOf(id);
    if (groups.length <= 1) return;
    if (majority !== undefined) {
      for (const id of groups.filter((group) => group !== majority).flat()) {
        await this.#raise(id, slice, `member ${nameOf(id)} differs from the majority${detail}`, call);
      }
    } else if (hasAllVoters) {
      await this.#raise(0n, slice, `the members differ, and none of them has a majority${detail}`, call);
    } else {
      const parties = groups.map((group) => group.map(nameOf).join(' and '));
      logger.error(
        slice,
        `the records ${slice.firstPosition} to ${slice.lastPosition} differ between ${parties.join(' and ')}${detail}; the other members are needed to find out which are right`,
      );
    }
  }

  async #raise(memberID: bigint, slice: Slice, finding: string, call: Call): Promise<void> {
    if (this.#isAccused(memberID)) return;
    this.#driver.logger.error(
      slice,
      `alarm CORRUPT: in the records ${slice.firstPosition} to ${slice.lastPosition} ${finding}`,
    );
    await this.#request(AlarmAction.ACTIVATE, memberID, call);
  }

  /** Clears the alarm, because a majority has the same records. */
  async #acquit(accused: bigint, call: Call): Promise<void> {
    const { store, memberId, logger } = this.#driver;
    // Clearing the alarm of the whole cluster clears the alarms of all members. Raise those of other members again,
    // because each must examine its own.
    const others = store
      .alarms()
      .filter(
        ({ alarm, memberID }) => alarm === AlarmType.CORRUPT && memberID !== 0n && memberID !== memberId,
      );
    const restored = accused === 0n ? others : [];
    await Promise.all([
      this.#request(AlarmAction.DEACTIVATE, accused, call),
      ...restored.map(async ({ memberID }) => this.#request(AlarmAction.ACTIVATE, memberID, call)),
    ]);
    const who = accused === 0n ? 'the members have' : 'this member has';
    logger.info({}, `the alarm CORRUPT is cleared: ${who} the records that a majority has`);
  }

  async #request(action: AlarmAction, memberID: bigint, call: Call): Promise<void> {
    const alarm = { action, alarm: AlarmType.CORRUPT, memberID };
    await this.#driver.propose({ $case: 'alarm', alarm }, { ...call, author: thisMember });
  }

  #isAccused(member: bigint): boolean {
    return this.#driver.store
      .alarms()
      .some(({ alarm, memberID }) => alarm === AlarmType.CORRUPT && memberID === member);
  }
}
