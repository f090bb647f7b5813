import { encodeCommand, mayRestrictWrites, sessionWritesOf, StoreError } from '@quorate/kv';
import type { DurableWrite } from '@quorate/protocol';
import { type Input, type LogIndex, type MemberId, type Output, type Term, toTerm } from '@quorate/raft';
import type { Call } from '../call.ts';
import type { Driver } from '../driver/driver.ts';
import type { AppliedBatch, Feature, PeerAnswers, ReadKeys } from '../driver/feature.ts';
import { type LogPosition, PeerRefused } from '../peers/peer-call.ts';
import type { Timer } from '../ports.ts';
import { ReplicaError } from '../replica-error.ts';
import { stepMaxMs } from '../sessions/session-service.ts';
import { stagesOf } from '../timing/call-stages.ts';
import type { DurabilityLog } from './durability-log.ts';
import { firstOf, type HeldWrite, HeldWrites, keyOf, type Settlement, sizeOf } from './held-writes.ts';
import { LogCollection } from './log-collection.ts';
import { NilextMode } from './nilext-mode.ts';
import { compareOperations, identified, recoverOperations } from './recover-operations.ts';

/** A leader orders the writes that it holds after this delay, or when it holds this many. */
const orderingDelayMs = 5;
const orderingMinWrites = 1_024;
/** A write that is held for so long was not ordered by the leader, so its holder proposes it. */
const staleMs = 5_000;
/** The most bytes of writes in one message to a new leader. */
const pageMaxBytes = 512 * 1024;

/** The inputs by which a leader may append entries. */
const appendingInputs: ReadonlySet<string> = new Set([
  'propose',
  'propose-configuration',
  'forwarded-proposals',
]);

/** What a member says to a client that asked it to record writes. */
export type Recording = {
  readonly term: Term;
  /** Whether this member is the leader of the term. */
  readonly leads: boolean;
  /**
   * The sequence numbers of the writes that are durable here. The other writes must be sent to the leader as ordinary
   * writes.
   */
  readonly acknowledged: readonly number[];
  /** Whether some unacknowledged writes may be durable here too, and may take effect. */
  readonly mayHaveOthers: boolean;
};

/** A read that waits until writes are applied. */
type WaitingRead = {
  readonly deadlineMs: number;
  readonly settlement: Settlement;
  readonly reject: (error: Error) => void;
};

/**
 * One-round-trip writes (Skyros, SOSP 2021). A client sends a write without a result to all voters, and it is complete
 * when enough of them have it in their durability logs. The leader appends it to the Raft log later, before
 * anything can observe it. docs/internals/nilext.md explains why that is safe.
 *
 * - If the mode is on at the end of its log, a leader first recovers the writes that were complete before its term. Until
 *   they are applied it serves nothing, and does not change the mode.
 * - Before it appends anything else to the log, it appends the writes that it holds.
 * - Before it answers a linearizable read, the writes on the keys of the read are applied.
 */
export class FastWrites implements Feature {
  readonly answers: PeerAnswers = {
    'durability-log': async ({ term, ...position }) => {
      const writes = this.#writesFor(term, position);
      const page = firstOf(writes, pageMaxBytes);
      return { type: 'durability-log', writes: page, hasMore: page.length < writes.length };
    },
  };
  readonly #driver: Driver;
  readonly #mode: NilextMode;
  /** Null if the member takes no writes, and has none from earlier. */
  readonly #log: DurabilityLog | null;
  readonly #held = new HeldWrites();
  /**
   * The index that this leader must apply before it knows whether to recover. Null once it knows, and if this member
   * does not lead.
   */
  #decidingIndex: number | null = null;
  /** The logs that this leader collects. Null if it does not lead, or has nothing to recover. */
  #collection: LogCollection | null = null;
  /** The entry with the recovered writes, once it is appended. */
  #recoveryIndex: LogIndex | null = null;
  #isRecovered = false;
  /** The writes that this leader has not appended yet. */
  #unordered: HeldWrite[] = [];
  #mustOrder = false;
  #orderingTimer: Timer | null = null;
  /** The last appended entry that changes users, roles, permissions or quotas. 0 if there was none since the start. */
  #restrictionIndex = 0;
  readonly #waitingReads = new Set<WaitingRead>();
  /** The forwarded reads that are waiting, with the writes that each waits for. */
  readonly #forwardedReads = new Map<Input, Settlement>();
  #nextStaleCheckMs = 0;

  constructor(driver: Driver, log: DurabilityLog | null) {
    this.#driver = driver;
    this.#mode = new NilextMode(driver);
    this.#log = log;
    const nowMs = driver.clock.monotonicMs();
    for (const write of log?.recovered ?? []) {
      if (this.#isSettled(write)) log?.remove(write);
      else this.#hold(write, Promise.resolve(), nowMs);
    }
  }

  /** Whether the mode is in force in the cluster, as far as this member has applied the log. */
  get isOn(): boolean {
    return this.#mode.isOn;
  }

  /** Whether clients can use `record`: the mode is in force, and this member has the option. */
  get isOffered(): boolean {
    return this.#mode.isWanted && this.#mode.isOn;
  }

  /**
   * Makes writes durable on this member. `voters` are the voters from which the client computes its quorum.
   * Acknowledges nothing if the voters have changed, if this member does not know yet what happened before the current
   * term, if another write on the key may be newer, or if the store would refuse the write. Rejects with `stopped`, or
   * with a StorageError.
   */
  async record(voters: readonly MemberId[], writes: readonly DurableWrite[]): Promise<Recording> {
    const { core, store } = this.#driver;
    if (this.#driver.isStopped) throw new ReplicaError('stopped', 'the member is stopping');
    const { term } = core;
    const nothing = { term, leads: false, acknowledged: [], mayHaveOthers: false };
    if (!this.isOffered || this.#driver.corruptionGate.isUncertain) return nothing;
    if (this.#log === null || !this.#isNormal || !this.#areVoters(voters)) return nothing;
    const acknowledged: number[] = [];
    const durable: Promise<void>[] = [];
    const added: DurableWrite[] = [];
    const adding = Promise.withResolvers<void>();
    for (const write of writes) {
      const stamp = write.write?.session;
      if (stamp === undefined) continue;
      const held = this.#held.get(stamp);
      if (store.sessions.isFinished(stamp.session, stamp.sequence)) {
        // The client takes an acknowledgement for success. It learns of a refusal when it sends an ordinary write.
        if (!store.sessions.isRefused(stamp.session, stamp.sequence)) acknowledged.push(stamp.sequence);
      } else if (held !== undefined) {
        if (held.stamp.nonce !== stamp.nonce) continue;
        durable.push(held.durable);
        acknowledged.push(stamp.sequence);
      } else if (this.#accepts(write)) {
        this.#hold(write, adding.promise, this.#driver.clock.monotonicMs());
        added.push(write);
        acknowledged.push(stamp.sequence);
      }
    }
    if (added.length > 0) {
      durable.push(adding.promise);
      this.#log.add(added).then(adding.resolve, (error: unknown) => {
        adding.reject(error);
        this.#driver.fail(error);
      });
    }
    await Promise.all(durable);
    // After a vote in a later term, the new leader may have collected this durability log without these writes.
    if (core.term !== term || !this.#isNormal) return { ...nothing, term: core.term, mayHaveOthers: true };
    return { term, leads: core.role === 'leader', acknowledged, mayHaveOthers: false };
  }

  /**
   * Resolves when the writes on these keys that were complete before this call are applied. Null if there are none.
   * Only the leader must wait: the reads of followers go through the leader.
   */
  settles(keys: ReadKeys, call: Call): Promise<void> | null {
    if (this.#log === null || this.#driver.core.role !== 'leader') return null;
    const conflicting = this.#held.within(keys === 'everything' ? keys : keys());
    if (conflicting.length === 0) return null;
    this.#mustOrder = true;
    this.#driver.wake();
    stagesOf(call)?.awaitLog('ordering');
    return new Promise((resolve, reject) => {
      const settlement = this.#held.await(conflicting, () => {
        this.#waitingReads.delete(waiting);
        stagesOf(call)?.awaitEntry(this.#driver.store.appliedIndex);
        resolve();
      });
      const waiting = { deadlineMs: call.deadlineMs, settlement, reject };
      this.#waitingReads.add(waiting);
    });
  }

  delays(input: Input): boolean {
    if ((this.#log === null && this.#isRecovered) || this.#driver.core.role !== 'leader') return false;
    const kind = input.type === 'message' ? input.message.type : input.type;
    if (appendingInputs.has(kind)) return !this.#isRecovered || !this.#order();
    // A read of this member has waited for the writes on its keys already.
    if (kind === 'read') return !this.#isRecovered;
    return kind === 'forwarded-read' && (!this.#isRecovered || !this.#hasSettled(input));
  }

  stepped(input: Input, { events, persist }: Output): void {
    if (this.#mode.isWanted) {
      for (const entry of persist?.entries ?? []) {
        if (entry.kind === 'command' && mayRestrictWrites(entry.data)) this.#restrictionIndex = entry.index;
      }
    }
    if (input.type === 'snapshot-installed') this.#removeSettled();
    if (events.length === 0) return;
    for (const event of events) {
      if (event.type !== 'role-changed') continue;
      if (event.role === 'leader') this.#beginTerm();
      else this.#endTerm();
    }
  }

  turn(): void {
    if (this.#decidingIndex !== null) this.#decide(this.#decidingIndex);
    if (this.#collection !== null && this.#recoveryIndex === null) this.#recover(this.#collection);
    if (!this.#isRecovered) return;
    this.#mode.followOption();
    const [oldest] = this.#unordered;
    if (oldest === undefined) return;
    const waitedMs = this.#driver.clock.monotonicMs() - oldest.sinceMs;
    const isDue = waitedMs >= orderingDelayMs || this.#unordered.length >= orderingMinWrites;
    if (this.#mustOrder || isDue) this.#mustOrder = !this.#order();
    else this.#wakeToOrder();
  }

  applied({ results, last }: AppliedBatch): void {
    if (this.#held.size > 0) {
      for (const { command } of results) {
        for (const stamp of sessionWritesOf(command)) this.#remove(this.#held.remove(stamp));
      }
    }
    if (this.#recoveryIndex !== null && last.index >= this.#recoveryIndex) this.#isRecovered = true;
  }

  ticked(nowMs: number): void {
    for (const waiting of this.#waitingReads) {
      if (waiting.deadlineMs > nowMs) continue;
      this.#reject(waiting, new ReplicaError('timed-out', 'writes before the read were not applied in time'));
    }
    if (this.#held.size === 0 || nowMs < this.#nextStaleCheckMs || this.#driver.core.role === 'leader')
      return;
    this.#nextStaleCheckMs = nowMs + staleMs / 5;
    this.#proposeStale(nowMs);
  }

  stop(): void {
    this.#orderingTimer?.cancel();
    this.#collection?.stop();
    for (const waiting of this.#waitingReads) {
      this.#reject(waiting, new ReplicaError('stopped', 'the member is stopping'));
    }
  }

  async close(): Promise<void> {
    await this.#collection?.close();
    await this.#log?.close();
  }

  /** Whether this member knows all writes that were complete before the current term. */
  get #isNormal(): boolean {
    const { core } = this.#driver;
    if (core.role === 'leader') return this.#isRecovered;
    // A leader's second entry holds the recovered writes, so a follower needs two entries of the current term.
    const { lastIndex } = core.status();
    const before = (lastIndex - 1) as LogIndex;
    return core.leader !== null && core.termAt(lastIndex) === core.term && core.termAt(before) === core.term;
  }

  /** The most bytes of writes in one proposal of stale writes. It leaves room, because `sizeOf` is not exact. */
  get #proposalMaxBytes(): number {
    return this.#driver.options.limits.requestMaxBytes / 2;
  }

  /** Whether `voters` are exactly the current voters, this member among them, and no membership change is under way. */
  #areVoters(voters: readonly MemberId[]): boolean {
    const [current, ...later] = this.#driver.core.configurations;
    if (current === undefined || later.length > 0) return false;
    const { configuration } = current;
    const known = new Set(configuration.voters);
    return (
      known.has(this.#driver.memberId) &&
      configuration.outgoingVoters.length === 0 &&
      voters.length === known.size &&
      voters.every((voter) => known.has(voter))
    );
  }

  #accepts(write: DurableWrite): boolean {
    const key = keyOf(write);
    const { clock, store } = this.#driver;
    const session = write.write?.session;
    const bytes = sizeOf(write);
    if (key === null || session === undefined || !this.#isAllowed(write, bytes)) return false;
    if (!store.sessions.hasRoomFor(session, stepMaxMs)) return false;
    if (bytes > this.#proposalMaxBytes) return false;
    // An acknowledged write can no longer wait for space. Refuse it, so that it can wait as an ordinary write.
    const operation = write.write?.operation;
    if (operation !== undefined && this.#driver.isHeld(operation, this.#held.bytes + bytes)) return false;
    // Only the state machine knows whether a put fits a quota.
    if (operation?.$case === 'put' && store.quotas.covers(operation.put.key)) return false;
    return this.#held.accepts(key, write.timestamp, bytes, clock.wallMs() * 1000);
  }

  /**
   * Whether a write is valid and admitted, and its user may make it. The permissions are checked again when it is applied,
   * because a member that is behind may be wrong. The leader must be right, since no write is complete without it. So it
   * accepts none while an entry of its log may change the permissions or the quotas.
   */
  #isAllowed({ write }: DurableWrite, bytes: number): boolean {
    const { store } = this.#driver;
    if (write?.operation === undefined || this.#restrictionIndex > store.appliedIndex) return false;
    try {
      store.validate(write.operation, write.author);
      this.#driver.admit(write.operation, bytes);
      return true;
    } catch (error) {
      if (error instanceof StoreError || error instanceof ReplicaError) return false;
      throw error;
    }
  }

  #hold(write: DurableWrite, durable: Promise<void>, sinceMs: number): void {
    const key = keyOf(write);
    const stamp = write.write?.session;
    if (key === null || stamp === undefined) return;
    const held = { write, stamp, key, bytes: sizeOf(write), sinceMs, durable };
    this.#held.add(held);
    if (this.#driver.core.role !== 'leader') return;
    this.#unordered.push(held);
    this.#wakeToOrder();
  }

  #beginTerm(): void {
    this.#endTerm();
    this.#decidingIndex = this.#mode.decidingIndex();
    this.#decide(this.#decidingIndex);
  }

  /** Begins the recovery if the mode is on at the end of the log. If it is off, the log has every complete write. */
  #decide(decidingIndex: number): void {
    const { core, store } = this.#driver;
    if (store.appliedIndex < decidingIndex) return;
    this.#decidingIndex = null;
    if (this.#mode.isOn) {
      this.#collection = new LogCollection(this.#driver, core.status().configuration.voters);
    } else {
      this.#isRecovered = true;
      this.#unordered = [...this.#held.all()];
    }
    this.#driver.wake();
  }

  #endTerm(): void {
    this.#decidingIndex = null;
    this.#collection?.stop();
    this.#collection = null;
    this.#recoveryIndex = null;
    this.#isRecovered = false;
    this.#unordered = [];
    for (const settlement of this.#forwardedReads.values()) this.#held.forget(settlement);
    this.#forwardedReads.clear();
  }

  /** Appends the writes that were complete before this term, in one entry. */
  #recover(collection: LogCollection): void {
    const { voters } = this.#driver.core.status().configuration;
    if (!collection.isOf(voters)) {
      // A membership change that an earlier leader began has completed, so collect from the new voters.
      collection.stop();
      this.#collection = new LogCollection(this.#driver, voters);
      return;
    }
    const { logs } = collection;
    if (logs === null) return;
    const own = [...this.#held.all()];
    const ownLogs = voters.includes(this.#driver.memberId) ? [own.map(({ write }) => identified(write))] : [];
    const recovered = recoverOperations(
      [...ownLogs, ...logs.map((log) => log.map(identified))],
      voters.length,
    );
    if (!this.#append(recovered.map(({ write }) => write))) return;
    this.#recoveryIndex = this.#driver.core.status().lastIndex;
    const identities = new Set(recovered.map(({ session, sequence }) => `${session}/${sequence}`));
    this.#unordered = own.filter(({ stamp }) => !identities.has(`${stamp.session}/${stamp.sequence}`));
  }

  /** Appends the writes that are not in the log yet. Returns false if the log accepts no proposal now. */
  #order(): boolean {
    const writes = this.#unordered;
    if (writes.length === 0) return true;
    if (!this.#append(writes.map(({ write }) => write))) return false;
    this.#unordered = [];
    return true;
  }

  #append(writes: readonly DurableWrite[]): boolean {
    if (!this.#driver.timestamper.isReady) return false;
    const writeBatch = { writes: writes.flatMap(({ write }) => write ?? []), isAcknowledged: true };
    const data = encodeCommand({ requestId: undefined, body: { $case: 'writeBatch', writeBatch } });
    const id = this.#driver.nextProposalId();
    return this.#driver.step({ type: 'propose', proposals: [{ id, data }] }).proposalsRefused.length === 0;
  }

  #wakeToOrder(): void {
    if (this.#orderingTimer !== null) return;
    this.#orderingTimer = this.#driver.clock.setTimer(orderingDelayMs, () => {
      this.#orderingTimer = null;
      this.#driver.wake();
    });
  }

  /** Whether all writes that were complete when this forwarded read arrived are applied. */
  #hasSettled(read: Input): boolean {
    const known = this.#forwardedReads.get(read);
    if (known !== undefined) {
      if (known.left.size > 0) return false;
      this.#forwardedReads.delete(read);
      return true;
    }
    const writes = this.#held.within('everything');
    if (writes.length === 0) return true;
    this.#mustOrder = !this.#order();
    this.#forwardedReads.set(
      read,
      this.#held.await(writes, () => this.#driver.wake()),
    );
    return false;
  }

  /** The writes after a position, in their order. */
  #writesFor(
    term: number,
    { afterTimestamp: timestamp, afterSession: session, afterSequence: sequence }: LogPosition,
  ): readonly DurableWrite[] {
    if (this.#driver.core.term !== toTerm(term)) {
      throw new PeerRefused('not-applied', `this member is not in term ${term}`);
    }
    return [...this.#held.all()]
      .map((held) => identified(held.write))
      .filter((each) => compareOperations(each, { timestamp, session, sequence }) > 0)
      .sort(compareOperations)
      .map(({ write }) => write);
  }

  /** Proposes writes that no leader has ordered, because their clients did not reach the leader. */
  #proposeStale(nowMs: number): void {
    const stale = [...this.#held.all()].filter(({ sinceMs }) => nowMs - sinceMs >= staleMs);
    if (stale.length === 0) return;
    const oldest = firstOf(
      stale.map(({ write }) => write),
      this.#proposalMaxBytes,
    );
    const writes = oldest.flatMap(({ write }) => write ?? []);
    const call = { deadlineMs: nowMs + staleMs / 5 };
    this.#driver
      .propose({ $case: 'writeBatch', writeBatch: { writes, isAcknowledged: false } }, call)
      .catch((error: unknown) => {
        this.#driver.logger.debug({ err: error }, 'could not give old writes their places in the log yet');
      });
  }

  /**
   * Whether a write is known to be applied or refused. An unknown client session proves nothing, because this member
   * may not have applied the entry that opens it yet.
   */
  #isSettled({ write }: DurableWrite): boolean {
    const { session = 0n, sequence = 0 } = write?.session ?? {};
    return this.#driver.store.sessions.isFinished(session, sequence);
  }

  #removeSettled(): void {
    const settled = [...this.#held.all()].filter(({ write }) => this.#isSettled(write));
    for (const { stamp } of settled) this.#remove(this.#held.remove(stamp));
  }

  #remove(held: HeldWrite | null): void {
    if (held === null) return;
    this.#log?.remove(held.write);
    const index = this.#unordered.indexOf(held);
    if (index !== -1) this.#unordered.splice(index, 1);
  }

  #reject(waiting: WaitingRead, error: Error): void {
    this.#waitingReads.delete(waiting);
    this.#held.forget(waiting.settlement);
    waiting.reject(error);
  }
}
